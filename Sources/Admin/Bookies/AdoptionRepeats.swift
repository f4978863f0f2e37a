import Bytes
import Catalog
import Ledgers
import PulsarWire
import TopicLog

/// Finds the entries that a topic would store twice if it adopted some ledgers.
struct AdoptionRepeats: Sendable {
  typealias Part = OrphanAdoption.Part

  let search: OrphanSearch
  let topic: TopicName
  let isDryRun: Bool
  let offloaded: ResentEntries.Reader

  private var operations: LedgerOperator { search.operations }

  func length(of orphan: OrphanedLedger, through last: EntryID) async throws -> Int64 {
    last < 0 ? 0 : try await operations.read([last], of: orphan)[last]?.cumulativeLength ?? 0
  }

  func listedLedgers() async throws -> [LedgerID] {
    try await TopicLog.ledgers(of: topic.storagePath, in: operations.metadata)?.log ?? []
  }

  private var replacement: String { Self.replacement(of: topic) }

  private static func replacement(of topic: TopicName) -> String {
    "meridian replication refill \(topic.partitionedTopic) --region REGION --replace"
  }

  /// A topic that was replaced or restored since the metadata's backup has the same messages again, and its indices restart.
  func requireOneCopy(_ parts: [Part], in listed: [LedgerID]) async throws {
    let order: [LedgerID] = Set(listed + parts.map(\.id)).sorted()
    for part in parts {
      guard let first: EntryHeader = try await front(of: part.id, parts), let broker = first.brokerEntryMetadata,
        broker.origin.map({ $0.incarnation != 0 }) ?? broker.isRestored, let index: Int64 = Self.firstIndex(in: first)
      else { continue }
      for earlier in order.reversed() where earlier < part.id {
        // A ledger that cannot be read repeats nothing.
        guard let before: EntryHeader = try? await front(of: earlier, parts) else { continue }
        guard Self.firstIndex(in: before) ?? -1 >= index else { break }
        let problem: String =
          "Ledger \(part.id) does not continue ledger \(earlier), so \(topic) could store messages twice."
        if listed.contains(earlier) {
          let ids: String = parts.filter { $0.id >= part.id }.map { "\($0.id)" }.joined(separator: ",")
          throw AdminFailure(
            409,
            "\(problem) If it is replicated, get them from the other regions instead: \(replacement). "
              + "Or adopt the ledgers into another topic: meridian ledgers adopt NAME --ledgers \(ids)")
        }
        // The indices also repeat if one backup of the metadata was restored twice.
        if let stamp: OriginStamp = broker.origin {
          guard let other: OriginStamp = before.brokerEntryMetadata?.origin,
            (other.region, other.incarnation) == (stamp.region, stamp.incarnation),
            (other.ledgerID, other.entryID) >= (stamp.ledgerID, stamp.entryID)
          else { break }
        }
        throw AdminFailure(
          409,
          "\(problem) Adopt only ledger \(part.id) and the later ones, with --ledgers. Adopt the earlier ones into another topic with --of"
        )
      }
    }
  }

  /// An entry has the index of its last message.
  static func firstIndex(in header: EntryHeader) -> Int64? {
    let count: Int? = header.entry.withUnsafeReadableBytes { try? EntryLayout($0).facts(of: $0).messageCount }
    return header.brokerEntryMetadata?.index.map { $0 &- Int64((count ?? 1) - 1) }
  }

  static func warnings(ofRepeated count: Int64, in topic: TopicName) -> [String] {
    guard count > 0 else { return [] }
    return [
      "other regions have already resent \(count) of these entries, which are then stored twice: run `\(replacement(of: topic))`"
    ]
  }

  /// The topic serves until the ledgers are attached, so a region can resend their entries after they were compared.
  func lateRepetition(of parts: [Part], since listed: [LedgerID]) async -> String? {
    do {
      let others: Set<LedgerID> = Set(try await listedLedgers()).subtracting(parts.map(\.id))
      guard !others.isSubset(of: listed),
        try await withoutRepetition(parts, in: others.sorted()).map({ $0.last - $0.repeated })
          != parts.map({ $0.last - $0.repeated })
      else { return nil }
      return
        "another region has resent some of these messages meanwhile, so they are stored twice: run `\(replacement)`"
    } catch {
      return
        "failed to check whether another region has resent these messages meanwhile, so run `meridian verify`: \(error)"
    }
  }

