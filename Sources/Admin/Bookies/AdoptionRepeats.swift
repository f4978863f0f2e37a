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
  fileprivate static func firstIndex(in header: EntryHeader) -> Int64? {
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
  fileprivate func read(_ ids: [EntryID], of found: OrphanSearch.Found) async throws -> [EntryID: LedgerEntry] {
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

/// Finds the messages that are missing before adopted ledgers. Bookies delete an offloaded ledger, so without its object only
/// the indices of the messages around it show that it existed, or was longer.
struct AdoptionGaps {
  typealias Part = OrphanAdoption.Part

  /// Why the adoption needs `--allow-loss`.
  private(set) var refusals: [String] = []
  private(set) var warnings: [String] = []

  private let parts: [Part]
  private let repeats: AdoptionRepeats
  /// The ledgers that the topic keeps, with the copy of each one that only tiered storage has.
  private var listed: [LedgerID: ArchivedLedger?] = [:]
  private var outline: TopicLog.Outline?
  /// By how many messages the indices went back after earlier restores.
  private var setbacks: Set<Int64> = []

  private var operations: LedgerOperator { repeats.search.operations }

  /// - Parameter parts: all orphaned ledgers of `source`, with the entries that they repeat.
  init(before parts: [Part], of source: TopicName, _ repair: ChainRepair, _ repeats: AdoptionRepeats) async throws {
    (self.parts, self.repeats) = (parts.filter { $0.last >= 0 }, repeats)
    let ids: [LedgerID] = self.parts.map(\.id)
    guard let first: LedgerID = ids.min(), let last: LedgerID = ids.max() else { return }
    outline = try await operations.metadata.get(TopicLog.Outline.root + source.storagePath).map(TopicLog.Outline.init)
    for ledger in try await TopicLog.contents(of: source.storagePath, in: operations.metadata).log
    where !repair.dropped.contains(ledger.id) {
      listed.updateValue(ledger.isOnBookies ? nil : ledger.copy, forKey: ledger.id)
    }
    for copy in repair.moved { listed[copy.ledgerID] = copy }
    let order: [LedgerID] = Set(ids).union(listed.keys).sorted()
    for (place, id) in order.enumerated() where (first...last).contains(id) {
      do { try await check(id, after: order[..<place]) } catch {
        try Task.checkCancellation()
        warnings.append("failed to check whether messages are missing before ledger \(id): \(error)")
      }
    }
  }

  private mutating func check(_ id: LedgerID, after earlier: ArraySlice<LedgerID>) async throws {
    guard let (previous, entry) = try await lastEntry(among: earlier),
      let end: BrokerEntryMetadataView = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata,
      let lastIndex: Int64 = end.index, let endMs: Int64 = end.brokerTimestampMs,
      let front: EntryHeader = try await repeats.front(of: id, parts),
      let firstIndex: Int64 = AdoptionRepeats.firstIndex(in: front),
      let frontMs: Int64 = front.brokerEntryMetadata?.brokerTimestampMs
    else { return }
    let missing: Int64 = firstIndex &- lastIndex &- 1
    // An entry that is repeated after a failed write keeps its time.
    if missing < 0, frontMs > endMs { setbacks.insert(0 &- missing) }
    guard missing > 0, let part: Part = parts.first(where: { $0.id == id }) else { return }
    // A late adoption advances the indices by as much again, and the restored record may be too old to show it.
    guard setbacks.remove(missing) == nil else { return }
    let createdMs: Int64? = try? await operations.show(previous).createdMs
    let begunMs: Int64 = min(endMs, createdMs ?? parts.first { $0.id == previous }?.found.report.firstMs ?? endMs)
    // After all metadata was lost, a ledger with a lower ID can be the newer one.
    guard begunMs <= frontMs, !recordExplainsJump(from: previous, to: part.id, during: begunMs...frontMs) else {
      return
    }
    let count: String = missing == 1 ? "1 message is" : "\(missing) messages are"
    refusals.append("\(count) missing between ledgers \(previous) and \(id)")
  }

  /// A late adoption advances the indices when the topic is next loaded, and can put ledgers before trimmed ones.
  private func recordExplainsJump(from previous: LedgerID, to id: LedgerID, during time: ClosedRange<Int64>) -> Bool {
    guard let outline else { return false }
    if (previous + 1..<id).contains(outline.trimmedThrough.ledgerID) { return true }
    // Neither a review nor the adoption of the previous ledger itself was late.
    return outline.adoptionTimes.contains { (ledger: LedgerID, atMs: Int64) in
      ledger >= 0 && atMs != outline.adoptionTimes[previous] && time.contains(atMs)
    }
  }

  /// The last entry of the last ledger that has any; nil if there is none, or this process cannot read it.
  private func lastEntry(among ids: ArraySlice<LedgerID>) async throws -> (LedgerID, LedgerEntry)? {
    for id in ids.reversed() {
      let entry: LedgerEntry?
      if let part: Part = parts.first(where: { $0.id == id }) {
        entry =
          part.found.orphan == nil && part.found.copy == nil
          ? try await operations.read(id, from: part.last, through: part.last).first
          : try await repeats.read([part.last], of: part.found)[part.last]
      } else if let copy: ArchivedLedger = listed[id] ?? nil {
        entry = try await repeats.search.archive?.read(copy, from: copy.entries - 1, maxEntries: 1).first
      } else if repeats.isDryRun, let tail: OrphanedLedger = try await operations.openEnd(of: id) {
        guard tail.lastEntry >= 0 else { continue }
        entry = try await operations.read([tail.lastEntry], of: tail)[tail.lastEntry]
      } else {
        // The topic gets the end that recovery finds, which is too early if a bookie has deleted the ledger.
        guard let last: EntryID = try await operations.recover(id).lastEntry, last >= 0 else { continue }
        entry = try await operations.read(id, from: last, through: last).first
      }
      return entry.map { (id, $0) }
    }
    return nil
  }
}
