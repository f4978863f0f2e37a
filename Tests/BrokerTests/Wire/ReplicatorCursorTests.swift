@testable import Topics
@testable import Statistics
@testable import Catalog
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Broker

@Suite(.oneCore, .virtualTime) struct ReplicatorCursorTests {
  /// What is published before the cursor exists would never be sent, as it begins with the next message.
  @Test func aTopicServesOnlyWhenItsReplicatorHasACursor() async throws {
    try await TemporaryDirectory.with { directory in
      let region = try await TestRegion.start(in: directory)
      region.broker.setReplicatorFactory(IdleReplicators())
      try await region.policies.createCluster("us", ClusterData())
      try await region.policies.updateTenant("public", TenantInfo(allowedClusters: ["eu", "us"]))
      let topic = "persistent://public/default/t"
      try await region.broker.creator.createTopic(try TopicName(topic))
      await region.broker.topics.closeAtOnce([try TopicName(topic)])
      region.metadata.refuse("pulsar.repl.us")
      try await region.policies.updateNamespace(.publicDefault) {
        $0.replicationClusters = ["eu", "us"]
        $0.replicationStartAt = .latest
      }
      let client = try await region.connect()
      try await client.sendProducer(topic)
      let error = try await client.receive(.error).error
      #expect(error.error == .serviceNotReady)
      #expect(error.message.contains("Failed to create the cursor"))
      region.metadata.refuse(nil)
      try await client.producer(topic)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("first"))
      _ = try await client.receipt()
      let loaded = try #require(region.broker.topics.loadedTopic(try TopicName(topic)))
      #expect(try await loaded.onLoop { $0.log.cursors["pulsar.repl.us"]?.backlogEntries } == 1)
      #expect(try await loaded.onLoop { $0.log.cursors["pulsar.repl.us"]?.properties } == ["new": 1])
      // This one may have been sent the message before it was taken back.
      var policies = try await loaded.onLoop { $0.policies }
      policies.plan.remoteClusters.insert("ap")
      await loaded.apply(policies)
      let keys = try await loaded.onLoop { $0.log.cursors["pulsar.repl.ap"]?.properties.keys.sorted() }
      #expect(keys == ["meridian.start.entry", "meridian.start.ledger"])
      try await client.close()
      try await region.stop()
    }
  }

  @Test func aNewTopicStoresNothingBeforeItsReplicatorHasACursor() async throws {
    try await TestRegion.with(replicators: IdleReplicators()) { region in
      try await replicate(region)
      let name = try TopicName("t")
      region.metadata.refuse("pulsar.repl.us")
      let client = try await region.connect()
      try await client.producer("t")
      try await region.broker.topics.existingTopic(name).onLoop { topic in
        topic.log.configuration.ledgerReplacementAttempts = 1
        topic.log.configuration.ledgerReplacementBackoff = .milliseconds(1)
      }
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receive(.closeProducer)
      #expect(try await TopicLog.ledgers(of: name.storagePath, in: region.metadata)?.log == [])
      region.metadata.refuse(nil)
      try await client.producer("t", id: 2)
      try await client.send(SendCommand(producerID: 2, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receipt()
      #expect(try await TopicLog.hasCursor("pulsar.repl.us", of: name.storagePath, in: region.metadata))
      try await client.close()
    }
  }

  private func replicate(_ region: TestRegion) async throws {
    try await region.policies.createCluster("us", ClusterData())
    try await region.policies.updateTenant("public", TenantInfo(allowedClusters: ["eu", "us"]))
    try await region.policies.updateNamespace(.publicDefault) { $0.replicationClusters = ["eu", "us"] }
  }
}

/// Replicators that never send anything.
private final class IdleReplicators: TopicReplicatorFactory {
  let cursorProperties: [String: Int64] = ["new": 1]

  func makeReplicator(topic: Topic, remoteCluster: String, cursor: TopicCursor) -> any TopicReplicator {
    IdleReplicator()
  }
}

private final class IdleReplicator: TopicReplicator {
  func start() {}
  func stop(completion: @escaping () -> Void) { completion() }
  func entriesAppended() {}
  func policyChanged() {}
  func stats() -> ReplicatorStats { ReplicatorStats() }
}
