import Catalog
import Subscriptions

/// Whether a topic with nothing to send has a use for its copy in another region. Used on the topic's loop.
package struct RemoteCopy {
  private let topic: Topic
  private let region: String

  package init(of topic: Topic, in region: String) { (self.topic, self.region) = (topic, region) }

  /// Whether the region has a stream open to this one, which shows that it has the topic.
  package var isSending: Bool { topic.producers.values.contains { $0.spec.sendingRegion == region } }

  /// - Parameter wasUnused: whether the region was allowed to delete its copy as inactive.
  package func isNeeded(wasUnused: Bool) -> Bool {
    if topic.usage.hasClients || topic.transactions.hasUndecided || hasRelayedMessages { return true }
    let home: NamespaceHome = topic.fence?.home ?? NamespaceHome()
    if home.transition != nil, home.isActive(topic.localCluster) { return true }
    // Without their subscriptions, consumers would skip messages after a failover.
    return (wasUnused || home.region == topic.localCluster || home.transition != nil)
      && topic.subscriptions.values.contains(where: \.isReplicated)
  }

  /// An origin without a link to the region learns of a gap only from the watermarks of the copy there.
  private var hasRelayedMessages: Bool {
    guard let topology = topic.policies.plan.relay else { return false }
    return topic.watermarks.contains { origin, last in
      last > OriginPosition.none && origin.region != region && !topology.isLinked(origin.region, region)
    }
  }
}
