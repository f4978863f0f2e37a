import TestSupport
import EventLoops
import GeoReplication
import Testing
import TopicLog

private typealias World = ReplicatorWorld

@Suite(.oneCore) struct ReplicatorStateTests {
  @Test func sendsInOrderAndMovesTheCursorOnlyWhenStored() {
    var world = World()
    world.append()
    world.append()
    world.perform(world.state.start())
    world.open()
    #expect(world.wire.map(\.position.entryID) == [0, 1])
    #expect(world.wire.map(\.previous) == [.earliest, Position(ledgerID: 1, entryID: 0)])
    #expect(world.cursor == .earliest)
    world.arrive()
    world.advance(75)
    world.hear()
    #expect(world.cursor == Position(ledgerID: 1, entryID: 0))
    #expect(world.state.inFlightCount == 1)
    #expect(world.state.window.minimumRoundTrip == .milliseconds(75))
  }

  @Test func resumesAfterTheRemotesWatermarkNotAfterTheCursor() {
    var world = World()
    for _ in 0..<5 { world.append() }
    world.perform(world.state.start())
    world.open()
    for _ in 0..<3 { world.arrive() }  // stored, but the word is lost
    world.lose()
    world.perform(world.state.failed(epoch: world.epoch, reason: "connection lost", now: world.now))
    #expect(world.state.stage.isBackingOff)
    #expect(world.state.reason == "connection lost")
    world.perform(world.state.retry())
    world.open()
    #expect(world.cursor == Position(ledgerID: 1, entryID: 2))
    #expect(world.wire.map(\.position.entryID) == [3, 4])
  }

  @Test func skippedEntriesWaitForTheSentOnesBeforeThem() {
    var world = World()
    world.append(local: false)
    world.append()
    world.append(local: false)
    world.perform(world.state.start())
    world.open()
    #expect(world.cursor.entryID == 0)
    world.arrive()
    world.hear()
    #expect(world.cursor.entryID == 2)
  }

  @Test func aRemoteThatLostDataGetsItAgainOrTheGapIsRecorded() {
    var world = World()
    for _ in 0..<4 { world.append() }
    world.perform(world.state.start())
    world.open()
    while !world.wire.isEmpty { world.arrive() }
    world.hear()
    #expect(world.cursor.entryID == 3)
    world.remote.removeLast(2)
    world.lose()
    world.perform(world.state.failed(epoch: world.epoch, reason: "restart", now: world.now))
    world.perform(world.state.retry())
    world.open()
    #expect(world.wire.map(\.position.entryID) == [2, 3])
    #expect(world.gaps.isEmpty)
  }

  @Test func whatWasSkippedBehindTheWatermarkIsNotReadAgain() {
    var world = World()
    world.append()
    for _ in 0..<50 { world.append(local: false) }
    world.perform(world.state.start())
    world.open()
    world.arrive()
    world.hear()
    for _ in 0..<10 { world.read() }
    #expect(world.cursor.entryID == 50)
    // A new process knows from the cursor what the remote's watermark must be at least.
    world.state = ReplicatorState(
      markDelete: world.cursor, lastStored: world.state.lastStored, epoch: 10, configuration: .init(), now: world.now,
      nowMs: world.nowMs)
    // All that is behind the cursor may be trimmed: no gap.
    world.log.removeFirst(51)
    world.append()
    world.log[0].position = Position(ledgerID: 2, entryID: 0)
    world.perform(world.state.start())
    world.open()
    #expect(world.gaps.isEmpty)
    #expect(world.state.acknowledged.entryID == 50)
    #expect(world.wire.map(\.previous) == [Position(ledgerID: 1, entryID: 0)])
  }

