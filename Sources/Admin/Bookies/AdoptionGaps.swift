import Bytes
import Catalog
import Ledgers
import PulsarWire
import TopicLog

/// Finds the messages that are missing before adopted ledgers. Bookies delete an offloaded ledger, so without its object only
/// the indices of the messages around it show that it existed, or was longer.
struct AdoptionGaps {
  typealias Part = OrphanAdoption.Part

  private static let remedy: String =
    "If the messages were offloaded, make the tiered storage available, set its offload policies again, and run "
    + "`meridian ledgers adopt` again"

  /// Why the adoption needs `--allow-loss`.
  private(set) var refusals: [String] = []
  private(set) var warnings: [String] = []

  private let source: TopicName
  private let parts: [Part]
  private let repeats: AdoptionRepeats
  /// The ledgers that the topic keeps, with the copy of each one that only tiered storage has.
  private var listed: [LedgerID: ArchivedLedger?] = [:]
  private var outline: TopicLog.Outline?
  /// Whether the topic is known to trim, and has no tiered storage.
  private var trimmingExplainsStart: Bool = false
  /// By how many messages the indices went back after earlier restores.
  private var setbacks: Set<Int64> = []

  private var operations: LedgerOperator { repeats.search.operations }

  /// - Parameters:
  ///   - parts: the ledgers to adopt, with the entries that they repeat.
  ///   - omitted: the other orphaned ledgers of `source`, whose messages are not missing.
  ///   - repair: of `source`; nil if it is not repaired.
  init(
    before parts: [Part], omitting omitted: [OrphanSearch.Found] = [], of source: TopicName, _ repair: ChainRepair?,
    _ tiering: AdoptionTiering, _ repeats: AdoptionRepeats
  ) async throws {
    let others: [Part] = omitted.map { Part(found: $0, last: $0.report.entries - 1, length: 0) }
    (self.source, self.parts, self.repeats) = (source, (parts + others).filter { $0.last >= 0 }, repeats)
    let ids: [LedgerID] = parts.filter { $0.last >= 0 }.map(\.id)
    guard let first: LedgerID = ids.min(), let last: LedgerID = ids.max() else { return }
    outline = try await operations.metadata.get(TopicLog.Outline.root + source.storagePath).map(TopicLog.Outline.init)
    let dropped: [LedgerID] = repair?.dropped ?? []
    let hasTrimmed: Bool = !dropped.isEmpty || (outline?.trimmedThrough ?? .earliest) > .earliest
    trimmingExplainsStart = hasTrimmed && !tiering.mayHaveOffloaded(source)
    for ledger in try await TopicLog.contents(of: source.storagePath, in: operations.metadata).log
    where !dropped.contains(ledger.id) {
      listed.updateValue(ledger.isOnBookies ? nil : ledger.copy, forKey: ledger.id)
    }
    for copy in repair?.moved ?? [] { listed[copy.ledgerID] = copy }
    let order: [LedgerID] = Set(self.parts.map(\.id)).union(listed.keys).sorted()
    for (place, id) in order.enumerated() where (first...last).contains(id) {
      do { try await check(id, after: order[..<place]) } catch {
        try Task.checkCancellation()
        warnings.append("failed to check whether messages are missing before ledger \(id): \(error)")
      }
    }
  }

  /// Checks the ledgers of `--ledgers`, each against the topic that wrote it. A gap only causes a warning, because the operator
  /// may have adopted its messages into another topic.
  /// - Parameter source: the topic that `repair` is for, and that of the ledgers which identify none.
  static func warnings(
    selecting parts: [Part], among all: [OrphanSearch.Found], of source: TopicName, _ repair: ChainRepair,
    _ tiering: AdoptionTiering, _ repeats: AdoptionRepeats
  ) async throws -> [String] {
    let selected: Set<LedgerID> = Set(parts.map(\.id))
    let byOwner: [TopicName: [Part]] = Dictionary(grouping: parts) { $0.found.owner ?? source }
    var warnings: [String] = []
    for (owner, own) in byOwner.sorted(by: { $0.key < $1.key }) {
      let last: LedgerID = own.map(\.id).max() ?? -1
      let omitted: [OrphanSearch.Found] = all.filter {
        $0.report.ledgerId < last && !selected.contains($0.report.ledgerId) && $0.owner == owner
      }
      if !omitted.isEmpty {
        let ids: String = omitted.prefix(20).map { "\($0.report.ledgerId)" }.joined(separator: ", ")
        let more: String = omitted.count > 20 ? " and \(omitted.count - 20) more" : ""
        warnings.append("these earlier ledgers of \(owner) are left out, and remain orphaned: \(ids)\(more)")
      }
      let gaps: AdoptionGaps = try await AdoptionGaps(
        before: own, omitting: omitted.filter { $0.report.problem == nil }, of: owner, owner == source ? repair : nil,
        tiering, repeats)
      warnings += gaps.refusals.map { "\($0) of \(owner). \(remedy)" }
      warnings += gaps.warnings + tiering.endWarnings(of: owner, among: all)
    }
    return warnings
  }

  private mutating func check(_ id: LedgerID, after earlier: ArraySlice<LedgerID>) async throws {
    guard let front: EntryHeader = try await repeats.front(of: id, parts),
      let firstIndex: Int64 = AdoptionRepeats.firstIndex(in: front),
      let frontMs: Int64 = front.brokerEntryMetadata?.brokerTimestampMs
    else { return }
    guard let (previous, entry) = try await lastEntry(among: earlier) else { return checkStart(id, at: firstIndex) }
    guard let end: BrokerEntryMetadataView = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata,
      let lastIndex: Int64 = end.index, let endMs: Int64 = end.brokerTimestampMs
    else { return }
    let createdMs: Int64? = try? await operations.show(previous).createdMs
    let begunMs: Int64 = min(endMs, createdMs ?? parts.first { $0.id == previous }?.found.report.firstMs ?? endMs)
    // After all metadata was lost, a ledger with a lower ID can be the newer one.
    if begunMs > frontMs, id == parts.map(\.id).min() { checkStart(id, at: firstIndex) }
    let missing: Int64 = firstIndex &- lastIndex &- 1
    // An entry that is repeated after a failed write keeps its time.
    if missing < 0, frontMs > endMs { setbacks.insert(0 &- missing) }
    guard missing > 0, let part: Part = parts.first(where: { $0.id == id }) else { return }
    // A late adoption advances the indices by as much again, and the restored record may be too old to show it.
    guard setbacks.remove(missing) == nil else { return }
    guard begunMs <= frontMs, !recordExplainsJump(from: previous, to: part.id, during: begunMs...frontMs) else {
      return
    }
    let count: String = missing == 1 ? "1 message is" : "\(missing) messages are"
    refusals.append("\(count) missing between ledgers \(previous) and \(id)")
  }

  /// A topic's indices begin at 0. Trimming since the backup looks the same as a missing object, so this is not a refusal.
  private mutating func checkStart(_ id: LedgerID, at index: Int64) {
    guard index > 0, !trimmingExplainsStart else { return }
    let count: String = index == 1 ? "1 message of \(source) was" : "\(index) messages of \(source) were"
    warnings.append(
      "\(count) not found before ledger \(id), which is expected only after trimming. \(Self.remedy)")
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

  /// The last entry of the last ledger that has any; nil if there is none.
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
      guard let entry else { throw LedgerError.dataUnavailable("the last entry of ledger \(id) is unreadable") }
      return (id, entry)
    }
    return nil
  }
}
