/// A rate with a memory: what was not used for a moment can be used later, up to a limit, and what was used in excess is
/// paid for by waiting. So the average holds whatever the size of what is taken at once.
package struct TokenBucket: Hashable, Sendable {
  /// Tokens that come in a second.
  package private(set) var perSecond: Double
  /// Tokens that can be saved.
  package private(set) var capacity: Double
  package private(set) var tokens: Double
  private var updated: NIODeadline

  /// A full bucket. `perSecond` and `capacity` above 0.
  package init(perSecond: Double, capacity: Double, now: NIODeadline) {
    self.perSecond = max(.leastNormalMagnitude, perSecond)
    self.capacity = max(1, capacity)
    tokens = self.capacity
    updated = now
  }

  /// Whether more was taken than there is; until the debt is paid, nothing more should be.
  package var isOverdrawn: Bool { tokens <= 0 }

  /// The whole tokens that there are, `count` at most. There may be more than an `Int` holds.
  package func whole(atMost count: Int) -> Int { tokens < Double(count) ? Int(max(0, tokens)) : count }

  package mutating func refill(now: NIODeadline) {
    guard now > updated else { return }
    tokens = min(capacity, tokens + perSecond * Double((now - updated).nanoseconds) / 1e9)
    updated = now
  }

  /// Continues at another rate, which may be 0.
  package mutating func change(perSecond: Double, capacity: Double, now: NIODeadline) {
    refill(now: now)
    (self.perSecond, self.capacity, tokens) = (perSecond, capacity, min(tokens, capacity))
  }

  /// Takes over what another bucket had saved or owed.
  package mutating func inherit(_ other: TokenBucket?) {
    guard let other else { return }
    tokens = min(capacity, other.tokens)
    updated = other.updated
  }

  /// Takes tokens, more than there are if need be.
  package mutating func take(_ count: Double, now: NIODeadline) {
    // First: a bucket that was full has not saved more meanwhile.
    refill(now: now)
    tokens -= count
  }

  /// How long until something can be taken again; zero if it can be now. At most an hour: whoever waits asks again.
  package var wait: TimeAmount {
    guard isOverdrawn else { return .zero }
    // A whole token more than the debt, so that who wakes up then does not find nothing.
    let seconds = min(3600, (min(1, capacity) - tokens) / perSecond)
    return .nanoseconds(max(1_000_000, Int64(seconds * 1e9)))
  }
}
