/// What a caller of `topicStats` wants computed beyond the cheap figures; the query parameters of Pulsar's `stats` call.
public struct StatsOptions: Codable, Hashable, Sendable {
  /// Count the backlog exactly.
  public var getPreciseBacklog = false
  /// Fill `backlogSize` of subscriptions.
  public var subscriptionBacklogSize = false
  /// Fill `earliestMsgPublishTimeInBacklog` (reads an entry of each subscription).
  public var getEarliestTimeInBacklog = false
  /// Leave `publishers` empty.
  public var excludePublishers = false
  /// Leave `consumers` empty.
  public var excludeConsumers = false
  /// Whether to describe each undecided transaction. Optional, because earlier brokers do not send it.
  package var includesTransactionParts: Bool?
  /// Whether what the log has done in the last minute is told.
  public var includesActivity = false

  /// Nothing beyond the cheap figures.
  public init() {}

  /// All that metrics are made of.
  public static var metrics: StatsOptions {
    var options = StatsOptions()
    options.includesActivity = true
    return options
  }
}
