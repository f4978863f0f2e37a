/// The result of a link's canary: a message that the source publishes, and times until the destination has stored it.
public struct CanaryStatus: Codable, Sendable, Equatable {
  /// The time from publishing the last delivered message to receiving its receipt, in milliseconds.
  public var latencyMs: Double?
  /// The time since the last delivery.
  public var ageSeconds: Double?
  /// Whether the last message failed, or the current one is overdue.
  public var isFailing: Bool = false
  /// How long the canary has been failing.
  public var failingSeconds: Double?
  /// True if the canary is enabled but not sent on this link, for example during a pause.
  public var isSkipped: Bool?
  /// Why the canary is failing, is skipped or has no result.
  public var problem: String?

  package init(problem: String? = nil) { self.problem = problem }

  /// Whether a message was delivered or has failed.
  package var hasResult: Bool { isFailing || latencyMs != nil }
  package var isUnknown: Bool { !hasResult && isSkipped != true }

  /// The region's status, from those of its brokers. Only the sender has a result.
  package static func uniting(_ parts: [CanaryStatus]) -> CanaryStatus? {
    parts.first(where: \.isFailing) ?? parts.first(where: \.hasResult) ?? parts.first { !$0.isUnknown } ?? parts.first
  }
}