  /// What a ledger did not confirm before it failed was sent to the next one as well: there it counts.
  func withoutRepetition(_ parts: [Part], in listed: [LedgerID]) async throws -> [Part] {
    let order = Set(listed + parts.map(\.id)).sorted()
    var kept: [Part] = []
    var resent: ResentEntries = ResentEntries(in: listed, fences: !isDryRun, operations, offloaded: offloaded)
    for var part in parts where part.last >= 0 {
      if let orphan = part.found.orphan, let next = order.first(where: { $0 > part.id }),
        let front = try await front(of: next, parts), let end = try await repeated(front, in: orphan, part.last)
      {
        part.last = end - 1
        part.length = try await length(of: orphan, through: end - 1)
      }
      if part.last >= 0, part.found.orphan != nil || part.found.copy != nil {
        let (lastNeeded, resentBefore): (EntryID, Int64) = try await resent.compare(0..<part.last + 1, of: part.id) {
          try await read($0, of: part.found)
        }
        // A ledger on the bookies can lose only its end, and a copy in tiered storage nothing.
        if let orphan = part.found.orphan {
          part.last = lastNeeded
          part.length = try await length(of: orphan, through: lastNeeded)
        } else if lastNeeded < 0 {
          part.last = -1
        }
        part.repeated = resentBefore + part.last - lastNeeded
      }
      if part.last >= 0 { kept.append(part) }
    }
    return kept
  }

  /// The first entry of a ledger; nil if it has none.
  func front(of id: LedgerID, _ parts: [Part]) async throws -> EntryHeader? {
    if let orphan = parts.first(where: { $0.id == id })?.found.orphan { return try await header(0, orphan) }
    if let copy: ArchivedLedger = parts.first(where: { $0.id == id })?.found.copy, let archive = search.archive {
      return try await archive.read(copy, from: 0, maxEntries: 1).first.flatMap { try? EntryHeader.parse($0.payload) }
    }
    do {
      return try await operations.read(id, from: 0, through: 0).first.flatMap { try? EntryHeader.parse($0.payload) }
    } catch LedgerError.noSuchEntry {
      return nil
    } catch LedgerError.noSuchLedger {
      return try await offloaded(Position(ledgerID: id, entryID: 0)).flatMap { try? EntryHeader.parse($0.payload) }
    }
  }

  /// - Parameter ids: consecutive entries.
  func read(_ ids: [EntryID], of found: OrphanSearch.Found) async throws -> [EntryID: LedgerEntry] {
    if let orphan: OrphanedLedger = found.orphan { return try await operations.read(ids, of: orphan) }
    guard let copy: ArchivedLedger = found.copy, let archive: ArchiveSearch = search.archive else { return [:] }
    return try await archive.read(ids, of: copy)
  }

  private func header(_ entry: EntryID, _ orphan: OrphanedLedger) async throws -> EntryHeader? {
    try await operations.read([entry], of: orphan)[entry].flatMap { try? EntryHeader.parse($0.payload) }
  }

  /// The entry of the ledger that is the first one of the next, if there is one. Indices of messages grow along a log.
  private func repeated(_ next: EntryHeader, in orphan: OrphanedLedger, _ last: EntryID) async throws -> EntryID? {
    guard let index = next.brokerEntryMetadata?.index else { return nil }
    var (low, high) = (EntryID(0), last + 1)
    while low < high {
      let middle = (low + high) / 2
      guard let found = try await header(middle, orphan)?.brokerEntryMetadata?.index else { return nil }
      if found < index { low = middle + 1 } else { high = middle }
    }
    guard low <= last, let same = try await header(low, orphan), same.brokerEntryMetadata?.index == index,
      same.brokerEntryMetadata?.brokerTimestampMs == next.brokerEntryMetadata?.brokerTimestampMs,
      same.producerBytes == next.producerBytes
    else { return nil }
    return low
  }
}
