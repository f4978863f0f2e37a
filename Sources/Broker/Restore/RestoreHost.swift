import Catalog
import Failover
import MetadataStore
import Schemas
import Topics

/// The parts of a broker that a restore from a backup uses, past the guards that keep everyone else out.
package struct RestoreHost: Sendable {
  private let broker: Broker

  package init(_ broker: Broker) { self.broker = broker }

  package var metadata: any MetadataStore { broker.context.metadata }
  package var schemas: SchemaRegistry { broker.context.schemas }

  package func topic(_ name: TopicName) async throws -> Topic { try await broker.topics.existingTopic(name) }

  package func removeTopic(_ name: TopicName) async throws { try await broker.deleter.removeTopic(name) }

  /// Whether another region has the topic or partition. Throws if it does not answer.
  package func exists(_ name: TopicName, in region: String) async throws -> Bool {
    let local: OwedEntries.Origin = .init(
      region: broker.policies.localCluster, incarnation: broker.configuration.incarnation)
    let answer: OwedEntries = try await broker.turns.entries(of: name, in: region, for: local)
    guard answer.incarnation != 0 else {
      throw BrokerError(.unsupported, "it runs Apache Pulsar or an earlier release")
    }
    return answer.retainsFor != nil || !answer.holdings.isEmpty
  }

  /// Returns when every broker applies the namespace's stored policies.
  package func applyPolicies(of namespace: NamespaceName) async throws {
    let state: RefillState = try await broker.refill.refillState(of: namespace, to: broker.policies.localCluster)
    if let reason: String = state.pending.first { throw BrokerError.notReady(reason) }
  }
}
