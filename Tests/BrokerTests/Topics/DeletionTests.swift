@testable import Catalog
import MetadataStore
import PulsarWire
import Statistics
import TestSupport
import Testing

@testable import Broker

/// Partitioned topics, namespaces and tenants are whole or gone, whatever fails and whoever is connected.
@Suite(.oneCore, .virtualTime) struct DeletionTests {
  private func kind(_ body: () async throws -> Void) async -> BrokerError.Kind? {
    do {
      try await body()
      return nil
    } catch {
      return (error as? BrokerError)?.kind ?? .internalError
    }
  }

  private func stored(_ region: TestRegion) async throws -> [String] {
    var keys: [String] = []
    for prefix in ["/topics/", "/cursors/", "/schemas/", "/topic-epochs/"] {
      keys += try await region.metadata.keys(prefix: prefix)
    }
    return keys
  }

  @Test func aPartitionedTopicIsGoneAlsoWhenItsDeletionFailsHalfWay() async throws {
    try await TestRegion.with { region in
      let (broker, name) = (region.broker, try TopicName("p"))
      try await broker.creator.createPartitionedTopic(name, partitions: 4)
      let client = try await region.connect()
      _ = try await client.producer(name.partition(3).description)
      region.metadata.refuse("p-partition-2")
      #expect(await kind { try await broker.deleter.deletePartitionedTopic(name, force: true) } == .persistence)
      #expect(try await stored(region).contains { $0.hasSuffix("p-partition-3") })
      _ = try await client.receive(.closeProducer)
      #expect(try await broker.catalog.listTopics(in: .publicDefault).isEmpty)
      #expect(try await broker.catalog.listPartitionedTopics(in: .publicDefault, domain: .persistent).isEmpty)
      for topic in [name, name.partition(0), name.partition(3)] {
        #expect(await kind { _ = try await broker.topics.topic(topic, createIfMissing: true) } == .notReady)
      }
      #expect(await kind { try await broker.creator.createPartitionedTopic(name, partitions: 1) } == .notReady)
      region.metadata.refuse(nil)
      try await broker.deleter.deletePartitionedTopic(name, force: false)
      #expect(try await stored(region).isEmpty)
      // What its producers find when they come back.
      #expect(
        await kind { _ = try await broker.topics.topic(name.partition(3), createIfMissing: true) } == .topicNotFound)
      try await broker.creator.createPartitionedTopic(name, partitions: 2)
      #expect(try await broker.catalog.listTopics(in: .publicDefault).count == 2)
      try await client.close()
    }
  }

  @Test func aPartitionedTopicInUseStaysWhole() async throws {
    try await TestRegion.with { region in
      let (broker, name) = (region.broker, try TopicName("p"))
      try await broker.creator.createPartitionedTopic(name, partitions: 3)
      try await broker.subscriptions.createSubscription("s", on: name.partition(2))
      let sender = try await region.connect()
      try await sender.producer(name.partition(2).description)
      try await sender.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await sender.receipt()
      try await sender.close()
      await eventually { try await broker.statistics.topicStats(name.partition(2)).publishers.isEmpty }
      #expect(await kind { try await broker.deleter.deletePartitionedTopic(name, force: false) } == .preconditionFailed)
      let client = try await region.connect()
      for index in 0..<3 { _ = try await client.producer(name.partition(index).description, id: UInt64(index)) }
      try await broker.subscriptions.skipAll(of: "s", on: name.partition(2))
      #expect(await kind { try await broker.deleter.deletePartitionedTopic(name, force: false) } == .preconditionFailed)
      try await client.close()
      await eventually { await kind { try await broker.deleter.deletePartitionedTopic(name, force: false) } == nil }
      #expect(try await stored(region).isEmpty)
    }
  }

  @Test func aTenantIsGoneAtOnceAndItsDeletionIsFinishedAfterARestart() async throws {
    try await TemporaryDirectory.with { directory in
      let region = try await TestRegion.start(in: directory)
      try await region.policies.createTenant("t", TenantInfo(allowedClusters: ["eu"]))
      let namespaces = try ["t/a", "t/b"].map { try NamespaceName($0) }
      for namespace in namespaces {
        try await region.policies.createNamespace(namespace)
        let topic = try TopicName("\(namespace)/x")
        try await region.broker.creator.createTopic(topic)
        try await region.broker.subscriptions.createSubscription("s", on: topic)
      }
      region.metadata.refuse("t/b/persistent/x")
      await #expect(throws: (any Error).self) { try await region.broker.deleter.deleteTenant("t", force: true) }
      #expect(region.policies.tenants() == ["public"])
      #expect(region.policies.namespaces() == [.publicDefault])
      let left = try TopicName("t/b/x")
      #expect(await kind { _ = try await region.broker.topics.topic(left, createIfMissing: true) } == .notReady)
      await #expect(throws: PolicyError.self) {
        try await region.policies.createTenant("t", TenantInfo(allowedClusters: ["eu"]))
      }
      #expect(try await !stored(region).isEmpty)
      try await region.stop()

      let next = try await TestRegion.start(in: directory)
      let (policies, metadata) = (next.policies, next.metadata)
      await eventually { try await metadata.get("/admin/tenants/t") == nil }
      #expect(policies.storedNamespaces(of: "t").isEmpty)
      #expect(try await stored(next).isEmpty)
      try await policies.createTenant("t", TenantInfo(allowedClusters: ["eu"]))
      #expect(policies.namespaces(of: "t").isEmpty)
      try await next.stop()
    }
  }

  @Test func whatAnEarlierVersionLeftMarkedLivesOn() async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.deleted = true }
      try await region.broker.creator.createTopic(try TopicName("x"))
      #expect(region.policies.deletions().isEmpty)
    }
  }
}
