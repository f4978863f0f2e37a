import EventLoops

/// A ``TokenBucket`` with reservations: the size of an entry on the wire is known only after it was written.
struct ByteBucket: Sendable {
  /// An idle bucket saves up the allowance of this many seconds.
  static let burstSeconds: Double = 0.2
  /// A rate that no network reaches.
  static let unlimited: Double = 1e15

  /// Bytes per second.
  var rate: Double { bucket.perSecond }
  private var tokens: Double { bucket.tokens }
  private var bucket: TokenBucket = Self.open(now: .distantPast)
  /// Bytes that streams were granted and have not written yet.
  var reserved: Int = 0

  var available: Double { tokens - Double(reserved) }
  var isOpen: Bool { available > 0 }
  /// Whether written bytes, rather than reservations, have used up most of the burst.
  var isDrained: Bool { tokens <= rate * Self.burstSeconds / 2 }

  /// Infinite if time alone does not open it.
  var secondsUntilOpen: Double {
    isOpen ? 0 : Double(reserved) < rate * Self.burstSeconds ? -available / rate : .infinity
  }

  /// Adds the allowance up to `now`, and continues at `newRate`.
  mutating func refill(at newRate: Double, now: NIODeadline) {
    guard newRate != Self.unlimited else { return bucket = Self.open(now: now) }
    bucket.change(perSecond: newRate, capacity: newRate * Self.burstSeconds, now: now)
  }

  mutating func charge(_ bytes: Int) { bucket.take(Double(bytes), now: .distantPast) }

  private static func open(now: NIODeadline) -> TokenBucket {
    TokenBucket(perSecond: unlimited, capacity: unlimited, now: now)
  }
}
