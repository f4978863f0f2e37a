import EventLoops

/// Finds the bytes in flight that fill a path while its queue stays below a target delay.
///
/// It works in rounds: it changes the size, then measures the latency of the entries that were sent afterwards. It uses no
/// rate, so it does not matter how well the entries compress.
///
/// Latency also comes from slow disks and from other traffic, where sending less would only cost throughput. Every few seconds,
/// a probe empties the queue to measure that part. Probes follow the wall clock, so that the brokers that share a path probe
/// together and do not mistake each other's queues for a slow disk.
///
/// It applies to backlogs that compete with other traffic. Their streams then wait for the budget alone, not for a
/// writable socket.
struct ShortQueueWindow: Sendable {
  /// Times are in nanoseconds.
  private struct Round: Sendable {
    var changedAt: NIODeadline = .distantPast
    /// Entries sent from this time on meet the queue that the new size causes.
    var settledAt: NIODeadline = .distantFuture
    var bytes: Double = 0
    var latencyTimesBytes: Double = 0
    var shortest: Double = .infinity
    var longest: Double = 0
    var mostHeld: Int = 0
    var wasFull: Bool = false
    var wasExceeded: Bool = false
  }

  private static let usualMinimum: Int = 64 << 10
  /// What a backlog may send at once on a path that has not been measured.
  private static let initial: Int = 512 << 10
  private static let probeIntervalMs: Int64 = 5000

  private let target: Double
  private(set) var size: Int = initial
  /// The smallest size. It is lower than usual on a path that has proven slow.
  private(set) var minimum: Int = usualMinimum
  private var round: Round = Round()
  /// The latency beyond the round trip that sending less does not remove, such as that of the remote's disks.
  private var fixedDelay: Double = 0
  private var lastIncrease: Double = Double(initial)
  /// The latency beyond the round trip in the last round, and whether the window was the limit.
  private var last: (delay: Double, wasFull: Bool) = (0, false)
  private var wallClockOffsetMs: Int64 = 0
  private var interval: Int64 = 0
  private var largestSinceProbe: Int = initial
  /// Set while a probe is in progress.
  private var sizeBeforeProbe: Int?

  init(target: TimeAmount) { self.target = Double(max(1, target.nanoseconds)) }

  mutating func setWallClock(nowMs: Int64, now: NIODeadline) {
    wallClockOffsetMs = nowMs - Int64(now.uptimeNanoseconds / 1_000_000)
  }

  /// A stream has to wait because of this window.
  mutating func noteFull() { round.wasFull = true }

  /// - Parameter held: the bytes in flight or reserved, including the acknowledged ones.
  mutating func acknowledged(_ bytes: Int, sentAt: NIODeadline, held: Int, path: PathCapacity, now: NIODeadline) {
    minimum = min(max(path.safeBurst / 16, 4096), Self.usualMinimum)
    probeIfDue(roundTrip: Double(path.roundTrip.nanoseconds), now: now)
    // A backlog that started without this window has shown how fast the path is.
    if !last.wasFull, held > size + size / 2 { round.wasExceeded = true }
    if round.wasExceeded { size = max(size, path.bandwidthDelayProduct) }
    // After a reduction, the old queue has to drain first. Live streams alone may exceed the size, hence the time limit.
    if round.settledAt == .distantFuture, held - bytes <= size || now > round.changedAt + path.horizon {
      round.settledAt = now + .nanoseconds(Int64(target / 4))
    }
    guard sentAt >= round.changedAt, bytes > 0 else { return }
    let latency: Double = Double(max(1, (now - sentAt).nanoseconds))
    (round.shortest, round.longest) = (min(round.shortest, latency), max(round.longest, latency))
    guard sentAt >= round.settledAt else { return }
    if round.bytes == 0 { round.settledAt = sentAt }
    round.bytes += Double(bytes)
    round.latencyTimesBytes += latency * Double(bytes)
    round.mostHeld = max(round.mostHeld, held)
    guard Double((sentAt - round.settledAt).nanoseconds) >= max(target, fixedDelay) else { return }
    // Other brokers notice that a probe is due at their next receipt, and then their queues have to drain too.
    if sizeBeforeProbe != nil, Double((sentAt - round.changedAt).nanoseconds) < 2 * min(last.delay, 1e9) { return }
    size = min(size, path.size)
    resize(roundTrip: Double(path.roundTrip.nanoseconds))
    if round.wasExceeded { size = max(size, path.bandwidthDelayProduct) }
    round = Round(changedAt: now)
  }

