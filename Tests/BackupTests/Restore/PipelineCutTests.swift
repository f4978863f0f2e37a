import Access
import Bytes
import LogModel
import PulsarWire
import TestSupport
import Testing
import Transactions

@testable import Backup
@testable import Subscriptions

/// Two transactional stages between three topics, each of which the backing region stores with its own delay.
private struct Pipeline {
  struct Step {
    let id: TransactionID
    let stage: Int
    let label: String
    let input: Int
    var output: Int?
    var endedAtMs: Int64?
  }

  var logs: [ScriptedLog]
  var inputs: [(label: String, atMs: Int64)] = []
  var committed: [Step] = []
  var delaysMs: [Int64] = []
  private let isStandby: Bool
  private var state: UInt64
  private var nowMs: Int64 = 1000
  private var ready: [[(label: String, index: Int)]] = [[], [], []]
  private var open: [Step] = []

  init(seed: UInt64) throws {
    (state, isStandby, logs) = (seed, seed.isMultiple(of: 2), try (0..<3).map { try ScriptedLog("t\($0)") })
    for _ in logs { delaysMs.append(Int64(draw(isStandby ? 15_000 : 3000))) }
    for tick in 1...120 {
      nowMs += 250
      if tick.isMultiple(of: 16) { while !open.isEmpty { end() } }
      switch draw(5) {
      case 0: publish("m\(tick)")
      case 1 where !open.isEmpty: end()
      default: begin(TransactionID(coordinator: 0, number: UInt64(tick)), stage: draw(2))
      }
    }
    while !open.isEmpty { end() }
  }

  mutating func draw(_ count: Int) -> Int {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return Int(state >> 33) % count
  }

  func markerTimes(_ step: Step) -> [Int64] { delaysMs[step.stage...step.stage + 1].map { $0 + (step.endedAtMs ?? 0) } }

  private func front(_ topic: Int, _ id: TransactionID?) -> BrokerEntryMetadataView {
    var front = BrokerEntryMetadataView()
    front.transaction = id
    let index = Int64(logs[topic].entries.count)
    if isStandby { front.origin = OriginStamp(region: "eu", incarnation: 2, ledgerID: 90, entryID: index) }
    return front
  }

  private mutating func publish(_ label: String) {
    ready[0].append((label, logs[0].entries.count))
    inputs.append((label, nowMs + delaysMs[0]))
    logs[0].add(label, at: nowMs + delaysMs[0], front: front(0, nil))
  }

  private mutating func add(_ record: TransactionRecord, of id: TransactionID, to topic: Int) {
    logs[topic].add(record.entry(publishTimeMs: 1), at: nowMs + delaysMs[topic], front: front(topic, id))
  }

  /// Of an aborted transaction, a backup has only the intent.
  private mutating func begin(_ id: TransactionID, stage: Int) {
    guard !ready[stage].isEmpty else { return }
    let choice = draw(ready[stage].count)
    let (label, index) = ready[stage].remove(at: choice)
    var body = IntentBody(AcknowledgementClaim(), resetToken: 0)
    let position = isStandby ? Position(ledgerID: 90, entryID: Int64(index)) : ScriptedLog.position(index)
    body.claim.insert(position)
    body.progress = .init(generation: SubscriptionGeneration(in: "eu", startedAtMs: 1), start: [:])
    body.progress?.acknowledged.insert(
      OriginKey(region: "eu", incarnation: 2), after: position.preceding, through: position)
    add(.intent(.init(subscription: Name("s"), horizon: position, body: body.encoded)), of: id, to: stage)
    var step = Step(id: id, stage: stage, label: label, input: index)
    if draw(4) > 0 {
      step.output = logs[stage + 1].entries.count
      logs[stage + 1].add(label, at: nowMs + delaysMs[stage + 1], front: front(stage + 1, id))
    }
    open.append(step)
  }

  private mutating func end() {
    let choice = draw(open.count)
    var step = open.remove(at: choice)
    guard let output = step.output else { return ready[step.stage].append((step.label, step.input)) }
    let marker = TransactionRecord.Marker(
      outcome: .committed, isImmediate: true, participants: [:], entries: 1, first: .earliest)
    for topic in [step.stage, step.stage + 1] { add(.marker(marker), of: step.id, to: topic) }
    step.endedAtMs = nowMs
    committed.append(step)
    ready[step.stage + 1].append((step.label, output))
  }

  /// Rounds repeat entries, as after a crash.
  mutating func backUp() async throws -> ScriptedSeries {
    var series = try ScriptedSeries()
    for timeMs in stride(from: Int64(1000), through: 73_000, by: 8000) {
      for topic in logs.indices {
        let done = committed.filter { $0.stage == topic && markerTimes($0).allSatisfy { $0 <= timeMs } }
        var cursor = SavedSubscription(name: "s", markDelete: .earliest)
        cursor.acknowledged = done.map { ScriptedLog.position($0.input) }.sorted().map { .init(first: $0, last: $0) }
        let (repeats, count) = (draw(5), logs[topic].times.count { $0 <= timeMs })
        logs[topic].saved = max(0, logs[topic].saved - repeats)
        series.save(&logs[topic], at: timeMs, count: count) { $0.subscriptions = [cursor] }
      }
      try await series.endRound(at: timeMs, restorableMs: max(1000, timeMs - 20_000))
    }
    return series
  }
}

