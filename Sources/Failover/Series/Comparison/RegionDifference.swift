import Catalog

/// Why the regions of a namespace cannot be said to have the same messages and subscriptions.
package struct RegionDifference: Error, Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, Codable, Sendable {
    /// Not known yet. A later check may succeed.
    case unchecked
    case messages, localMessages, unreplicatedTopic, unreplicatedSubscription
    /// The region has recorded a difference itself.
    case marked
    /// The target of a forced failover lacked them.
    case lateMessages, lateSubscription
  }

  package var kind: Kind
  package var region: String
  package var topic: String?
  /// A clause that names the region and the topic.
  package var text: String

  package var description: String { text }

  /// - Parameter predicate: follows "region NAME".
  package init(_ kind: Kind, in region: String, topic: TopicName? = nil, _ predicate: String) {
    (self.kind, self.region, self.topic) = (kind, region, topic?.description)
    text = "region \(region) \(predicate)" + (topic.map { " (topic \($0))" } ?? "")
  }

  /// Any other error means that the region was not checked.
  init(_ error: any Error, in region: String) {
    self = error as? RegionDifference ?? RegionDifference(.unchecked, in: region, "could not be checked: \(error)")
  }
}

/// What a ``SeriesComparison`` has found.
package struct SeriesFindings: Codable, Hashable, Sendable {
  /// Nil if a series may start. Otherwise the other values are incomplete.
  package var difference: RegionDifference?
  /// Whether anyone but the target's current incarnation has ever published, or the history cannot be indexed.
  package var needsLocalHistory: Bool
  /// The highest epoch in the message IDs of any subscription.
  package var highestLevel: Int
  var topics: Int = 0

  package init(difference: RegionDifference? = nil, needsLocalHistory: Bool = false, highestLevel: Int = 0) {
    (self.difference, self.needsLocalHistory, self.highestLevel) = (difference, needsLocalHistory, highestLevel)
  }

  /// Takes everything that does not depend on the progress of replication.
  mutating func add(_ copies: TopicCopies, target: String) throws(RegionDifference) {
    try copies.requireReplicatedSubscriptions()
    if !copies.origins.allSatisfy({ $0 == copies[target]?.origin }) { needsLocalHistory = true }
    highestLevel = copies.all.map(\.level).reduce(highestLevel, max)
  }
}
