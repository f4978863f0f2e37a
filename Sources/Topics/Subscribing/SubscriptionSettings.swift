import Bytes
import Subscriptions
import TopicLog

/// What a durable subscription passes on to a new partition of its topic.
package struct SubscriptionSettings: Codable, Hashable, Sendable {
  package let name: String
  /// The subscription's own flag; nil if it follows the namespace policy.
  package let isReplicated: Bool?
  package let properties: NameMap<String>

  package init(name: String, isReplicated: Bool? = nil, properties: NameMap<String> = [:]) {
    (self.name, self.isReplicated, self.properties) = (name, isReplicated, properties)
  }

  /// On the topic's loop.
  package init(_ subscription: Subscription) {
    let flag: Bool? = subscription.isReplicationTurnedOff ? false : subscription.isFlaggedReplicated ? true : nil
    self.init(name: subscription.name, isReplicated: flag, properties: subscription.properties)
  }

  /// Creates the subscription at the earliest message.
  /// - Parameter completes: whether one that exists gets the settings that it lacks. A consumer may have been faster.
  package func apply(to topic: Topic, completes: Bool) async throws {
    let subscription: Subscription = try await topic.subscriptions.open(
      name, initial: .earliest, properties: properties, isReplicated: isReplicated == true,
      isExempt: isReplicated == false)
    guard completes, subscription.isDurable else { return }
    let present: SubscriptionSettings = await topic.perform { _ in SubscriptionSettings(subscription) }
    if present.isReplicated == nil, let isReplicated {
      try await topic.subscriptionSync.setReplicated(isReplicated, subscription: name)
    }
    if present.properties.isEmpty, !properties.isEmpty { try await subscription.setProperties(properties) }
  }
}