  @Test func anOldStreamsWordCountsForNothing() {
    var world = World()
    world.append()
    world.perform(world.state.start())
    let old = world.epoch
    world.open()
    world.perform(world.state.failed(epoch: old, reason: "closed", now: world.now))
    world.perform(world.state.retry())
    #expect(world.state.stored(through: Position(ledgerID: 1, entryID: 0), epoch: old, now: world.now).isEmpty)
    #expect(world.state.failed(epoch: old, reason: "late", now: world.now).isEmpty)
    #expect(
      world.state.opened(epoch: old, watermark: nil, firstAvailable: nil, head: .earliest).isEmpty)
    #expect(world.cursor == .earliest)
  }

  @Test func pausesGrowAndAreBounded() {
    var state = ReplicatorState(
      markDelete: .earliest, epoch: 0,
      configuration: .init(backoffInitial: .milliseconds(100), backoffMaximum: .seconds(2)), now: .now(), nowMs: 0)
    var pauses: [Int64] = []
    var epoch: UInt64 = 0
    for action in state.start() { if case .openStream(let e) = action { epoch = e } }
    for _ in 0..<8 {
      for action in state.failed(epoch: epoch, reason: "refused", now: .now()) {
        if case .retry(let after) = action { pauses.append(after.nanoseconds / 1_000_000) }
      }
      for action in state.retry() { if case .openStream(let e) = action { epoch = e } }
    }
    #expect(pauses == [100, 200, 400, 800, 1600, 2000, 2000, 2000])
  }

  @Test func aStalledStreamIsOpenedAnew() {
    var world = World()
    world.append()
    world.perform(world.state.start())
    world.open()
    #expect(world.state.stalled(reason: "no progress for 30 s").count == 2)
    #expect(world.state.stalled(reason: "without a stream").isEmpty)
    #expect(world.state.inFlightCount == 0 && world.state.refusals == 0)
    #expect(world.state.stage.isBackingOff)
    #expect(world.state.reason.contains("no progress for 30 s"))
  }

  @Test func lagGrowsWithTheClockWhileTheLinkIsDown() {
    var world = World()
    world.append()
    world.append(local: false)
    world.perform(world.state.start())
    #expect(world.state.figures(head: world.head, now: world.now) == nil)
    world.state.noteOldest(
      position: world.log[0].position, storedAtMs: world.log[0].storedAtMs, before: (0, 0), now: world.now)
    world.advance(20_000)
    #expect(world.state.figures(head: world.head, now: world.now) == .init(seconds: 20, messages: 1, bytes: 100))
    world.open()
    world.advance(1_000)
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 21)
    world.arrive()
    world.hear()
    #expect(world.state.figures(head: world.head, now: world.now) == LagState.Figures.none)
  }

  @Test func whatFailsWhileTheLinkIsDownSaysNothingOfTheTopic() {
    var world = World()
    world.perform(world.state.start())
    for _ in 0..<5 {
      world.perform(world.state.failed(epoch: world.epoch, reason: "no answer", isOfTopic: false, now: world.now))
      world.perform(world.state.retry())
    }
    #expect(world.state.failures == 5 && world.state.refusals == 0)
    world.perform(world.state.failed(epoch: world.epoch, reason: "refused", now: world.now))
    #expect(world.state.refusals == 1)
    world.perform(world.state.linkIsUp())
    #expect(world.state.stage.isConnecting && world.state.reason.isEmpty && world.state.refusals == 0)
  }

  @Test func settingTheWallClockBackMakesNothingYounger() {
    var world = World()
    world.append()
    world.append()
    world.perform(world.state.start())
    world.state.noteClock(now: world.now, nowMs: world.nowMs, head: world.head.position)
    world.state.noteOldest(
      position: world.log[0].position, storedAtMs: world.log[0].storedAtMs, before: (0, 0), now: world.now)
    world.advance(5_000)
    world.nowMs -= 3_600_000
    world.state.noteClock(now: world.now, nowMs: world.nowMs, head: world.head.position)
    world.advance(1_000)
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 6)
    // Read only now, stored before.
    world.open()
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 6)
    world.arrive()
    world.hear()
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 6)
    // Stored after.
    world.append()
    world.read()
    world.arrive()
    world.hear()
    world.advance(2_000)
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 2)
  }

  /// The entries are 10 seconds apart. With an error of 5 seconds, only the last one is still in the future.
  @Test(arguments: [Int64(0), 5_000, 3_600_000]) func aBacklogFromAClockThatWasAheadHasNoKnownAge(errorMs: Int64) {
    var world = World()
    world.nowMs += errorMs
    world.append()
    world.advance(10_000)
    world.append()
    world.nowMs -= errorMs
    world.state = ReplicatorState(
      markDelete: .earliest, head: world.head.position, epoch: 0, configuration: .init(), now: world.now,
      nowMs: world.nowMs)
    world.perform(world.state.start())
    world.state.noteNewest(position: world.log[1].position, storedAtMs: world.log[1].storedAtMs)
    world.state.noteOldest(
      position: world.log[0].position, storedAtMs: world.log[0].storedAtMs, before: (0, 0), now: world.now)
    world.advance(7_200_000)
    world.append()
    #expect(world.state.figures(head: world.head, now: world.now)?.isAgeKnown == (errorMs == 0))
    world.open()
    world.arrive()
    world.arrive()
    world.hear()
    world.advance(2_000)
    #expect(world.state.figures(head: world.head, now: world.now) == .init(seconds: 2, messages: 1, bytes: 100))
  }

  /// Also what was stored in the very second in which the clock was set has its age.
  @Test(arguments: [Int64(-3_600_000), 3_600_000], [false, true])
  func settingTheWallClockMakesNothingOlder(by step: Int64, isSetFirst: Bool) {
    var world = World()
    world.perform(world.state.start())
    world.append()
    world.state.noteClock(now: world.now, nowMs: world.nowMs, head: world.head.position)
    world.advance(500)
    if isSetFirst { world.nowMs += step }
    world.append()
    if !isSetFirst { world.nowMs += step }
    world.advance(500)
    world.state.noteClock(now: world.now, nowMs: world.nowMs, head: world.head.position)
    world.open()
    world.arrive()
    world.hear()
    world.advance(2_000)
    #expect(world.state.figures(head: world.head, now: world.now)?.seconds == 2.5)
  }

  @Test(arguments: 0..<60)
  func everyEntryArrivesOnceInOrderThroughAnyFaults(seed: Int) {
    var random = SeededGenerator(seed: UInt64(seed))
    var world = World(configuration: .init(window: .init(minimum: 300, maximum: 1000)))
    world.perform(world.state.start())
    for _ in 0..<400 {
      world.advance(Int64.random(in: 0...40, using: &random))
      switch Int.random(in: 0..<12, using: &random) {
      case 0...3: world.append(local: Bool.random(using: &random))
      case 4, 5: world.arrive()
      case 6: world.hear()
      case 7: world.read(limit: Int.random(in: 1...4, using: &random))
      case 8:
        world.lose()
        world.perform(world.state.failed(epoch: world.epoch, reason: "fault", now: world.now))
      case 9: world.perform(world.state.retry())
      case 10: if world.state.stage.isConnecting { world.open() }
      default:
        // The process dies: the machine is new, its cursor may be older than what it knew.
        guard Int.random(in: 0..<5, using: &random) == 0 else { continue }
        world.lose()
        world.state = ReplicatorState(
          markDelete: world.cursor, head: world.head.position, epoch: world.epoch + 10, configuration: .init(),
          now: world.now, nowMs: world.nowMs)
        world.perform(world.state.start())
      }
      // Never less than the truth: the age of the oldest local entry that the remote has not.
      let missing = world.log.first { $0.isLocal && $0.position > (world.remote.last ?? .earliest) }
      if let missing, let figures = world.state.figures(head: world.head, now: world.now) {
        #expect(figures.seconds * 1000 >= Double(world.nowMs - missing.storedAtMs) - 0.001, "seed \(seed)")
        let count = world.log.filter { $0.isLocal && $0.position > (world.remote.last ?? .earliest) }.count
        #expect(figures.messages >= UInt64(count), "seed \(seed)")
      }
    }
    // Faults stop: everything must arrive.
    for _ in 0..<2_000 where world.remote.count < world.log.filter(\.isLocal).count || !world.receipts.isEmpty {
      world.advance(1)
      if world.state.stage.isBackingOff { world.perform(world.state.retry()) }
      if world.state.stage.isConnecting { world.open() }
      world.read()
      world.arrive()
      world.hear()
    }
    #expect(world.remote == world.log.filter(\.isLocal).map(\.position), "seed \(seed)")
  }
}

struct SeededGenerator: RandomNumberGenerator {
  private var state: UInt64

  init(seed: UInt64) {
    state = seed &+ 0x9E37_79B9_7F4A_7C15
  }

  mutating func next() -> UInt64 {
    state &+= 0x9E37_79B9_7F4A_7C15
    var z = state
    z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
    z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
    return z ^ (z >> 31)
  }
}
