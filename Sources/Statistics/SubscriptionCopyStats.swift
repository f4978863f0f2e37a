/// The state of a replicated subscription's copy in one other region, as the sending region knows it.
public struct SubscriptionCopyStats: Codable, Hashable, Sendable {
  /// The name of the subscription.
  public var subscription: String
  /// The region that holds the copy.
  public var region: String
  /// The age of the oldest change that the region has not confirmed; 0 if the copy is current. Nil means unknown: the region
  /// has not confirmed the subscription since the topic was loaded.
  public var staleSeconds: Double?
  /// The unacknowledged entries of the copy when the region last answered.
  public var backlogEntries: Int64?
  /// Whether a consumer that moved now would miss messages, because the copy starts after entries that are unacknowledged here.
  public var wouldSkip: Bool
  /// Why the copy does not follow or would skip messages; nil if nothing is wrong.
  public var problem: String?

  /// Creates the statistics.
  public init(
    subscription: String, region: String, staleSeconds: Double? = nil, backlogEntries: Int64? = nil,
    wouldSkip: Bool = false, problem: String? = nil
  ) {
    self.subscription = subscription
    self.region = region
    self.staleSeconds = staleSeconds
    self.backlogEntries = backlogEntries
    self.wouldSkip = wouldSkip
    self.problem = problem
  }
}
