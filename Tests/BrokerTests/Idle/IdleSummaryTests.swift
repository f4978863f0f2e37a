import TestSupport
import Testing
import TopicLog

@testable import Broker

extension IdleSummary {
  /// A summary with numbers of every width and sign, and names of up to 400 bytes.
  static func random(using random: inout SeededGenerator) -> IdleSummary {
    func number() -> Int64 {
      let edges: [Int64] = [0, 1, -1, 127, 128, 16_383, 16_384, .max, .min]
      let any = Int64(bitPattern: random.next()) >> Int64.random(in: 0..<64, using: &random)
      return Bool.random(using: &random) ? any : edges[Int.random(in: edges.indices, using: &random)]
    }
    var summary = IdleSummary(
      idleSinceMs: number(), visitedMs: number(), isKept: number() > 0, lastClosedMs: number(), storageSize: number(),
      offloadedSize: number(), backlogSize: number(), oldestMs: number())
    if Bool.random(using: &random) { summary.backlogStart = Position(ledgerID: number(), entryID: number()) }
    let letters = ["a", "\0", "\u{e9}", "e\u{301}", "\u{1F30D}"]
    for _ in 0..<Int.random(in: 0...3, using: &random) {
      let letter = letters[Int.random(in: letters.indices, using: &random)]
      let name = String(repeating: letter, count: Int.random(in: 0...100, using: &random))
      summary.subscriptions.append(
        .init(name: name, backlogEntries: number(), backlogSize: number(), acknowledgedRanges: number()))
    }
    return summary
  }
}

@Suite(.oneCore) struct IdleSummaryTests {
  @Test func theTimesCanBeReadAlone() {
    let summary: IdleSummary = IdleSummary(lastClosedMs: 1 << 40, backlogSinceMs: 300)
    let times: IdleSummary.Times? = IdleSummary.times(packed: summary.packed)
    #expect(times?.lastClosedMs == 1 << 40 && times?.backlogSinceMs == 300)
    #expect(IdleSummary(packed: summary.packed) == summary)
  }

  @Test(arguments: UInt64(1)...4) func packingKeepsEveryField(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    for _ in 0..<250 {
      let summary = IdleSummary.random(using: &random)
      let unpacked = try #require(IdleSummary(packed: summary.packed))
      try #require(unpacked == summary)
      // Equal strings can have different bytes.
      try #require(
        unpacked.subscriptions.map { Array($0.name.utf8) } == summary.subscriptions.map { Array($0.name.utf8) })
    }
  }

  @Test func anEmptySummaryDiffersFromNone() {
    #expect(IdleSummary(packed: []) == nil)
    #expect(IdleSummary(packed: IdleSummary().packed) == IdleSummary())
  }

  @Test func aTopicWithOneMessageAndOneSubscriptionIsSmall() {
    let nowMs: Int64 = 1_800_000_000_000
    let summary = IdleSummary(
      idleSinceMs: nowMs, lastClosedMs: nowMs, storageSize: 1100, backlogSize: 1100,
      backlogStart: Position(ledgerID: 2_000_000, entryID: 0), oldestMs: nowMs,
      subscriptions: [.init(name: "billing", backlogEntries: 1, backlogSize: 1100, acknowledgedRanges: 0)])
    #expect(summary.packed.count <= 48)
  }

  @Test func statisticsShowSizesAndBacklogs() throws {
    let stats = IdleSummary(
      storageSize: 900, offloadedSize: 500, backlogSize: 300,
      subscriptions: [.init(name: "s", backlogEntries: 3, backlogSize: 200, acknowledgedRanges: 2)]
    ).stats
    #expect([stats.storageSize, stats.offloadedStorageSize, stats.backlogSize] == [900, 500, 300])
    let subscription = try #require(stats.subscriptions["s"])
    #expect(subscription.isDurable && subscription.msgBacklog == 3 && subscription.backlogSize == 200)
    #expect(subscription.nonContiguousDeletedMessagesRanges == 2)
  }
}
