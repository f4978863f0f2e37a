import EventLoops
import Queues
import TestSupport
import Testing

@testable import GeoReplication

/// Streams that share a budget and a path with one queue, in steps of a millisecond.
private struct BudgetWorld {
  struct Stream {
    var backlog: Int
    var entry: Int
    var isAnswered: Bool
    var delivered: Int = 0
  }

  var budget: BudgetState
  var streams: [Stream] = []
  var milliseconds: Int = 0
  var mostHeld: Int = 0
  var bytesPerMs: Double
  var roundTripMs: Int
  private var pathFreeAt: Double = 0
  private var path: Deque<(stream: Int, bytes: Int, sentAt: NIODeadline, receiptAt: Int)> = []

  init(megabits: Double, roundTripMs: Int, maximum: Int = 256 << 20) {
    budget = BudgetState(maximum: maximum)
    bytesPerMs = megabits * 125
    self.roundTripMs = roundTripMs
    budget.observe(roundTrip: .milliseconds(Int64(roundTripMs)), now: now)
  }

  var now: NIODeadline { .uptimeNanoseconds(UInt64(100_000 + milliseconds) * 1_000_000) }
  var delivered: Int { streams.reduce(0) { $0 + $1.delivered } }

  var queueMs: Int { max(0, Int(pathFreeAt) - milliseconds) }

  @discardableResult
  mutating func add(backlog: Int, entry: Int = 0, isAnswered: Bool = true) -> Int {
    let id = budget.addStream()
    streams.append(Stream(backlog: backlog, entry: entry, isAnswered: isAnswered))
    pump(id)
    return id
  }

  mutating func run(_ duration: Int) {
    for _ in 0..<duration {
      milliseconds += 1
      while let first = path.first, first.receiptAt <= milliseconds {
        _ = path.popFirst()
        streams[first.stream].delivered += first.bytes
        budget.acknowledged(first.bytes, of: first.stream, sentAt: first.sentAt, now: now)
        while let id = budget.grantNext() { pump(id) }
        pump(first.stream)
      }
      while let id = budget.grantNext() { pump(id) }
    }
  }

  mutating func longestQueueMs(during duration: Int) -> Int {
    (0..<duration / 10).reduce(queueMs) { longest, _ in
      run(10)
      return max(longest, queueMs)
    }
  }

  /// The milliseconds that a message on a new topic takes.
  mutating func waitOfMessage(bytes: Int) -> Int {
    let (id, start) = (add(backlog: bytes), milliseconds)
    while streams[id].delivered < bytes, milliseconds - start < 60_000 { run(10) }
    return milliseconds - start
  }

  private mutating func pump(_ id: Int) {
    while streams[id].backlog > 0,
      case .granted(let bytes) = budget.reserve(
        .init(backlog: streams[id].backlog, entry: streams[id].entry), for: id, now: now)
    {
      streams[id].backlog -= bytes
      budget.sent(bytes, by: id, now: now)
      mostHeld = max(mostHeld, budget.held)
      pathFreeAt = max(pathFreeAt, Double(milliseconds)) + Double(bytes) / bytesPerMs
      if streams[id].isAnswered { path.append((id, bytes, now, Int(pathFreeAt.rounded(.up)) + roundTripMs)) }
    }
  }
}

@Suite(.oneCore) struct BudgetStateTests {
  @Test(arguments: [10.0, 20, 100], [2, 75, 300])
  func aQuietTopicPassesABacklogThatFillsThePath(megabits: Double, roundTripMs: Int) {
    var world = BudgetWorld(megabits: megabits, roundTripMs: roundTripMs)
    for _ in 0..<200 { world.add(backlog: 2 << 20) }
    for bytes in [100, 100, 50_000, 100] {
      #expect(world.waitOfMessage(bytes: bytes) < 2200)
      world.run(3000)
    }
    #expect(Double(world.delivered) > 0.9 * megabits * 125 * Double(world.milliseconds - roundTripMs))
    #expect(Double(world.mostHeld) < 2 * megabits * 125_000)
  }

  @Test func backlogsShareThePathEqually() {
    var world = BudgetWorld(megabits: 20, roundTripMs: 75)
    for index in 1...10 { world.add(backlog: index * (8 << 20)) }
    // The first stream had the whole budget before the others arrived.
    world.run(3000)
    let before = world.streams.map(\.delivered)
    world.run(20_000)
    let delivered = zip(world.streams, before).map { $0.delivered - $1 }.sorted()
    #expect(delivered[0] > 4 << 20 && delivered[9] - delivered[0] < 512 << 10)
  }

  @Test(arguments: [75, 300])
  func aFastLongPathIsFullAfterOneRoundTrip(roundTripMs: Int) {
    var world = BudgetWorld(megabits: 1000, roundTripMs: roundTripMs)
    world.add(backlog: 1 << 30)
    world.run(roundTripMs * 3 / 2)
    #expect(world.budget.held >= 125_000 * roundTripMs)
  }

