import Access
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Subscriptions

/// Three copies of a subscription to numbered messages, and one consumer that moves between them.
private struct Model {
  struct Copy {
    var acknowledged: Int64 = 0
    var hasHoles = false
    var clockOffsetMs: Int64 = 0
    var history = TableHistory()
  }

  static let origin = OriginKey(region: "us", incarnation: 1)
  static func vector(_ number: Int64) -> OriginVector {
    number == 0 ? [:] : [origin: Position(ledgerID: 1, entryID: number)]
  }

  var copies = [Copy(), Copy(), Copy()]
  var nowMs: Int64 = 1000
  /// The consumer has got every message up to `right` in order, and none beyond `newest`.
  var right: Int64 = 0
  var newest: Int64 = 0
  var hasGoneBack = false
  /// Whether the consumer has ever passed a value that it had to repeat.
  var hasSkipped = false

  /// Connects, processes `count` messages and leaves.
  /// - Parameter holes: it also acknowledges the message that lies this far beyond them.
  mutating func consume(_ count: Int64, in index: Int, holes: Int64 = 0, isHandedOver: Bool = false) {
    self.nowMs += 10
    let nowMs = self.nowMs + copies[index].clockOffsetMs
    let start = copies[index].acknowledged
    if start > right { hasSkipped = true }
    if start < newest { hasGoneBack = true }
    copies[index].history.begin(
      in: "r\(index)", after: Self.vector(start), hasHoles: copies[index].hasHoles, isHandedOver: isHandedOver,
      nowMs: nowMs)
    copies[index].hasHoles = holes > 0
    let end = start + count
    copies[index].history.send(Position(ledgerID: 1, entryID: end + holes), of: Self.origin)
    if start <= right { right = end }
    (newest, copies[index].acknowledged) = (max(newest, end), end)
    copies[index].history.acknowledged(nowMs: nowMs + 1)
    copies[index].history.translated(through: Self.vector(end))
    if holes > 0 { copies[index].history.reach(Self.vector(end + holes)) }
  }

  /// The region's last consumer is still connected, and processes `count` more messages.
  mutating func extend(_ count: Int64, in index: Int) {
    nowMs += 10
    copies[index].acknowledged += count
    let end: Int64 = copies[index].acknowledged
    newest = max(newest, end)
    copies[index].history.send(Position(ledgerID: 1, entryID: end), of: Self.origin)
    copies[index].history.acknowledged(nowMs: nowMs + copies[index].clockOffsetMs)
    copies[index].history.translated(through: Self.vector(end))
  }

  mutating func report(from: Int, to: Int) {
    let (source, before) = (copies[from], copies[to].acknowledged)
    var history = copies[to].history
    history.merge(
      source.history.reported(nowMs: nowMs + source.clockOffsetMs, mustRepeat: true), in: "r\(to)",
      acknowledged: Self.vector(before), nowMs: nowMs + copies[to].clockOffsetMs)
    if history.target == nil || !history.hasLastRun {
      history.yield()
      let next = Position(ledgerID: 1, entryID: before + 1)
      if source.acknowledged > before, history.owed.overlaps(Self.origin, next, next) { history.hasSkipped = true }
      copies[to].acknowledged = max(before, source.acknowledged)
      history.translated(through: Self.vector(copies[to].acknowledged))
    }
    copies[to].history = history
  }

  mutating func reconnect() throws {
    for copy in copies { #expect(try TableHistory(copy.history.coded ?? CodedTableHistory()) == copy.history) }
    for _ in 0..<3 { for from in 0..<3 { for to in 0..<3 where from != to { report(from: from, to: to) } } }
  }

  var alarms: [Int] {
    copies.indices.filter { copies[$0].history.isStale || copies[$0].history.target != nil }
  }
}

@Suite(.oneCore) struct TableHistoryTests {
  @Test func aRegionKeepsThePositionOfATableThatStoppedWhileRepeating() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    try model.reconnect()
    #expect(model.copies.map(\.acknowledged) == [4, 2, 4] && model.alarms == [1])
    model.consume(2, in: 1)
    try model.reconnect()
    #expect(model.alarms == [])
  }

