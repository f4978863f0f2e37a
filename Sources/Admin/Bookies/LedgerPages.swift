import Ledgers

/// Reads all that the bookies have of a ledger, up to its first missing entry, without fencing it.
struct LedgerPages: Sendable {
  private let id: LedgerID
  private let operations: LedgerOperator
  /// Set once the metadata says nothing about the next entry.
  private var rest: OrphanedLedger?
  private var nextEntry: EntryID = 0
  private var count: Int64 = 16

  init(_ id: LedgerID, orphan: OrphanedLedger?, _ operations: LedgerOperator) {
    (self.id, rest, self.operations) = (id, orphan, operations)
  }

  mutating func next() async throws -> [LedgerEntry]? {
    try Task.checkCancellation()
    let page: [LedgerEntry] = try await read()
    guard let last: LedgerEntry = page.last else { return nil }
    let bytes: Int = page.reduce(0) { $0 + $1.payload.readableBytes }
    (nextEntry, count) = (last.entryID + 1, Int64(max(1, min(1024, (4 << 20) / max(1, bytes / page.count)))))
    return page
  }

  private mutating func read() async throws -> [LedgerEntry] {
    if rest == nil {
      do { return Array(try await operations.read(id, from: nextEntry, through: nextEntry + 9999)) } catch LedgerError
        .noSuchEntry
      {
        rest = try await operations.openEnd(of: id)
      }
    }
    guard let rest, nextEntry <= rest.lastEntry else { return [] }
    let wanted: [EntryID] = Array(nextEntry...min(rest.lastEntry, nextEntry + count - 1))
    let found: [EntryID: LedgerEntry] = try await operations.read(wanted, of: rest)
    return wanted.prefix { found[$0] != nil }.compactMap { found[$0] }
  }
}