  @Test(arguments: [75, 300])
  func aPathThatWasFastIsFullAtOnceAfterAnOutage(roundTripMs: Int) {
    var world = BudgetWorld(megabits: 1000, roundTripMs: roundTripMs)
    world.add(backlog: 200 << 20)
    world.run(60_000)
    world.add(backlog: 1 << 30)
    #expect(world.budget.held >= 125_000 * roundTripMs && world.queueMs <= 3 * roundTripMs)
  }

  @Test(arguments: [0.25, 1, 2], [2, 75, 300])
  func aSlowPathKeepsItsQueueShortAlsoAtTheNextDrain(megabits: Double, roundTripMs: Int) {
    var world = BudgetWorld(megabits: megabits, roundTripMs: roundTripMs)
    let bytesPerSecond = Int(megabits * 125_000)
    world.add(backlog: 120 * bytesPerSecond)
    world.run(90_000)
    #expect(world.longestQueueMs(during: 20_000) < 1000 + 2 * roundTripMs)
    #expect(world.delivered > 105 * bytesPerSecond)
    world.run(60_000)
    world.add(backlog: 1 << 30)
    #expect(world.longestQueueMs(during: 20_000) < 1000 + 2 * roundTripMs)
  }

  @Test func theBudgetFollowsAPathThatChanges() {
    var world = BudgetWorld(megabits: 1, roundTripMs: 75)
    world.add(backlog: 1 << 40)
    world.run(30_000)
    world.bytesPerMs = 12_500
    world.run(3000)
    #expect(world.budget.held >= 12_500 * 75)
    world.bytesPerMs = 125
    world.run(150_000)
    #expect(world.longestQueueMs(during: 10_000) < 1200)
  }

  @Test func aLongerDelayDoesNotShrinkTheBudgetToNothing() {
    var world = BudgetWorld(megabits: 100, roundTripMs: 75)
    world.add(backlog: 1 << 40)
    world.run(5000)
    world.roundTripMs = 1500
    world.run(200_000)
    #expect(world.budget.size >= 64 << 10)
  }

  @Test func theConfiguredLimitAppliesOnAFastPath() {
    var world = BudgetWorld(megabits: 10_000, roundTripMs: 75, maximum: 4 << 20)
    for _ in 0..<50 { world.add(backlog: 2 << 20) }
    world.run(5000)
    #expect(world.mostHeld <= 4 << 20 && world.delivered == 100 << 20 && world.budget.held == 0)
  }

  @Test func entriesLargerThanTheBudgetPassOneAtATime() {
    var world = BudgetWorld(megabits: 100, roundTripMs: 10, maximum: 1 << 20)
    for _ in 0..<5 { world.add(backlog: 5 << 20, entry: 5 << 20) }
    world.run(3000)
    #expect(world.mostHeld == 5 << 20 && world.delivered == 25 << 20)
  }

  @Test func aStuckTopicDoesNotStarveTheOthers() {
    var world = BudgetWorld(megabits: 100, roundTripMs: 10)
    let stuck = world.add(backlog: 64 << 20, isAnswered: false)
    #expect(world.waitOfMessage(bytes: 100) < 200)
    let held = world.budget.held
    world.add(backlog: 8 << 20)
    world.budget.markOverdue(stuck)
    world.run(1500)
    #expect(world.delivered == (8 << 20) + 100 && world.budget.held == held)
    #expect(world.budget.reserve(.init(backlog: 1), for: stuck, now: world.now) == .refused)
    world.budget.removeStream(stuck)
    #expect(world.budget.held == 0)
  }

  @Test func aWithdrawnRequestGivesItsTurnToTheNext() {
    var budget = BudgetState(maximum: 1000)
    let ids = (0..<3).map { _ in budget.addStream() }
    let answers = ids.map { budget.reserve(.init(backlog: 1000), for: $0, now: .uptimeNanoseconds(1)) }
    #expect(answers == [.granted(1000), .queued, .queued])
    budget.withdraw(ids[1])
    #expect(budget.grantNext() == nil)
    budget.withdraw(ids[0])
    #expect(budget.grantNext() == ids[2])
    #expect(budget.grantNext() == nil)
  }

  @Test func anEntryIsQueuedUntilALaterOneIsAcknowledged() {
    let (sentAt, horizon) = (NIODeadline.uptimeNanoseconds(100_000_000_000), TimeAmount.seconds(1))
    let now = sentAt + .seconds(5)
    var order = ReceiptOrder()
    #expect(order.isOverdue(sentAt: sentAt, horizon: horizon, now: now))
    order.acknowledged(sentAt: sentAt - .seconds(1), now: now)
    #expect(order.queueProgress(sentAt: sentAt, horizon: horizon) == now)
    #expect(!order.isOverdue(sentAt: sentAt, horizon: horizon, now: now))
    order.acknowledged(sentAt: sentAt + .seconds(1), now: now)
    #expect(order.queueProgress(sentAt: sentAt, horizon: horizon) == nil)
    #expect(order.isOverdue(sentAt: sentAt, horizon: horizon, now: now))
  }
}
