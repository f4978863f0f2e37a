import EventLoops

/// Finds the end of the window. A covered time is restorable once all topics are also covered through the moment at which
/// its transactions were packed, because the region stored all their parts before that.
///
/// Those moments are on the leader's monotonic clock, so the brokers' clocks need not agree.
struct TransactionHorizon: Sendable {
  private static let maximumWaiting: Int = 64

  private var lastPacked: NIODeadline
  private var waiting: [(coveredMs: Int64, packed: NIODeadline)] = []

  /// An earlier leader may have packed transactions until now.
  init(now: NIODeadline) { lastPacked = now }

  /// Returns the latest time that the round makes restorable.
  mutating func advance(by round: RoundOutcome, started: NIODeadline, finished: NIODeadline) -> Int64? {
    if round.hasTransactions { lastPacked = finished + .nanoseconds(1) }
    guard let coveredMs = round.coveredThroughMs else { return nil }
    if waiting.count == Self.maximumWaiting { waiting.removeLast() }
    waiting.append((coveredMs, lastPacked))
    let ready: [Int64] = waiting.prefix { started - $0.packed >= .milliseconds(round.lagMs) }.map(\.coveredMs)
    waiting.removeFirst(ready.count)
    return ready.max()
  }
}
