import Bytes
import Catalog
import EventLoops

/// A dispatch rate in force, of a topic or of a subscription. Confined to the topic's loop.
package final class DispatchLimiter {
  @Rare private var rate: DispatchRate?
  private var published = (messages: 0.0, bytes: 0.0)
  @Rare package private(set) var limit: RateLimit?
  /// Whether there is a limit, without a copy of it.
  fileprivate private(set) var isActive = false
  /// Looked at for every entry.
  package private(set) var isOverdrawn = false

  /// Made when a subscription first waits for a topic's rate.
  private var turns: DispatchTurns?

  package init(_ rate: DispatchRate? = nil) { apply(rate) }

  /// Puts a rate into force; nil for none.
  /// - Returns: whether it is another one than before.
  @discardableResult
  package func apply(_ rate: DispatchRate?) -> Bool {
    let rate = rate?.isLimit == true ? rate : nil
    guard rate != self.rate else { return false }
    self.rate = rate
    make()
    turns?.schedule()
    return true
  }

  /// The same for a limiter that is only made when there is something to limit.
  package static func apply(_ rate: DispatchRate?, to limiter: inout DispatchLimiter?) -> Bool {
    if limiter == nil, rate?.isLimit == true { limiter = DispatchLimiter() }
    return limiter?.apply(rate) ?? false
  }

  /// Says what is published to the topic in a second: some limits are relative to it.
  package func published(messages: Double, bytes: Double) {
    guard rate?.relativeToPublishRate == true, published != (messages, bytes) else { return }
    published = (messages, bytes)
    let debt = limit
    make()
    // A new limit does not forgive what was taken.
    limit?.inherit(debt)
    isOverdrawn = limit?.isOverdrawn == true
    turns?.schedule()
  }

  private func make() {
    limit = rate.map { RateLimit($0, publishedPerSecond: published, now: .now()) }
    isActive = limit != nil
    isOverdrawn = false
  }

  package func take(messages: Int, bytes: Int, now: NIODeadline) {
    limit?.take(messages: messages, bytes: bytes, now: now)
    isOverdrawn = limit?.isOverdrawn == true
  }

  package func wait(now: NIODeadline) -> TimeAmount {
    let wait = limit?.wait(now: now) ?? .zero
    isOverdrawn = wait > .zero
    return wait
  }

  /// Like ``wait(now:)``, but it stays overdrawn for those whose turn it is not.
  func delay(now: NIODeadline) -> TimeAmount {
    var copy: RateLimit? = limit
    return copy?.wait(now: now) ?? .zero
  }

  fileprivate var hasWaiters: Bool { turns?.isEmpty == false }

  func enqueue(_ subscription: Subscription) {
    if turns == nil { turns = DispatchTurns(of: self, on: subscription.eventLoop) }
    turns?.add(subscription)
  }
}

/// What limits one subscription's deliveries: the topic's rate, shared with the others, and its own.
package struct DispatchLimits {
  /// How often deliveries were held back, as the statistics tell it.
  package struct Counters: Hashable, Sendable {
    var messagesByTopic: Int64 = 0
    var bytesByTopic: Int64 = 0
    var messagesBySubscription: Int64 = 0
    var bytesBySubscription: Int64 = 0
  }

  package var topic: DispatchLimiter?
  /// Made when the subscription gets a rate.
  package private(set) var own: DispatchLimiter?
  @Rare private var waits: Counters?

  package private(set) var counters: Counters {
    get { waits ?? Counters() }
    set { waits = newValue }
  }

  /// Whether something is limited at all.
  package var isActive: Bool { own?.isActive == true || topic?.isActive == true }
  package var isOverdrawn: Bool { own?.isOverdrawn == true || topic?.isOverdrawn == true }

  /// Puts the subscription's own rate into force; nil for none.
  /// - Returns: whether it is another one than before.
  @discardableResult
  package mutating func apply(own rate: DispatchRate?) -> Bool { DispatchLimiter.apply(rate, to: &own) }

  package func take(messages: Int, bytes: Int) {
    let now = NIODeadline.now()
    own?.take(messages: messages, bytes: bytes, now: now)
    topic?.take(messages: messages, bytes: bytes, now: now)
  }

  /// How long its own rate allows no delivery; zero if it allows one. A wait is counted.
  mutating func ownWait(now: NIODeadline) -> TimeAmount {
    let wait: TimeAmount = own?.wait(now: now) ?? .zero
    if own?.limit?.messages?.isOverdrawn == true { counters.messagesBySubscription += 1 }
    if own?.limit?.bytes?.isOverdrawn == true { counters.bytesBySubscription += 1 }
    return wait
  }

  /// Whether the topic's rate is used up, or others wait for it. A wait is counted.
  mutating func mustWaitForTopic(now: NIODeadline) -> Bool {
    guard let topic, topic.hasWaiters || topic.wait(now: now) > .zero else { return false }
    if topic.limit?.messages?.isOverdrawn == true { counters.messagesByTopic += 1 }
    if topic.limit?.bytes?.isOverdrawn == true { counters.bytesByTopic += 1 }
    return true
  }
}
