import Catalog
import EventLoops

/// A limit on messages and bytes together: either may hold things up.
package struct RateLimit: Hashable, Sendable {
  package private(set) var messages: TokenBucket?
  package private(set) var bytes: TokenBucket?

  /// Limits for each `period` seconds; a negative or zero limit is none.
  package init(messages: Double, bytes: Double, period: Double = 1, now: NIODeadline) {
    let period = max(1, period)
    if messages > 0 { self.messages = TokenBucket(perSecond: messages / period, capacity: messages, now: now) }
    if bytes > 0 { self.bytes = TokenBucket(perSecond: bytes / period, capacity: bytes, now: now) }
  }

  /// Whether nothing is limited.
  package var isUnlimited: Bool { messages == nil && bytes == nil }
  package var isOverdrawn: Bool { messages?.isOverdrawn == true || bytes?.isOverdrawn == true }

  /// Takes over what another limit had saved or owed.
  mutating func inherit(_ other: RateLimit?) {
    messages?.inherit(other?.messages)
    bytes?.inherit(other?.bytes)
  }

  package mutating func take(messages count: Int, bytes size: Int, now: NIODeadline) {
    messages?.take(Double(count), now: now)
    bytes?.take(Double(size), now: now)
  }

  /// How long nothing more should be taken; zero if something can be now.
  package mutating func wait(now: NIODeadline) -> TimeAmount {
    messages?.refill(now: now)
    bytes?.refill(now: now)
    return max(messages?.wait ?? .zero, bytes?.wait ?? .zero)
  }
}

extension RateLimit {
  package init(_ rate: PublishRate, now: NIODeadline) {
    self.init(
      messages: Double(rate.publishThrottlingRateInMsg), bytes: Double(rate.publishThrottlingRateInByte), now: now)
  }

  /// - Parameter published: what comes in a second, for a limit that is relative to it.
  package init(_ rate: DispatchRate, publishedPerSecond published: (messages: Double, bytes: Double), now: NIODeadline)
  {
    let period = Double(max(1, rate.ratePeriodInSecond))
    func total(_ limit: Double, _ published: Double) -> Double {
      limit > 0 && rate.relativeToPublishRate ? limit + published * period : limit
    }
    self.init(
      messages: total(Double(rate.dispatchThrottlingRateInMsg), published.messages),
      bytes: total(Double(rate.dispatchThrottlingRateInByte), published.bytes), period: period, now: now)
  }
}

extension PublishRate {
  /// Whether it limits anything.
  package var isLimit: Bool { publishThrottlingRateInMsg > 0 || publishThrottlingRateInByte > 0 }
}

extension DispatchRate {
  /// Whether it limits anything.
  package var isLimit: Bool { dispatchThrottlingRateInMsg > 0 || dispatchThrottlingRateInByte > 0 }
}
