import Catalog
import EventLoops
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

  /// A client may have created a topic before its broker knew of the reservation.
  package func confirm(_ order: RestoreOrder, in namespace: NamespaceName) async throws {
    try await applyPolicies(of: namespace)
    var conflict: BrokerError?
    do {
      for topic in order.topics ?? [] { try await requireAbsent(topic) }
    } catch let error as BrokerError where error.kind == .conflict {
      conflict = error
    }
    try await broker.policies.updateNamespace(namespace) {
      guard $0.restore == order else { return }
      if conflict == nil { $0.restore?.stage = .importing } else { $0.restore = nil }
    }
    if let conflict { throw conflict }
  }

  package func requireAbsent(_ topic: TopicName) async throws {
    let isPartitioned: Bool = try await broker.policies.storedPartitions(of: topic) != nil
    if try await broker.catalog.exists(topic) || isPartitioned {
      throw conflict(with: topic, in: broker.policies.localCluster)
    }
    guard try await schemas.stored(topic).numbered.isEmpty else {
      throw BrokerError(
        .conflict, "Topic \(topic) already has a schema: delete it with --force, or restore into another namespace")
    }
  }

  package func conflict(with topic: TopicName, in region: String) -> BrokerError {
    let unfinished: String =
      ". If a restore is unfinished there, first run `meridian backup abandon-restore \(topic.namespace) --context \(region)`"
    return BrokerError(
      .conflict,
      "Topic \(topic) already exists in region \(region), and a restore never overwrites a topic: "
        + "to keep both, add --into \(topic.namespace)-restored (see docs/guides/back-up-messages.md#recover-a-topic-that-is-in-use)"
        + (region == broker.policies.localCluster ? "" : unfinished))
  }

  package func storedLogs(of order: RestoreOrder, in namespace: NamespaceName) async throws -> [TopicName] {
    var (names, after): ([TopicName], TopicName?) = ([], nil)
    repeat {
      let page: [TopicName] = try await broker.catalog.listTopics(in: namespace, after: after, limit: 10_000)
      names += page.filter(order.covers)
      after = page.last
    } while after != nil
    return names
  }

  /// Deletes what an abandoned restore has created. Returns false if another request has finished that first.
  package func removeTopics(of order: RestoreOrder, in namespace: NamespaceName) async throws -> Bool {
    let store: PolicyStore = broker.policies
    @Sendable func isCurrent() async throws -> Bool {
      do { return try await store.policies(for: namespace).restore == order } catch let error as PolicyError
        where error.kind == .notFound
      { return false }
    }
    func remove(_ names: [TopicName]) async throws {
      _ = try await names.concurrentMap(atOnce: 16) {
        // Afterwards, the name is free again.
        if try await broker.catalog.exists($0), try await isCurrent() { try await broker.deleter.removeTopic($0) }
      }
    }
    try await applyPolicies(of: namespace)
    let topics: [TopicName] = order.topics ?? store.partitionedTopics(in: namespace, domain: .persistent)
    try await remove(storedLogs(of: order, in: namespace))
    for topic in topics {
      guard try await isCurrent() else { return false }
      let partitions: Int = try await store.storedPartitions(of: topic) ?? 0
      try await store.removePartitionedTopic(topic)
      // Until now, any request could create a partition again.
      try await remove((0..<partitions).map(topic.partition))
      try await schemas.remove(topic)
      // Policy sync would remove the retention of a restore that another region has started again.
      if order.importer == nil { try await store.deleteTopicPolicies(topic, keepingGlobal: true) }
    }
    return true
  }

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
