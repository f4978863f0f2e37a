/// The answer to deleting a topic with `allRegions=true`.
public struct TopicDeletionReport: Codable, Hashable, Sendable {
  /// What has happened to the topic in one region.
  public enum State: String, Codable, Hashable, Sendable {
    /// The topic was deleted, or did not exist.
    case deleted
    /// The region has not answered. The deletion is stored and is delivered when it does.
    case pending
    /// The region's topic was created after the deletion, and is kept.
    case recreated
    /// The topic is not replicated with the region, and is kept there.
    case notReplicated
    /// The region runs Apache Pulsar or Meridian 0.1, and keeps the topic.
    case unsupported
    /// The namespace is protected in the region, which could not be asked beforehand. It keeps the topic.
    case protected
  }

  /// One region's part.
  public struct Region: Codable, Hashable, Sendable {
    /// The name of the region.
    public var region: String
    /// What has happened there.
    public var state: State
    /// Why a pending region has not answered.
    public var reason: String?

    /// A part of its values.
    public init(region: String, state: State, reason: String? = nil) {
      (self.region, self.state, self.reason) = (region, state, reason)
    }
  }

  /// The full name of the topic.
  public var topic: String
  /// The region that answers comes first.
  public var regions: [Region]

  /// A report of its parts.
  public init(topic: String, regions: [Region]) { (self.topic, self.regions) = (topic, regions) }
}
