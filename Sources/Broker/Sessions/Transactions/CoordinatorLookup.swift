import Catalog
import Ownership
import Transactions

/// Answers the lookups by which clients find the transaction coordinators. Their topic and its namespace need not exist,
/// and a standby answers for its own coordinators.
package struct CoordinatorLookup: Sendable {
  private let broker: Broker
  private let topic: TopicName

  /// Nil for any other topic, and while transactions are disabled.
  package init?(_ topic: TopicName, at broker: Broker) {
    guard topic.isCoordinatorAssignment, broker.transactions.isEnabled else { return nil }
    (self.broker, self.topic) = (broker, topic)
  }

  init?(_ name: String, at broker: Broker) {
    guard broker.transactions.isEnabled, let topic: TopicName = try? TopicName(name) else { return nil }
    self.init(topic, at: broker)
  }

  package var partitions: Int { topic.partition == nil ? TransactionLimits.coordinators : 0 }

  package func address(listener: String?) async throws -> BrokerAddress { try await owner().address(for: listener) }

  /// For an HTTP client outside the region, which has selected no listener.
  package func addressFromOutside() async throws -> BrokerAddress {
    let owner: BrokerListeners = try await owner()
    return broker.router.outsideAddress(of: owner)
  }

  private func owner() async throws -> BrokerListeners {
    let coordinator: Int = topic.partition.map { Int($0) } ?? 0
    guard coordinator < TransactionLimits.coordinators else {
      throw BrokerError(.topicNotFound, "There are only \(TransactionLimits.coordinators) transaction coordinators")
    }
    // Any broker passes requests on, so a coordinator without an owner need not delay its client.
    let owner: BrokerSession? = try? await broker.transactions.owner(ofCoordinator: coordinator)
    return owner?.listeners ?? broker.ports.listeners
  }
}
