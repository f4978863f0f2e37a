import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Topics

@Suite(.oneCore) struct ShownStorageTests {
  private func run(at first: (Int64, Int64), as id: (Int64, Int64), count: Int64) -> MessageNumbering.Run {
    MessageNumbering.Run(
      first: Position(ledgerID: first.0, entryID: first.1), id: Position(ledgerID: id.0, entryID: id.1), count: count)
  }

  private func shown(_ runs: [MessageNumbering.Run]) -> TopicInternalStats {
    var stats = TopicInternalStats()
    stats.ledgers = [LedgerInfo(ledgerId: 1, entries: 10, size: 100), LedgerInfo(ledgerId: 2, entries: 10, size: 1000)]
    stats.ledgers[0].offloaded = true
    var cursor = CursorInternalStats()
    (cursor.markDeletePosition, cursor.individuallyDeletedMessages) = ("-1:-1", "[(1:-1..1:3],(2:4..2:5]]")
    stats.cursors["s"] = cursor
    ShownStorage(numbering: MessageNumbering(ClientMessageIDs(epoch: 1)), runs: runs).apply(to: &stats)
    return stats
  }

  @Test func aShownLedgerSpansStoredOnes() {
    let stats = shown([
      run(at: (1, 0), as: (70, 0), count: 4), run(at: (1, 4), as: (71, 0), count: 6),
      run(at: (2, 0), as: (71, 6), count: 3),
    ])
    #expect(stats.ledgers.map { [$0.ledgerId, $0.entries, $0.size] } == [[70, 4, 40], [71, 9, 360]])
    #expect(stats.ledgers.map(\.offloaded) == [true, false])
    #expect(stats.currentLedgerEntries == 9 && stats.currentLedgerSize == 360)
    #expect(stats.lastConfirmedEntry == "71:8")
  }

  @Test func aLedgerWithoutItsFirstEntriesHasNoSize() {
    let stats = shown([run(at: (1, 0), as: (70, 5), count: 10), run(at: (2, 0), as: (71, 0), count: 1)])
    #expect(stats.ledgers.map { [$0.entries, $0.size] } == [[15, 0], [1, 100]])
  }

  @Test func cursorsAreConverted() {
    let (one, two) = (1 << 53 + 1, 1 << 53 + 2)
    let cursor = shown([]).cursors["s"]
    #expect(cursor?.markDeletePosition == "-1:-1")
    #expect(cursor?.individuallyDeletedMessages == "[(\(one):-1..\(one):3],(\(two):4..\(two):5]]")
  }
}
