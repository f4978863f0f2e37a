import EventLoops

/// Finds how much work keeps the bookies busy while their queues stay short. A value without a clock.
///
/// The size is the completion rate times a target delay, plus a constant that lets the brokers of a region converge. The target
/// follows the latency of writes that met no queue. Under constant load, a short probe empties the queue to measure that.
/// Probes follow the wall clock, so that brokers do not mistake each other's queues for a slow disk.
///
/// A lone publisher gets more, but only what the disks complete in a short time: a newcomer waits behind it once.
struct StorageWindow: Sendable {
  static let minimum: Int = 256 << 10
  /// A write that finds less than this in flight shows the latency without a queue.
  static let nearlyEmpty: Int = 128 << 10
  private static let queueDelay: TimeAmount = .milliseconds(4)
  private static let probeIntervalMs: Int64 = 4000
  private static let largestExtra: Int = 4 << 20
  /// Well below the time after which a request counts as stuck.
  private static let extraDelay: TimeAmount = .milliseconds(100)

  var hasLonePublisher: Bool = false
  private let maximum: Int
  private var measured: Int = 8 * StorageWindow.minimum
  /// What completes in `extraDelay`.
  private var extra: Int = 0
  private var unloadedLatency: TimeAmount = .milliseconds(2)
  private var round: (start: NIODeadline, cost: Int, wasFull: Bool) = (.distantPast, 0, false)
  private var interval: Int64 = 0
  private var probe: (start: NIODeadline, samples: Int, shortest: TimeAmount)?

  init(maximum: Int) { self.maximum = max(1, maximum) }

  var size: Int {
    min(maximum, probe == nil ? measured + (hasLonePublisher ? min(extra, Self.largestExtra) : 0) : Self.nearlyEmpty)
  }
  var target: TimeAmount { Self.queueDelay + unloadedLatency * 2 }

  /// A request has to wait.
  mutating func noteFull() { round.wasFull = true }

  /// - Parameter unqueued: the latency, if the request was a write that began while the window was nearly empty.
  mutating func completed(_ cost: Int, unqueued: TimeAmount?, now: NIODeadline, nowMs: () -> Int64) {
    guard probe == nil else { return continueProbe(unqueued, now: now) }
    // It rises slowly, because another broker's load can be the cause.
    if let unqueued {
      unloadedLatency = min(unqueued, unloadedLatency + .nanoseconds(unloadedLatency.nanoseconds / 16 + 1000))
    }
    round.cost += cost
    guard now >= round.start + target * 2 else { return }
    defer { round = (now, 0, false) }
    let isNewInterval: Bool = exchange(&interval, with: nowMs() / Self.probeIntervalMs) != interval
    guard round.wasFull else { return }
    let rate: Double = Double(round.cost) / Double((now - round.start).nanoseconds)
    measured += (Int(rate * Double(target.nanoseconds)) + Self.minimum - measured) / 2
    extra += (Int(rate * Double(Self.extraDelay.nanoseconds)) - extra) / 4
    if isNewInterval { probe = (now, 0, unloadedLatency * 4 + .milliseconds(2)) }
  }

  /// A write has completed after it had left the window. If all do, the disks have become much slower.
  mutating func completedLate(now: NIODeadline) {
    guard now >= round.start + max(.seconds(1), target * 8) else { return }
    (unloadedLatency, probe, round) = (min(unloadedLatency * 2 + .milliseconds(2), .seconds(1)), nil, (now, 0, false))
  }

  private mutating func continueProbe(_ latency: TimeAmount?, now: NIODeadline) {
    guard var open = probe else { return }
    if let latency { (open.samples, open.shortest) = (open.samples + 1, min(open.shortest, latency)) }
    probe = open
    guard now >= open.start + target * (open.samples >= 3 ? 4 : 8) else { return }
    if open.samples > 0 { unloadedLatency = open.shortest }
    (probe, round) = (nil, (now, 0, false))
  }
}
