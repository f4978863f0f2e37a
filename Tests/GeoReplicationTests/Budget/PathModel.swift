import EventLoops
import Queues

@testable import GeoReplication

/// Brokers that share a path with one queue, to a region that stores entries by group commit. A step is a millisecond, and so is a read.
struct PathModel {
  struct Stream {
    let broker: Int
    let id: Int
    var weight: Int
    var backlog: Int
    /// The bytes that are published every 10 ms.
    let message: Int
    var delivered: Int = 0
    var isWaiting: Bool = false
    var published: Deque<(end: Int, at: Int)> = []
    var total: Int = 0
  }

  private typealias Flight = (stream: Int, bytes: Int, sentAt: NIODeadline, due: Int)

  var streams: [Stream] = []
  var compression: Double = 1
  var syncMs: ClosedRange<Int> = 2...4
  /// Added to every receipt.
  var storageDelayMs: Int = 0
  private(set) var budgets: [BudgetState]
  /// The longest time for which the first broker's budget has stayed below 512 KiB.
  private(set) var longestSmallWindowMs: Int = 0
  private var smallWindowMs: Int = 0
  private let bytesPerMs: Double
  private let roundTripMs: Int
  private var indices: [[Int]]
  private var time: Int = 0
  private var pathFreeAt: Double = 0
  private var sync: (start: Int, end: Int) = (0, 0)
  private var random: UInt64 = 1
  private var reads: [(stream: Int, bytes: Int)] = []
  private var flights: Deque<Flight> = []
  private var lags: [Int] = []

  init(megabits: Double, roundTripMs: Int, brokers: Int = 1, queueDelay: TimeAmount = BudgetState.defaultQueueDelay) {
    (bytesPerMs, self.roundTripMs) = (megabits * 125, roundTripMs)
    budgets = Array(repeating: BudgetState(maximum: 256 << 20, queueDelay: queueDelay), count: brokers)
    indices = Array(repeating: [], count: brokers)
    for broker in 0..<brokers { budgets[broker].observe(roundTrip: .milliseconds(Int64(roundTripMs)), now: now) }
  }

  private var now: NIODeadline { .uptimeNanoseconds(UInt64(100_000 + time) * 1_000_000) }

  /// Adds live topics, or endless backlogs if `message` is 0.
  mutating func add(_ count: Int = 1, message: Int = 0, group: Int = 0, weight: Int = 1, broker: Int = 0) {
    for _ in 0..<count {
      let id = budgets[broker].addStream(group: group)
      indices[broker].append(streams.count)
      streams.append(
        Stream(broker: broker, id: id, weight: weight, backlog: message == 0 ? 1 << 40 : 0, message: message))
      pump(streams.count - 1)
    }
  }

  /// Returns the live topics' p99 lag beyond the round trip, and the fractions of the path that all streams and each one used.
  @discardableResult
  mutating func run(seconds: Int) -> (lag: Int, use: Double, shares: [Double]) {
    let before = streams.map(\.delivered)
    lags = []
    for _ in 0..<seconds * 1000 { step() }
    lags += streams.flatMap { $0.published.map { time - $0.at } }
    let shares = zip(streams, before).map {
      Double($0.delivered - $1) / compression / bytesPerMs / Double(seconds * 1000)
    }
    return (lags.isEmpty ? 0 : lags.sorted()[lags.count * 99 / 100] - roundTripMs, shares.reduce(0, +), shares)
  }

  private mutating func step() {
    time += 1
    smallWindowMs = budgets[0].size < 512 << 10 ? smallWindowMs + 1 : 0
    longestSmallWindowMs = max(longestSmallWindowMs, smallWindowMs)
    let finished = reads
    reads = []
    for read in finished { send(read.bytes, of: read.stream) }
    while let flight = flights.first, flight.due <= time {
      _ = flights.popFirst()
      let index = flight.stream
      streams[index].delivered += flight.bytes
      while let message = streams[index].published.first, message.end <= streams[index].delivered {
        lags.append(time - message.at)
        _ = streams[index].published.popFirst()
      }
      budgets[streams[index].broker].acknowledged(flight.bytes, of: streams[index].id, sentAt: flight.sentAt, now: now)
      pump(index)
    }
    guard time.isMultiple(of: 10) else { return }
    for index in streams.indices where streams[index].message > 0 {
      streams[index].backlog += streams[index].message
      streams[index].total += streams[index].message
      streams[index].published.append((streams[index].total, time))
      pump(index)
    }
  }

  private mutating func send(_ bytes: Int, of index: Int) {
    streams[index].backlog -= bytes
    streams[index].isWaiting = false
    budgets[streams[index].broker].sent(bytes, by: streams[index].id, now: now)
    pathFreeAt = max(pathFreeAt, Double(time)) + Double(bytes) / compression / bytesPerMs
    let arrival = Int(pathFreeAt.rounded(.up))
    if arrival > sync.start {
      random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      sync.start = max(arrival, sync.end)
      sync.end = sync.start + syncMs.lowerBound + Int(random >> 33) % syncMs.count
    }
    flights.append((index, bytes, now, sync.end + storageDelayMs + roundTripMs))
    pump(index)
  }

  private mutating func pump(_ index: Int) {
    let broker = streams[index].broker
    while let id = budgets[broker].grantNext() { reserve(indices[broker][id]) }
    if !streams[index].isWaiting, streams[index].backlog > 0 { reserve(index) }
    while let id = budgets[broker].grantNext() { reserve(indices[broker][id]) }
  }

  private mutating func reserve(_ index: Int) {
    let demand = BudgetState.Demand(backlog: streams[index].backlog, weight: streams[index].weight)
    let answer = budgets[streams[index].broker].reserve(demand, for: streams[index].id, now: now)
    streams[index].isWaiting = answer != .refused
    if case .granted(let bytes) = answer { reads.append((index, bytes)) }
  }
}
