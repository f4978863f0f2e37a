import EventLoops

/// Finds the bytes in flight that fill a path while its queue stays below a target delay.
///
/// It works in rounds: it changes the size, then measures the latency of the entries that were sent afterwards. It uses no
/// rate, so it does not matter how well the entries compress.
///
/// Latency also comes from slow disks and from other traffic, where sending less would only cost throughput. Every few seconds,
/// a probe empties the queue to measure that part. Probes follow the wall clock, so that the brokers that share a path probe
/// together and do not mistake each other's queues for a slow disk. An early probe comes before the size falls below its initial
/// value. It does see their queues, so it can only keep the size at that value until the next regular probe.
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

  private struct Probe: Sendable {
    let sizeBefore: Int
    let isEarly: Bool
    var isRepeated: Bool = false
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
  private var probe: Probe?
  /// When the last regular probe began.
  private var probedAt: NIODeadline = .distantPast
  /// Whether an early probe has shown that sending less does not remove the delay.
  private var keepsInitial: Bool = false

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
    if probe != nil, Double((sentAt - round.changedAt).nanoseconds) < 2 * min(last.delay, 1e9) { return }
    size = min(size, path.size)
    if let probe = probe.take() {
      finish(probe, roundTrip: Double(path.roundTrip.nanoseconds))
    } else {
      resize(path: path, now: now)
    }
    if round.wasExceeded { size = max(size, path.bandwidthDelayProduct) }
    round = Round(changedAt: now)
  }

  /// The latency of a slow disk varies by more than the target.
  private var allowed: Double { max(target, fixedDelay) }

  private mutating func probeIfDue(roundTrip: Double, now: NIODeadline) {
    let current: Int64 = (Int64(now.uptimeNanoseconds / 1_000_000) + wallClockOffsetMs) / Self.probeIntervalMs
    guard current != interval else { return }
    (interval, keepsInitial) = (current, false)
    guard last.wasFull, probe?.isEarly != false, last.delay > target / 4 else { return }
    if let early = probe { size = early.sizeBefore }
    probedAt = now
    startProbe(isEarly: false, roundTrip: roundTrip)
    round = Round(changedAt: now)
  }

  private mutating func startProbe(isEarly: Bool, roundTrip: Double) {
    probe = Probe(sizeBefore: size, isEarly: isEarly)
    scale(by: max(0.125, (roundTrip - target / 4) / (roundTrip + last.delay)))
  }

  private mutating func finish(_ probe: Probe, roundTrip: Double) {
    let mean: Double = max(0, round.latencyTimesBytes / round.bytes - roundTrip)
    let least: Double = max(0, round.shortest - roundTrip)
    // The minimum leaves out what remains of the queue. A slow disk or a busy CPU varies so much that only the mean describes it.
    let varies: Bool = least <= target / 2 && mean > max(target / 2, roundTrip / 3)
    // The remains of a queue look the same, unless the delay has risen. They are gone in a second round.
    if varies, mean <= last.delay, !probe.isRepeated {
      self.probe = Probe(sizeBefore: probe.sizeBefore, isEarly: probe.isEarly, isRepeated: true)
      return
    }
    let measured: Double = least > target / 2 || varies ? mean : least
    size = probe.sizeBefore
    if probe.isEarly {
      keepsInitial = measured > max(target, last.delay) / 2
      if keepsInitial { return size = Self.initial }
      return scale(by: (roundTrip + fixedDelay + allowed / 2) / (roundTrip + last.delay))
    }
    // If the fixed delay has risen, the reductions since the last probe were needless.
    if measured > max(fixedDelay + allowed / 4, last.delay / 3) { size = max(size, largestSinceProbe) }
    (fixedDelay, lastIncrease) = (measured, lastIncrease / 4)
    scale(by: (roundTrip + 1.5 * fixedDelay + target / 4) / (roundTrip + max(1, last.delay)))
    largestSinceProbe = size
  }

  private mutating func resize(path: PathCapacity, now: NIODeadline) {
    let roundTrip: Double = Double(path.roundTrip.nanoseconds)
    let latency: Double = round.latencyTimesBytes / round.bytes
    let delay: Double = max(0, latency - roundTrip)
    let previousDelay: Double = last.delay
    last = (delay, round.wasFull)
    largestSinceProbe = round.wasFull ? max(largestSinceProbe, size) : size
    let isIdle: Bool = !round.wasFull && round.mostHeld < minimum
    if isIdle || delay < fixedDelay { fixedDelay += (delay - fixedDelay) / (isIdle ? 2 : 8) }
    let queueing: Double = max(0, delay - fixedDelay)
    guard queueing > allowed else {
      return grow(headroom: max(allowed - queueing, allowed / 4), latency: latency, path: path)
    }
    // On a long path, the burst of an increase causes a queue that is gone after one round trip.
    let mayPass: Bool = round.wasFull && lastIncrease > 0 && queueing < roundTrip / 3
    lastIncrease = 0
    if mayPass { return }
    let factor: Double = (latency - queueing + allowed / 2) / latency
    if round.wasFull {
      // If reductions do not help, more of them would only stall the backlogs until the next probe.
      let floor: Int = delay > previousDelay * 0.75 ? min(size, largestSinceProbe / 4) : 0
      let reduced: Int = max(minimum, floor, Int(Double(size) * factor))
      guard size >= Self.initial, reduced < Self.initial else { return size = reduced }
      if keepsInitial { return size = Self.initial }
      // Regular probes explain all but a sudden large delay. A backlog that exceeded the window explains any.
      let isExplained: Bool = queueing < 1.5 * allowed && now < probedAt + .milliseconds(Self.probeIntervalMs + 1000)
      if isExplained || round.wasExceeded { size = reduced } else { startProbe(isEarly: true, roundTrip: roundTrip) }
      return
    }
    size = max(Int(Double(round.mostHeld) * factor), min(size, Self.initial))
  }

  private mutating func scale(by factor: Double) { size = max(minimum, Int(Double(size) * min(1, factor))) }

  private mutating func grow(headroom: Double, latency: Double, path: PathCapacity) {
    guard round.wasFull else {
      // An unused window shrinks, because a new backlog would send all of it in one burst. It keeps what the path is known to
      // carry within the target.
      let burst: Int = max(Self.initial, path.rememberedBytes(in: .nanoseconds(Int64(target))))
      size = max(round.mostHeld + burst, size - size / 8)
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
