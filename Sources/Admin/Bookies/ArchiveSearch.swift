import Bytes
import Ledgers
import MetadataStore
import TopicLog

/// Finds the ledgers that were offloaded after the metadata was saved.
struct ArchiveSearch: Sendable {
  let archives: (any LedgerArchives)?
  let listing: ArchiveListing

  init(_ archives: (any LedgerArchives)?) async throws {
    self.archives = archives
    listing = try await archives?.list() ?? ArchiveListing()
  }

  /// Nil if the store does not have the copy.
  func measure(_ copy: ArchivedLedger) async throws -> ArchivedLedger? {
    guard let archives else { return copy }
    return try await archives.archive(holding: copy).measure(copy)
  }

  func read(_ copy: ArchivedLedger, from first: EntryID, maxEntries: Int) async throws -> [LedgerEntry] {
    Array(try await copy.read(from: first, maxEntries: maxEntries, maxBytes: 4 << 20, in: archives).get())
  }

  /// - Parameter ids: consecutive entries.
  func read(_ ids: [EntryID], of copy: ArchivedLedger) async throws -> [EntryID: LedgerEntry] {
    var entries: [EntryID: LedgerEntry] = [:]
    for id in ids where entries[id] == nil {
      for entry in try await read(copy, from: id, maxEntries: ids.count - entries.count) {
        entries[entry.entryID] = entry
      }
    }
    return entries
  }

  /// The copies that their topics neither list nor are deleting, one for each ledger.
  func orphans(in metadata: any MetadataStore) async throws -> [LedgerID: OrphanSearch.Found] {
    let garbage: OffloadGarbage = OffloadGarbage(metadata: metadata, archives: nil)
    var known: [Name: Set<LedgerID>] = [:]
    var found: [LedgerID: OrphanSearch.Found] = [:]
    for copy in listing.copies {
      let log: Name = Name(copy.topic)
      if known[log] == nil {
        let listed: [LedgerID] = try await TopicLog.ledgers(of: copy.topic, in: metadata)?.log ?? []
        let copies: [ArchivedLedger] = try await StoredLog.archivedLedgers(of: copy.topic, in: metadata) ?? []
        known[log] = Set(listed + copies.map(\.ledgerID))
      }
      guard known[log]?.contains(copy.ledgerID) == false, found[copy.ledgerID]?.copy == nil,
        try await !garbage.contains(copy), let orphan: OrphanSearch.Found = await look(at: copy)
      else { continue }
      found[copy.ledgerID] = orphan
    }
    return found
  }

  static func doubt(of id: LedgerID, _ problem: String) -> String {
    "The bookies may lack the end of ledger \(id), and its copy in tiered storage is unreadable: \(problem)"
  }

  /// Nil if the copy was deleted meanwhile. The result has no `copy` if it is unreadable.
  func look(at listed: ArchivedLedger) async -> OrphanSearch.Found? {
    var report: OrphanReport = OrphanReport(ledgerId: listed.ledgerID, entries: 0, bookies: [], hasMetadata: false)
    var readable: ArchivedLedger?
    do {
      guard let copy: ArchivedLedger = try await measure(listed) else { return nil }
      (report.entries, report.length) = (copy.entries, copy.size)
      let first: LedgerEntry? = try await read(copy, from: 0, maxEntries: 1).first
      report.describe(first: first, last: nil)
      readable = copy
    } catch {
      report.problem = "\(error)"
    }
    (report.topic, report.store) = (OrphanSearch.topic(ofLog: listed.topic), listed.store)
    return OrphanSearch.Found(report: report, copy: readable)
  }
}
