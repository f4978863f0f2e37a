import Catalog
import EventLoops
import Topics

/// Keeps one stream within the rate of a refill, which all topics of a namespace share on one link. Confined to the
/// topic's loop.
struct RefillThrottle {
  typealias Clock = NIOLockedValueBox<[NamespaceName: BytePacer]>

  private var resumesAt: NIODeadline = .distantPast
  private var reserved: Int?

  /// How many bytes may be read now; nil if none, and then `resume` is called later.
  mutating func reserve(for topic: Topic, on link: Link, resume: @escaping @Sendable () -> Void) -> Int? {
    guard let order = topic.refillOrder, order.bytesPerSecond > 0, order.region == link.remote else { return .max }
    if let reserved { return reserved }
    let now: NIODeadline = .now()
    guard now >= resumesAt else { return nil }
    let bytes: Int = Int(min(1 << 20, order.bytesPerSecond / 10 + 1))
    let busyUntil: NIODeadline? = link.refillClock.withLockedValue { clock in
      var pacer: BytePacer = clock[topic.name.namespace] ?? BytePacer(bytesPerSecond: 0, longestCharge: .seconds(60))
      if let end = pacer.busyUntil(now: now) { return end }
      pacer.bytesPerSecond = Int(order.bytesPerSecond)
      pacer.charge(bytes, now: now)
      clock[topic.name.namespace] = pacer
      return nil
    }
    guard let busyUntil else {
      reserved = bytes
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
    link.refillClock.withLockedValue { $0[topic.name.namespace]?.correct(by: bytes - reserved) }
  }
}
