import EventLoops

/// Estimates how many bytes a link should have in flight: what the remote region acknowledges within one ``horizon``.
///
/// That fills the path and keeps its queue shorter than the horizon. The estimate only doubles with each round trip, so a flight
/// that starts on an idle link is also timed separately, which reveals a fast path after one round trip. Before that
/// round trip, the size comes from the ``PathMemory``.
struct PathCapacity: Sendable {
  /// The bounds of ``minimum``.
  private static let minimums: ClosedRange<Int> = (16 << 10)...(256 << 10)
  /// The queueing delay that is accepted. It also covers the time that the remote needs to store an entry.
  private static let queueingDelay: TimeAmount = .milliseconds(750)

  private let maximum: Int
  private(set) var roundTrip: TimeAmount = .zero
  /// How long an entry takes without a queue, storage included.
  private var latency: TimeAmount = .zero
  /// The bytes whose transmission is still part of `latency`.
  private var latencyBytes: Int = 0
  private var periodStart: NIODeadline = .distantPast
  private var acknowledgedInPeriod: Int = 0
  /// The estimates of the current period and the two before it.
  private var estimates: (Int, Int, Int) = (0, 0, 0)
  /// How many more periods the path counts as slow.
  private var slowPeriods: Int = 0
  /// The entries that were sent since `start`, and how many bytes of them are acknowledged.
  private var flight: (start: NIODeadline, bytes: Int, beganIdle: Bool) = (.distantPast, 0, false)
  private var memory: PathMemory = PathMemory()

  init(maximum: Int) { self.maximum = maximum }

  /// The time that an entry spends in flight on a saturated link.
  var horizon: TimeAmount {
    .nanoseconds(max(2 * roundTrip.nanoseconds + Self.queueingDelay.nanoseconds, latency.nanoseconds * 3 / 2))
  }

  /// The bytes that may be in flight.
  var size: Int {
    let floor: Int = slowPeriods > 0 ? minimum : max(safeBurst, memory.bytes(in: roundTrip + roundTrip))
    return min(max(estimate, floor), maximum)
  }

  /// The bytes that may be sent at once without a recent measurement: a guess, unless the path is known to carry less.
  var safeBurst: Int {
    // An additional round trip costs more on a long path, so that starts with more.
    let guess: Int = min(max(Int(roundTrip.nanoseconds / 64), 1 << 20), 2 << 20)
    return memory.hasSaturated ? min(guess, max(memory.bytes(in: horizon), Self.minimums.lowerBound)) : guess
  }

  /// The size while receipts are late.
  var minimum: Int { min(safeBurst, Self.minimums.upperBound) }

  private var estimate: Int { max(estimates.0, estimates.1, estimates.2) }

  /// A link with fewer bytes in flight has no queue worth counting.
  private var idleBytes: Int { minimum / 4 }

  /// The bytes that the path has recently proven to carry in one round trip.
  var bandwidthDelayProduct: Int {
    Int(Double(max(estimates.0, estimates.1)) * Double(roundTrip.nanoseconds) / Double(horizon.nanoseconds))
  }

  /// The bytes that the path has carried in `time`, however long ago.
  func rememberedBytes(in time: TimeAmount) -> Int { memory.bytes(in: time) }

  /// Takes the round trip of the heartbeats. While they queue behind entries, a longer one says nothing about the path.
  mutating func observe(roundTrip measured: TimeAmount, inFlight: Int) {
    guard measured > .zero, inFlight < idleBytes || roundTrip == .zero || measured < roundTrip else { return }
    roundTrip = measured
  }

  /// Entries are sent while `inFlight` bytes are unacknowledged.
  mutating func sending(inFlight: Int, now: NIODeadline) {
    let isIdle = inFlight < idleBytes
    if isIdle { memory.noteDrained() }
    if isIdle || now > flight.start + horizon { flight = (now, 0, isIdle) }
  }

  /// - Parameter sentAt: when the oldest of the acknowledged entries was sent.
  mutating func acknowledged(_ bytes: Int, sentAt: NIODeadline, now: NIODeadline) {
    advance(to: now)
    let elapsed = now - sentAt
    latency = min(latency, elapsed)
    let isLate: Bool = elapsed.nanoseconds > horizon.nanoseconds / 2
    if isLate { slowPeriods = 3 }
    acknowledgedInPeriod += bytes
    estimates.0 = max(estimates.0, acknowledgedInPeriod)
    let carried: Int = sentAt >= flight.start ? timeFlight(bytes, elapsed: elapsed, now: now) : 0
    estimates.0 = max(estimates.0, carried)
    if isLate {
      memory.noteLate(bytes, after: elapsed, horizon: horizon, now: now)
    } else {
      // On a slow path, a period with one large receipt overstates the rate.
      memory.noteTimely(carrying: memory.hasSaturated ? carried : estimate, per: horizon)
    }
    discountTransmission()
  }

  /// On a slow path, most of the measured latency is transmission. Taking that for a slow disk would lengthen the queue.
  private mutating func discountTransmission() {
    guard latencyBytes > 0, let transmission = memory.time(for: latencyBytes) else { return }
    let before: TimeAmount = horizon
    (latency, latencyBytes) = (max(.zero, latency - transmission), 0)
    guard horizon < before else { return }
    let scaled: Int = Int(Double(estimate) * Double(horizon.nanoseconds) / Double(before.nanoseconds))
    (estimates, acknowledgedInPeriod) = ((0, scaled, scaled), 0)
  }

  /// Returns the bytes per horizon that the flight has proven.
  private mutating func timeFlight(_ bytes: Int, elapsed: TimeAmount, now: NIODeadline) -> Int {
    if flight.beganIdle, flight.bytes == 0, bytes <= minimum {
      (latency, latencyBytes) = (min(elapsed, .seconds(2)), bytes)
    }
    flight.bytes += bytes
    // All of these bytes crossed the bottleneck in this time, so the rate is a lower bound even if receipts arrive in bursts.
    let transfer = max((now - flight.start).nanoseconds - roundTrip.nanoseconds, horizon.nanoseconds / 32)
    let carried = Double(flight.bytes) * Double(horizon.nanoseconds) / Double(transfer)
    return Int(min(carried, Double(maximum)))
  }

  /// Forgets old measurements: the path may have changed.
  mutating func advance(to now: NIODeadline) {
    guard now >= periodStart + horizon else { return }
    for _ in 0..<min((now - periodStart).nanoseconds / horizon.nanoseconds, 3) {
      estimates = (0, estimates.0, estimates.1)
      slowPeriods = max(0, slowPeriods - 1)
    }
    (periodStart, acknowledgedInPeriod) = (now, 0)
  }
}
