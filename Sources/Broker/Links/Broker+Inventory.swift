import Catalog
import EventLoops
import Topics

/// Gives the health report of a mesh access to this broker's topics.
extension Broker {
  /// The persistent topics that are loaded, with their inventories. Each event loop is visited once.
  package func loadedInventory() async -> [(topic: Topic, inventory: TopicInventory)] {
    let topics = directory.all.compactMap { loaded -> Topic? in
      if case .persistent(let topic) = loaded { topic } else { nil }
    }
    var all: [(topic: Topic, inventory: TopicInventory)] = []
    for group in Dictionary(grouping: topics, by: { $0.eventLoop.id }).values {
      all += await group[0].eventLoop.perform { group.map { (topic: $0, inventory: $0.inventory) } }
    }
    return all
  }

  /// Whether the namespace, or else the broker's default, retains acknowledged messages.
  package func hasRetention(_ namespace: NamespaceName) -> Bool {
    let own = policies.cachedPolicies(for: namespace)?.retentionPolicies
    return (own ?? configuration.defaults.retentionPolicies).retentionTimeInMinutes != 0
  }
}
