import Bytes
import Catalog
import Compaction
import Ledgers
import TopicLog

/// Finds the ledgers that a restored record lists, but that have been trimmed or offloaded since.
struct ChainRepair: Sendable {
  private(set) var dropped: [LedgerID] = []
  private(set) var moved: [ArchivedLedger] = []
  /// Why the repair needs `--allow-loss`.
  private(set) var refusals: [String] = []
  private(set) var warnings: [String] = []

  var isEmpty: Bool { dropped.isEmpty && moved.isEmpty }

  init(of topic: TopicName, _ search: OrphanSearch) async throws {
    // A bookie's process cannot tell a trimmed ledger from an offloaded one.
    guard let archive: ArchiveSearch = search.archive else { return }
    if let failure: String = archive.listing.failures["\(topic.namespace)"] {
      refusals.append("Tiered storage may have ledgers of \(topic), and cannot be listed: \(failure)")
      return
    }
    do { try await check(topic, archive, search.operations) } catch let error as LedgerError {
      warnings.append("not all ledgers of the topic could be checked, so repeat the command later: \(error)")
    }
    guard let last: LedgerID = dropped.last,
      try await TopicLog.hasCursor(CompactionCursor.name, of: topic.storagePath, in: search.operations.metadata)
    else { return }
    refusals.append(
      "\(topic) has deleted its ledgers through \(last), so the compacted view lacks the values and deletions in those "
        + "that were compacted after the backup")
  }

  private mutating func check(_ topic: TopicName, _ archive: ArchiveSearch, _ operations: LedgerOperator) async throws {
    let contents = try await TopicLog.contents(of: topic.storagePath, in: operations.metadata)
    let stored: [LedgerID: [ArchivedLedger]] = Dictionary(
      grouping: archive.listing.copies.filter { Name($0.topic) == Name(topic.storagePath) }, by: \.ledgerID)
    var isLeading: Bool = true
    for ledger in contents.log {
      let copies: [ArchivedLedger] = stored[ledger.id] ?? []
      // A takeover deals with an open ledger that the bookies lack.
      guard ledger.entries > 0 || !copies.isEmpty else { continue }
      var isGone: Bool = true
      if ledger.isOnBookies { isGone = try await operations.isAbsentFromBookies(ledger.id) }
      if isGone, !ledger.isOnBookies, let copy: ArchivedLedger = ledger.copy {
        isGone = !copies.contains { $0.token == copy.token }
        // It may have been offloaded after the listing.
        if isGone { isGone = await archive.look(at: copy) == nil }
      }
      guard isGone else {
        isLeading = false
        continue
      }
      var looks: [OrphanSearch.Found] = []
      for copy in copies { if let found = await archive.look(at: copy) { looks.append(found) } }
      if let copy: ArchivedLedger = looks.compactMap(\.copy).first {
        moved.append(copy)
        isLeading = false
      } else if let problem: String = looks.first?.report.problem {
        refusals.append("Ledger \(ledger.id) is only in tiered storage, and is unreadable: \(problem)")
        isLeading = false
      } else {
        dropped.append(ledger.id)
        // Trimming leaves no holes, and a directory that is not mounted looks empty too.
        if let copy: ArchivedLedger = ledger.copy {
          refusals.append("Ledger \(ledger.id) is missing from \(copy.store), as after its retention has ended")
        } else if !isLeading {
          refusals.append("No bookie has ledger \(ledger.id), although earlier ledgers exist")
        }
      }
    }
    for id in contents.side where (try? await operations.show(id))?.lastEntry ?? -1 >= 0 {
      guard try await operations.isAbsentFromBookies(id) else { continue }
      warnings.append(
        "the compacted view was replaced after the backup, and its ledger \(id) is gone: delete the subscription "
          + "\(CompactionCursor.name), and publish the values again or refill the topic")
      return
    }
  }
}
