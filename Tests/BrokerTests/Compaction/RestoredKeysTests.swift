import TestSupport
import Testing
import TopicLog

@testable import Topics

@Suite(.oneCore) struct RestoredKeysTests {
  @Test(arguments: 0..<50 as Range<UInt64>) func anAnnouncementKeepsOnlyItsValidEnds(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    let (incarnation, ledger) = (random.next(), Int64.random(in: 0..<1 << 53, using: &random))
    let invalid = ["", "1:2", "1:-2:3", "1:2:-3", "x:2:3", "1:2:3:4", "1:\(Int64.max):3"]
    let text = (invalid + ["\(incarnation):\(ledger):7"]).shuffled(using: &random).joined(separator: ",")
    let ends = RestoredKeys.ends(in: text)
    #expect(ends.map(\.incarnation) == [incarnation] && ends.map(\.last) == [Position(ledgerID: ledger, entryID: 7)])
  }
}
