import TestSupport
import Testing

@testable import TopicLog

@Suite("The results of a takeover's recovery", .oneCore)
struct RecoveredLedgerTests {
  let listed: [LedgerChain.Segment] = [
    .init(ledgerID: 1, entries: 4, size: 40, createdAtMs: 1, closedAtMs: 2),
    .init(ledgerID: 2, entries: 5, size: 50, createdAtMs: 2, closedAtMs: 3),
    .init(ledgerID: 3, createdAtMs: 3),
  ]

  private func apply(lastID: Int64) throws -> [LedgerChain.Segment] {
    let results = [RecoveredLedger(ledgerID: lastID, entries: 7, size: 70), .init(ledgerID: 2, entries: 5, size: 50)]
    return try RecoveredLedger.apply(results, to: listed, of: "t", nowMs: 9)
  }

  @Test func anOpenLedgerGetsItsTrueSize() throws {
    let ledgers = try apply(lastID: 3)
    #expect(ledgers.map(\.entries) == [4, 5, 7])
    #expect(ledgers.map(\.size) == [40, 50, 70])
    #expect(ledgers.map(\.closedAtMs) == [2, 3, 9])
  }

  @Test func anOpenLedgerWithoutAResultFailsTheTakeover() {
    let error = #expect(throws: TopicLogError.self) { try apply(lastID: 0) }
    #expect(error.map { "\($0)" }?.contains("ledger 3 has no recovery result") == true)
  }
}
