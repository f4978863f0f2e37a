import Catalog

/// How close a namespace is to its replication backlog limit for one destination, over all brokers of the source region.
public struct BacklogLimitStatus: Codable, Sendable, Equatable {
  /// The policy.
  public var limit: ReplicationBacklogLimit
  /// The bytes that count toward the limit.
  public var usedBytes: Int64
  /// The age of the oldest unreplicated message.
  public var ageSeconds: Double
  /// The time until a limit is reached at the recent rate of growth. Absent if the backlog is not growing.
  public var secondsLeft: Double?
  /// Whether producers are held, or messages were dropped and the backlog is still above half of the limit.
  public var isReached: Bool
  /// False if some topics or brokers could not be counted.
  public var isComplete: Bool

  package init(
    limit: ReplicationBacklogLimit, usedBytes: Int64, ageSeconds: Double, secondsLeft: Double? = nil, isReached: Bool,
    isComplete: Bool
  ) {
    (self.limit, self.usedBytes, self.ageSeconds) = (limit, usedBytes, ageSeconds)
    (self.secondsLeft, self.isReached, self.isComplete) = (secondsLeft, isReached, isComplete)
  }
}
