/// Whether the last consumer of a subscription, in any region, read compacted. Every copy keeps it, because the region in which
/// that consumer ran can be lost.
struct ConsumerKind: Hashable, Sendable {
  private(set) var isTable: Bool = false
  /// When it last changed; 0 if it never has.
  private(set) var sinceMs: Int64 = 0

  /// Takes the kind of the attached consumers. Returns whether it has changed.
  mutating func follow(_ subscription: Subscription) -> Bool {
    guard !subscription.consumers.isEmpty, subscription.consumers.allSatisfy(\.options.wantsCompacted) != isTable
    else { return false }
    (isTable, sinceMs) = (!isTable, max(subscription.wallClockMs(), sinceMs + 1))
    return true
  }

  /// Returns whether it has changed.
  mutating func merge(_ other: ConsumerKind) -> Bool {
    guard other.sinceMs > sinceMs else { return false }
    self = other
    return true
  }
}
