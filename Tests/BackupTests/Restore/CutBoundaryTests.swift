import Catalog
import LogModel
import PulsarWire
import TestSupport
import Testing

@testable import Backup

@Suite(.oneCore) struct CutBoundaryTests {
  @Test func theLogsOfADeletedNamespaceAreRestoredToTheirEnds() async throws {
    var (series, first, second) = (try ScriptedSeries(), try ScriptedLog("a"), try ScriptedLog("b", id: 2))
    try await series.endRound(at: 1000)
    first.add("before", at: 1900)
    first.add("during", at: 2100)
    series.save(&first, at: 2200)
    series.deletions = [SavedDeletion(topic: nil, atMs: 2000), SavedDeletion(topic: first.id, atMs: 2200)]
    try await series.endRound(at: 2200)
    second.add("last", at: 9000)
    series.save(&second, at: 9100)
    series.deletions = [SavedDeletion(topic: second.id, atMs: 9200)]
    try await series.endRound(at: 10_000)
    let endMs = try await series.restore(at: 10_000).cut.survey.deletions.endMs
    #expect(endMs == 9200)
    let restored = try await series.restore(at: 1999, through: endMs)
    #expect(restored.labels == ["a": ["before", "during"], "b": ["last"]] && restored.cut.survey.deletedAtMs == nil)
    #expect(try await series.restore(at: 1999).labels["a"] == ["before"])
  }

  @Test func aRepeatedRestoreFindsTheEndOfTheDeletion() {
    #expect(RestoreOrder(id: "ab -1..9200 false t.1", source: "", atMs: 1999, topics: nil).deletionEndMs == 9200)
    #expect(RestoreOrder(id: "ab -1 false t.1", source: "", atMs: 1999, topics: nil).deletionEndMs == nil)
  }

  @Test(arguments: [[1], [0, 1, 2], [2, 1, 0]])
  func aTopicsDeletionIsSeparateFromEarlierOnes(earlier: [Int]) throws {
    var times = DeletionTimes()
    for (offset, partition) in earlier.enumerated() {
      times.add(try TopicName("acme/orders/t-partition-\(partition)"), atMs: 1000 + Int64(offset))
    }
    for partition in 0..<3 {
      times.add(try TopicName("acme/orders/t-partition-\(partition)"), atMs: 9000 + Int64(partition))
    }
    #expect(Array(times.latest.values) == [9000])
    #expect(times.endMs == 9002)
  }

  @Test func aTransactionThatSpansTheStartIsRestoredWhole() async throws {
    var (series, debits, credits) = (try ScriptedSeries(), try ScriptedLog("d"), try ScriptedLog("c", id: 2))
    try await series.endRound(at: 1000)
    var (old, spanning) = (BrokerEntryMetadataView(), BrokerEntryMetadataView())
    old.transaction = TransactionID(coordinator: 0, number: 1)
    spanning.transaction = TransactionID(coordinator: 0, number: 2)
    debits.add("old", at: 1100, front: old)
    debits.add("debit", at: 1200, front: spanning)
    debits.add("plain", at: 1300)
    credits.add("credit", at: 2500, front: spanning)
    series.save(&debits, at: 3000)
    series.save(&credits, at: 3000)
    try await series.endRound(at: 3000)
    #expect(try await series.restore(at: 3000, since: 2000).labels == ["d": ["debit"], "c": ["credit"]])
  }

  @Test(arguments: [true, false]) func aResetCountsUnlessItIsKnownToBeLater(isLater: Bool) async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    for index in 0..<5 { log.add("\(index)", at: 500) }
    var cursor = SavedSubscription(name: "s", markDelete: ScriptedLog.position(3))
    series.save(&log, at: 1000) { $0.subscriptions = [cursor] }
    try await series.endRound(at: 1000)
    if isLater { try await series.endRound(at: 25_000, restorableMs: 1000) }
    cursor.markDelete = ScriptedLog.position(0)
    cursor.acknowledged = [.init(first: ScriptedLog.position(4), last: ScriptedLog.position(4))]
    series.save(&log, at: 30_000) { $0.subscriptions = [cursor] }
    try await series.endRound(at: 30_000)
    let expected: [Range<Int64>] = isLater ? [0..<4] : [0..<1]
    #expect(try await series.restore(at: 20_000).subscriptions["t"]?.first?.acknowledged == expected)
  }

  /// The next round finds everything acknowledged again. A creation follows a deletion under the same name.
  @Test(arguments: [false, true], [20_000, 32_000, 40_000] as [Int64])
  func aResetCountsEvenIfTheSubscriptionHasCaughtUp(isCreation: Bool, timeMs: Int64) async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    for index in 0..<7 { log.add("\(index)", at: 500) }
    var cursor = SavedSubscription(name: "s", markDelete: ScriptedLog.position(3))
    cursor.acknowledged = [.init(first: ScriptedLog.position(5), last: ScriptedLog.position(5))]
    series.save(&log, at: 1000) { $0.subscriptions = [cursor] }
    try await series.endRound(at: 1000)
    cursor = SavedSubscription(name: "s", markDelete: ScriptedLog.position(6))
    if isCreation {
      (cursor.createdAtMs, cursor.createdAfter) = (15_000, ScriptedLog.position(1))
    } else {
      cursor.properties[.resetAtMs] = 15_000
      cursor.properties[.resetAfterLedger, .resetAfterEntry] = ScriptedLog.position(1)
    }
    series.save(&log, at: 30_000) { $0.subscriptions = [cursor] }
    try await series.endRound(at: 30_000)
    try await series.endRound(at: 60_000)
    let expected: [Range<Int64>] = timeMs == 40_000 ? [0..<7] : [0..<2]
    #expect(try await series.restore(at: timeMs).subscriptions["t"]?.first?.acknowledged == expected)
  }
}
