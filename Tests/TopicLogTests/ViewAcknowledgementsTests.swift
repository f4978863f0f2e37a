import TestSupport
import Testing

@testable import TopicLog

@Suite(.oneCore) struct ViewAcknowledgementsTests {
  private func at(_ number: Int) -> Position { Position(ledgerID: Int64(number / 30), entryID: Int64(number % 30)) }

  @Test(arguments: 0..<4 as Range<UInt64>) func anyOrderSurvivesSavingAndEndsInOneRange(seed: UInt64) {
    var generator = SeededGenerator(seed: seed)
    let view: [Int] = Array(stride(from: 7, to: 300, by: 7))
    var (cursor, done) = (CursorState(markDelete: at(300)), Set<Int>())
    for number in view.shuffled(using: &generator) {
      let previous: Position = at(number - 7)
      let first = Position(ledgerID: previous.ledgerID, entryID: previous.entryID + 1)
      for (ackSet, left): ([Int64], [Int64]?) in [([0b110], [0b110]), ([0b001], nil)] {
        cursor.editInView { $0.acknowledge(at(number), from: first, remaining: ackSet) }
        cursor = CursorState(cursor.save(maxRanges: 100, maxPartial: 100).snapshot, in: LedgerChain())
        #expect(cursor.inView.remainingBits(at: at(number)) == left)
      }
      done.insert(number)
      #expect(view.filter { cursor.inView.contains(at($0)) } == done.sorted())
    }
    #expect(cursor.save(maxRanges: 1, maxPartial: 0).leftOut == 0)
    #expect(cursor.save(maxRanges: 0, maxPartial: 0).leftOut == 1)
    cursor.reset(to: .earliest, in: LedgerChain())
    #expect(cursor.inView.isEmpty)
  }
}