@Suite(.oneCore) struct PipelineCutTests {
  @Test func transactionsLongAfterTheCutAreNotKept() async throws {
    var (series, log) = (try ScriptedSeries(), try ScriptedLog("t"))
    try await series.endRound(at: 1000)
    for number in 1...100 {
      var front = BrokerEntryMetadataView()
      front.transaction = TransactionID(coordinator: 0, number: UInt64(number))
      log.add("later", at: 2000 + 100 * Int64(number), front: front)
    }
    series.save(&log, at: 20_000)
    try await series.endRound(at: 20_000)
    let restored = try await series.restore(at: 2000)
    #expect(restored.cut.transactions.candidateCount == 5 && restored.labels["t"] == [])
  }

  @Test func anOutputThatWasInFlightIsNotRestoredWithoutItsTransaction() async throws {
    var (series, log, front) = (try ScriptedSeries(), try ScriptedLog("t"), BrokerEntryMetadataView())
    try await series.endRound(at: 1000)
    log.add("confirmed", at: 1998)
    series.save(&log, at: 2000)
    try await series.endRound(at: 2000, restorableMs: 1000)
    // Its intent and its markers follow a transaction that is still open.
    front.transaction = TransactionID(coordinator: 0, number: 1)
    log.add("in flight", at: 1999, front: front)
    series.save(&log, at: 3000)
    try await series.endRound(at: 3000, restorableMs: 2000)
    #expect(try await series.restore(at: 2000).labels["t"] == ["confirmed"])
  }

  @Test(arguments: [nil, 9100, 19_000] as [Int64?])
  func aCommitInTheNextActiveRegionCountsBeforeItsMarkerArrives(markerMs: Int64?) async throws {
    var (series, log, front) = (try ScriptedSeries(), try ScriptedLog("t"), BrokerEntryMetadataView())
    series.save(&log, at: 1000) { $0.subscriptions = [SavedSubscription(name: "s", markDelete: .earliest)] }
    try await series.endRound(at: 1000)
    log.add("input", at: 1100)
    front.transaction = TransactionID(coordinator: 0, number: 1)
    var body = IntentBody(AcknowledgementClaim(), resetToken: 0)
    body.claim.insert(ScriptedLog.position(0))
    let intent = TransactionRecord.intent(
      .init(subscription: Name("s"), horizon: ScriptedLog.position(0), body: body.encoded))
    log.add(intent.entry(publishTimeMs: 1), at: 1200, front: front)
    log.add("output", at: 1300, front: front)
    if let markerMs {
      front.origin = OriginStamp(region: "eu", incarnation: 2, ledgerID: 90, entryID: 0)
      let marker = TransactionRecord.marker(
        .init(outcome: .committed, isImmediate: false, participants: [:], entries: 2, first: .earliest))
      log.add(marker.entry(publishTimeMs: 1), at: markerMs, front: front)
    }
    series.save(&log, at: 20_000)
    try await series.endRound(at: 20_000)
    let (before, after) = (try await series.restore(at: 1250), try await series.restore(at: 9000))
    #expect(before.labels["t"] == ["input"] && before.subscriptions["t"]?.first?.acknowledged == [])
    #expect(after.labels["t"] == ["input", "output"] && after.subscriptions["t"]?.first?.acknowledged == [0..<1])
  }

  @Test(arguments: UInt64(1)...4) func anInputIsAcknowledgedExactlyIfItsOutputIsRestored(seed: UInt64) async throws {
    var pipeline = try Pipeline(seed: seed)
    let series = try await pipeline.backUp()
    for _ in 0..<5 {
      let timeMs = 3000 + Int64(pipeline.draw(40_000))
      let marked = pipeline.committed.filter { pipeline.markerTimes($0).contains { $0 <= timeMs } }
      let middle = Set(marked.map(\.label))
      let expected = [
        middle.union(pipeline.inputs.filter { $0.atMs <= timeMs }.map(\.label)), middle,
        Set(marked.filter { $0.stage == 1 }.map(\.label)), [],
      ]
      let restored = try await series.restore(at: timeMs)
      for topic in 0..<3 {
        let labels = restored.labels["t\(topic)"] ?? []
        let cursor = try #require(restored.subscriptions["t\(topic)"]?.first)
        #expect(labels.sorted() == expected[topic].sorted(), "t\(topic) at \(timeMs)")
        let acknowledged = Set(cursor.acknowledged.joined().map { labels[Int($0)] })
        #expect(acknowledged == expected[topic + 1], "t\(topic) at \(timeMs)")
      }
    }
  }
}