  @Test(arguments: [1, 3 * TableRuns.kept])
  func aTableThatReturnsDuringAnOutageIsReported(connections: Int) throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    for _ in 0..<connections { model.consume(1, in: 0) }
    try model.reconnect()
    #expect(model.copies[1].history.hasSkipped)
    #expect(model.copies.allSatisfy { $0.history.reported.all.count <= TableRuns.kept + 1 })
  }

  @Test func aRegionThatWasAwayForLongRaisesNoAlarm() throws {
    var model = Model()
    model.consume(2, in: 0)
    model.consume(2, in: 0)
    try model.reconnect()
    model.consume(2, in: 0)
    for _ in 0..<3 * TableRuns.kept { model.consume(1, in: 1) }
    try model.reconnect()
    #expect(model.alarms == [])
    #expect(model.copies.allSatisfy { $0.acknowledged == model.newest })
  }

  @Test func aVisitThatRepeatedNothingRaisesNoAlarm() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.copies[1].history.begin(in: "r1", after: [:], hasHoles: false, isHandedOver: false, nowMs: model.nowMs + 5)
    model.copies[1].history.send(Position(ledgerID: 9, entryID: 0), of: OriginKey(region: "eu", incarnation: 1))
    model.consume(1, in: 0)
    try model.reconnect()
    #expect(model.alarms == [])
  }

  @Test func aRegionThatLostItsRunInACrashGetsItBack() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    model.report(from: 1, to: 0)
    model.copies[1] = Model.Copy()
    try model.reconnect()
    #expect(model.copies[1].acknowledged == 0 && model.alarms == [1])
  }

  @Test func acknowledgementsThatArriveBeforeTheirRunAreJudgedWithIt() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    // As those of a transaction do.
    model.copies[1].history.yield()
    model.copies[1].acknowledged = 4
    try model.reconnect()
    #expect(model.copies[1].history.isOvertaken)
    model.consume(1, in: 1)
    #expect(model.copies[1].history.hasSkipped)
  }

  @Test(arguments: [false, true])
  func singleAcknowledgementsCountAsReached(returns: Bool) throws {
    var model = Model()
    model.consume(2, in: 0, holes: 5)
    model.consume(4, in: 1)
    if returns { model.consume(6, in: 0) }
    try model.reconnect()
    #expect(model.alarms == (returns ? [0, 1, 2] : [1]) && model.copies[1].history.hasSkipped == returns)
  }

  @Test(arguments: [false, true])
  func holesThatMoveWithTheConsumerRaiseNoAlarm(isHandedOver: Bool) throws {
    var model = Model()
    model.consume(2, in: 0, holes: 5)
    try model.reconnect()
    model.copies[1].hasHoles = true
    for _ in 0..<(isHandedOver ? 1 : 3 * TableRuns.kept) { model.consume(1, in: 1, isHandedOver: isHandedOver) }
    try model.reconnect()
    #expect(model.alarms == [])
  }

  @Test func aQuickMoveRaisesNoAlarm() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(9, in: 1)
    try model.reconnect()
    #expect(model.copies.map(\.acknowledged) == [9, 9, 9] && model.alarms == [])
  }

  @Test(arguments: [100, 3_600_000], [false, true])
  func aClockThatIsAheadHidesNoRun(offsetMs: Int64, isRelayed: Bool) throws {
    var model = Model()
    model.copies[0].clockOffsetMs = offsetMs
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    if isRelayed {
      model.report(from: 0, to: 2)
      model.report(from: 2, to: 1)
    }
    try model.reconnect()
    #expect(model.copies[1].acknowledged == 2 && model.alarms.contains(1))
  }

  @Test func aRunThatWasKnownStaysEarlierAfterItsClockIsCorrected() throws {
    var model = Model()
    model.copies[0].clockOffsetMs = 3_600_000
    model.consume(1, in: 0)
    model.report(from: 0, to: 1)
    model.extend(3, in: 0)
    model.consume(1, in: 1)
    model.copies[0].clockOffsetMs = 0
    try model.reconnect()
    #expect(model.copies[1].acknowledged == 2 && model.alarms.contains(1))
  }

  @Test(arguments: [(0, 3_600_000), (1, -3_600_000)] as [(Int, Int64)])
  func aClockThatIsCorrectedDuringTheOutageHidesNoRun(index: Int, offsetMs: Int64) throws {
    var model = Model()
    model.nowMs = 10_000_000
    model.copies[index].clockOffsetMs = offsetMs
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    model.copies[index].clockOffsetMs = 0
    model.copies[index].history.clockStepped(byMs: -offsetMs)
    try model.reconnect()
    #expect(model.copies[1].acknowledged == 2 && model.alarms.contains(1))
  }

  @Test func singleAcknowledgementsThatACrashHasLostCountAsReached() throws {
    var model = Model()
    model.consume(2, in: 0, holes: 5)
    model.report(from: 0, to: 1)
    model.copies[0] = Model.Copy()
    model.consume(4, in: 0)
    try model.reconnect()
    #expect(model.alarms == [0])
  }

  @Test func aRunFollowsTheKnownOnesWhateverTheClocksSay() throws {
    var model = Model()
    model.nowMs = 1_000_000
    model.consume(4, in: 0)
    model.copies[1].history.merge(model.copies[0].history.reported, in: "r1", acknowledged: [:], nowMs: model.nowMs)
    model.nowMs = 1000
    model.consume(2, in: 1)
    #expect(model.copies[1].history.hasLastRun && model.alarms == [1])
  }

  @Test func onlyAStepOfTheWallClockCounts() {
    var steps = ClockSteps()
    let found: [Int64] = [(5000, 0), (9400, 4000), (2000, 5000), (3000, 6000)].map { (wallMs: Int64, ms: Int64) in
      steps.take(wallMs: wallMs, bootMs: Int64(ms))
    }
    #expect(found == [0, 0, -8000, 0])
  }

  @Test(arguments: [1, 3 * TableRuns.kept])
  func aTableThatLeavesALostRegionIsReportedEverywhere(connections: Int) throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    try model.reconnect()
    for _ in 0..<connections { model.consume(1, in: 0) }
    model.report(from: 0, to: 2)
    #expect(model.copies[0].history.isStale && model.copies[2].history.isStale)
    // Also after the region is rebuilt, and the consumer moves there.
    model.copies[1] = Model.Copy(acknowledged: model.newest)
    model.report(from: 0, to: 1)
    model.consume(1, in: 1)
    try model.reconnect()
    #expect(model.alarms == [0, 1, 2])
  }

  /// Each region's clock has its own error, which can change. The consumer moves only after its last region has reported.
  @Test func plannedMovesRaiseNoAlarmWhateverTheClocksSay() throws {
    for seed in UInt64(0)..<100 {
      var (random, model) = (SeededGenerator(seed: seed), Model())
      model.nowMs = 10_000_000
      for _ in 0..<20 {
        let (index, stepped) = (Int.random(in: 0..<3, using: &random), Int.random(in: 0..<3, using: &random))
        let stepMs = Int64.random(in: -100_000...100_000, using: &random)
        model.copies[stepped].clockOffsetMs += stepMs
        if Bool.random(using: &random) { model.copies[stepped].history.clockStepped(byMs: stepMs) }
        model.consume(2, in: index, isHandedOver: true)
        for to in 0..<3 where to != index { model.report(from: index, to: to) }
        #expect(model.alarms == [], "seed \(seed)")
      }
    }
  }

  @Test func aRunThatKnewAClockThatIsAheadHidesNoOther() throws {
    var model = Model()
    model.copies[1].clockOffsetMs = 3_600_000
    model.consume(2, in: 1)
    model.report(from: 1, to: 2)
    model.consume(2, in: 2)
    model.consume(2, in: 0)
    try model.reconnect()
    #expect(model.copies[0].acknowledged == 2 && model.alarms.contains(0))
  }

  /// The consumer repeats messages after each move, and catches up before the link returns.
  @Test(arguments: [-5, 0, 5])
  func forcedMovesRaiseNoAlarm(offsetMs: Int64) throws {
    var model = Model()
    model.nowMs = 10_000_000
    model.copies[0].clockOffsetMs = offsetMs
    for index in [0, 1, 0, 2, 1, 0] {
      model.consume(model.newest - model.copies[index].acknowledged + 1, in: index)
      try model.reconnect()
      #expect(model.alarms == [])
      model.consume(3, in: index)
    }
  }

  @Test func aConsumerThatStaysConnectedElsewhereEndsTheWait() throws {
    var model = Model()
    model.consume(4, in: 0)
    model.consume(2, in: 1)
    model.copies[0].history.acknowledged(nowMs: model.nowMs + 5000)
    try model.reconnect()
    #expect(model.copies.map(\.acknowledged) == [4, 4, 4] && model.alarms == [])
  }

  @Test(arguments: [TableRuns.kept, 5 * TableRuns.kept])
  func everySkipIsReported(runs: Int) throws {
    var skips = 0
    for seed in UInt64(0)..<300 {
      var (random, model) = (SeededGenerator(seed: seed), Model())
      let reportsPerRun = Int.random(in: 0...12, using: &random)
      for _ in 0..<Int.random(in: 2...runs, using: &random) {
        model.consume(.random(in: 1...3, using: &random), in: .random(in: 0..<3, using: &random))
        for _ in 0..<Int.random(in: 0...reportsPerRun, using: &random) {
          let pair = (0..<3).shuffled(using: &random)
          model.report(from: pair[0], to: pair[1])
        }
      }
      try model.reconnect()
      if model.right < model.newest { #expect(model.alarms != [], "seed \(seed)") }
      if !model.hasGoneBack { #expect(model.alarms == [], "seed \(seed)") }
      if runs <= TableRuns.kept, !model.hasSkipped, model.right == model.newest {
        #expect(model.alarms == [], "seed \(seed)")
      }
      if model.hasSkipped { skips += 1 }
    }
    #expect(skips > 30)
  }
}