  /// The latency of a slow disk varies by more than the target.
  private var allowed: Double { max(target, fixedDelay) }

  private mutating func probeIfDue(roundTrip: Double, now: NIODeadline) {
    let current: Int64 = (Int64(now.uptimeNanoseconds / 1_000_000) + wallClockOffsetMs) / Self.probeIntervalMs
    guard current != interval else { return }
    interval = current
    guard last.wasFull, sizeBeforeProbe == nil, last.delay > target / 4 else { return }
    sizeBeforeProbe = size
    scale(by: max(0.125, (roundTrip - target / 4) / (roundTrip + last.delay)))
    round = Round(changedAt: now)
  }

  private mutating func resize(roundTrip: Double) {
    let latency: Double = round.latencyTimesBytes / round.bytes
    let delay: Double = max(0, latency - roundTrip)
    if let before = sizeBeforeProbe {
      // The minimum leaves out what remains of the queue. A slow disk varies so much that only the mean describes it.
      let least: Double = max(0, round.shortest - roundTrip)
      let measured: Double = least > target / 2 ? delay : least
      // If the fixed delay has risen, the reductions since the last probe were needless.
      size = measured > max(fixedDelay + allowed / 4, last.delay / 3) ? max(before, largestSinceProbe) : before
      (fixedDelay, lastIncrease) = (measured, lastIncrease / 4)
      scale(by: (roundTrip + 1.5 * fixedDelay + target / 4) / (roundTrip + max(1, last.delay)))
      (sizeBeforeProbe, largestSinceProbe) = (nil, size)
      return
    }
    let previousDelay: Double = last.delay
    last = (delay, round.wasFull)
    largestSinceProbe = round.wasFull ? max(largestSinceProbe, size) : size
    let isIdle: Bool = !round.wasFull && round.mostHeld < minimum
    if isIdle || delay < fixedDelay { fixedDelay += (delay - fixedDelay) / (isIdle ? 2 : 8) }
    let queueing: Double = max(0, delay - fixedDelay)
    guard queueing > allowed else { return grow(headroom: max(allowed - queueing, allowed / 4), latency: latency) }
    // On a long path, the burst of an increase causes a queue that is gone after one round trip.
    let mayPass: Bool = round.wasFull && lastIncrease > 0 && queueing < roundTrip / 3
    lastIncrease = 0
    if mayPass { return }
    let factor: Double = (latency - queueing + allowed / 2) / latency
    if round.wasFull {
      // If reductions do not help, more of them would only stall the backlogs until the next probe.
      let floor: Int = delay > previousDelay * 0.75 ? min(size, largestSinceProbe / 4) : 0
      scale(by: factor)
      size = max(size, floor)
      return
    }
    size = max(Int(Double(round.mostHeld) * factor), min(size, Self.initial))
  }

  private mutating func scale(by factor: Double) { size = max(minimum, Int(Double(size) * min(1, factor))) }

  private mutating func grow(headroom: Double, latency: Double) {
    guard round.wasFull else {
      // An unused window shrinks, because a new backlog would send all of it in one burst.
      size = max(round.mostHeld + Self.initial, size - size / 8)
      lastIncrease = Double(Self.initial)
      return
    }
    // This much fits in the headroom even if the path is full already.
    let safe: Double = Double(size) * min(1, headroom / latency)
    // The last increase left in a burst. The less that spread the latencies, the faster the path is.
    let scaled: Double = lastIncrease * min(4, headroom / max(1, round.longest - round.shortest - fixedDelay))
    lastIncrease = max(safe, min(scaled, 2 * Double(size)))
    // The constant lets the windows of brokers that share a path converge.
    size += Int(lastIncrease) + minimum / 8
  }
}
