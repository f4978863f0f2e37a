import Bytes
import Catalog
import Compaction
import Ledgers
import TopicLog

/// Finds the ledgers that a restored record lists, but that have been trimmed or offloaded since.
struct ChainRepair: Sendable {
  private(set) var dropped: [LedgerID] = []
  private(set) var moved: [ArchivedLedger] = []
  /// The moved ledgers that regain entries.
  private(set) var extended: [LedgerID] = []
  /// Why the repair needs `--allow-loss`.
  private(set) var refusals: [String] = []
  private(set) var warnings: [String] = []
  /// How many entries the moved ledgers regain although other regions have resent them.
  private var repeated: Int64 = 0

  var isEmpty: Bool { dropped.isEmpty && moved.isEmpty }

  /// The last two parameters are those of ``ResentEntries``.
  init(of topic: TopicName, _ search: OrphanSearch, fences: Bool, offloaded: @escaping ResentEntries.Reader)
    async throws
  {
    // A bookie's process cannot tell a trimmed ledger from an offloaded one.
    guard let archive: ArchiveSearch = search.archive else { return }
    if let failure: String = archive.listing.failures["\(topic.namespace)"] {
      refusals.append("Tiered storage may have ledgers of \(topic), and cannot be listed: \(failure)")
      return
    }
    let listed: [LedgerID] =
      try await TopicLog.ledgers(of: topic.storagePath, in: search.operations.metadata)?.log ?? []
    var resent: ResentEntries = ResentEntries(in: listed, fences: fences, search.operations, offloaded: offloaded)
    do { try await check(topic, archive, search.operations, &resent) } catch let error as LedgerError {
      warnings.append("not all ledgers of the topic could be checked, so repeat the command later: \(error)")
    }
    warnings += AdoptionRepeats.warnings(ofRepeated: repeated, in: topic)
    guard let last: LedgerID = dropped.last,
      try await TopicLog.hasCursor(CompactionCursor.name, of: topic.storagePath, in: search.operations.metadata)
    else { return }
    refusals.append(
      "\(topic) has deleted its ledgers through \(last), so the compacted view lacks the values and deletions in those "
        + "that were compacted after the backup")
  }

  private mutating func check(
    _ topic: TopicName, _ archive: ArchiveSearch, _ operations: LedgerOperator, _ resent: inout ResentEntries
  ) async throws {
    let contents = try await TopicLog.contents(of: topic.storagePath, in: operations.metadata)
    let stored: [LedgerID: [ArchivedLedger]] = Dictionary(
      grouping: archive.listing.copies.filter { Name($0.topic) == Name(topic.storagePath) }, by: \.ledgerID)
    var isLeading: Bool = true
    for ledger in contents.log {
      let copies: [ArchivedLedger] = stored[ledger.id] ?? []
      var remains: LedgerRemains = .nothing
      if ledger.isOnBookies { remains = try await LedgerRemains(of: ledger.id, operations) }
      // A takeover deals with an open ledger that the bookies lack.
      guard ledger.entries > 0 || !copies.isEmpty || remains == .fragment else { continue }
      var isGone: Bool = remains != .whole
      if isGone, !ledger.isOnBookies, let copy: ArchivedLedger = ledger.copy {
        isGone = !copies.contains { $0.token == copy.token }
        // It may have been offloaded after the listing.
        if isGone { isGone = await archive.look(at: copy) == nil }
      }
      var looks: [OrphanSearch.Found] = []
      for copy in copies where isGone || copy.token != ledger.copy?.token {
        if let found = await archive.look(at: copy) { looks.append(found) }
      }
      let longest: ArchivedLedger? = looks.compactMap(\.copy).max { $0.entries < $1.entries }
      // A takeover can cut off the end of a ledger that was open at the backup, if even one bookie has deleted it since.
      var lacksEnd: Bool = false
      if let longest, longest.entries > ledger.entries {
        let end: (lastNeeded: EntryID, resentBefore: Int64) = try await resent.compare(
          ledger.entries..<longest.entries, of: ledger.id
        ) { try await archive.read($0, of: longest) }
        lacksEnd = end.lastNeeded >= ledger.entries
        if isGone || lacksEnd { repeated += end.resentBefore + longest.entries - 1 - end.lastNeeded }
      }
      if !isGone, !lacksEnd {
        if let problem: String = looks.compactMap(\.report.problem).first {
          refusals.append(ArchiveSearch.doubt(of: ledger.id, problem))
        }
        isLeading = false
      } else if let longest {
        moved.append(longest)
        if longest.entries > ledger.entries { extended.append(ledger.id) }
        isLeading = false
      } else if let problem: String = looks.first?.report.problem {
        refusals.append("Ledger \(ledger.id) is only in tiered storage, and is unreadable: \(problem)")
        isLeading = false
      } else {
        dropped.append(ledger.id)
        // Trimming leaves no holes, and a directory that is not mounted looks empty too.
        if let copy: ArchivedLedger = ledger.copy {
          refusals.append("Ledger \(ledger.id) is missing from \(copy.store), as after its retention has ended")
        } else if remains == .fragment {
          refusals.append(
            "The bookies have only a part of ledger \(ledger.id), as when they are deleting a trimmed ledger")
        } else if !isLeading {
          refusals.append("No bookie has ledger \(ledger.id), although earlier ledgers exist")
        }
      }
    }
    for id in contents.side where (try? await operations.show(id))?.lastEntry ?? -1 >= 0 {
      guard try await LedgerRemains(of: id, operations) != .whole else { continue }
      warnings.append(
        "the compacted view was replaced after the backup, and its ledger \(id) is gone: delete the subscription "
          + "\(CompactionCursor.name), and publish the values again or refill the topic")
      return
    }
  }
}
