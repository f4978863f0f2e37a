import Catalog
import EventLoops
import Topics

/// Keeps one stream within the rate of a refill, which all topics of a namespace share on one link. Confined to the
/// topic's loop.
struct RefillThrottle {
  /// For each namespace, when the bytes sent so far are paid for.
  typealias Clock = NIOLockedValueBox<[NamespaceName: NIODeadline]>

  private var resumesAt: NIODeadline = .distantPast
  private var reserved: (bytes: Int, rate: Int64)?

  /// How many bytes may be read now; nil if none, and then `resume` is called later.
  mutating func reserve(for topic: Topic, on link: Link, resume: @escaping @Sendable () -> Void) -> Int? {
    guard let order = topic.refillOrder, order.bytesPerSecond > 0, order.region == link.remote else { return .max }
    if let reserved { return reserved.bytes }
    let now: NIODeadline = .now()
    guard now >= resumesAt else { return nil }
    let bytes: Int = Int(min(1 << 20, order.bytesPerSecond / 10 + 1))
    let busyUntil: NIODeadline? = link.refillClock.withLockedValue { clock in
      if let paid = clock[topic.name.namespace], paid > now { return paid }
      clock[topic.name.namespace] = now + Self.time(for: bytes, at: order.bytesPerSecond)
      return nil
    }
    guard let busyUntil else {
      reserved = (bytes, order.bytesPerSecond)
      return bytes
    }
    // Unused reservations are refunded, and the jitter keeps one topic from always going first.
    resumesAt = min(busyUntil, now + .milliseconds(Chance.number(in: 10...200)))
    topic.eventLoop.scheduleTask(deadline: resumesAt, resume)
    return nil
  }

  /// Corrects the reservation by what was sent.
  mutating func sent(_ bytes: Int, of topic: Topic, on link: Link) {
    guard let reserved = reserved.take() else { return }
    let correction: TimeAmount = Self.time(for: bytes - reserved.bytes, at: reserved.rate)
    link.refillClock.withLockedValue { $0[topic.name.namespace] = $0[topic.name.namespace].map { $0 + correction } }
  }

  /// At most a minute, so that raising a very low rate takes effect.
  private static func time(for bytes: Int, at rate: Int64) -> TimeAmount {
    .nanoseconds(Int64(min(60, Double(bytes) / Double(rate)) * 1e9))
  }
}
