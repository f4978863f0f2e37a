import TestSupport
@testable import Topics
@testable import Statistics
@testable import Catalog
import PulsarWire
import Testing
import TopicLog

@testable import Broker

/// As a Pulsar 4.x cluster replicates: its position in a property, receipts that name it.
@Suite(.oneCore, .serialized) struct PulsarReplicatorTests {
  private let topic = "persistent://public/default/t"

  private func connect(_ region: TestRegion, deduplicates: Bool) async throws -> WireClient {
    try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = deduplicates }
    await region.broker.policyUpdater.policiesChanged(.publicDefault)
    let client = try await region.link(as: "old") { $0.supportsReplDedupByLidAndEid = true }
    try await client.producer(topic, name: "pulsar.repl.old-->eu")
    return client
  }

  /// Sends a message with such properties, in this order.
  private func send(
    _ client: WireClient, _ positions: String..., from region: String = "old", marker: Bool = false
  ) async throws {
    try await client.send(
      SendCommand(producerID: 1, sequenceID: 42, marker: marker),
      try WireClient.entry("m", producer: "app", sequence: 42) {
        $0.replicatedFrom = region
        $0.properties = positions.map { position in
          var property = ProtoKeyValue()
          property.key = SourcePositions.property
          property.value = position
          return property
        }
      })
  }

  /// The receipt's source position, with a mark if the message was taken for a duplicate.
  private func receipt(_ client: WireClient) async throws -> String {
    let receipt = try await client.receipt()
    let position = "\(receipt.sequenceID):\(receipt.highestSequenceID)"
    return receipt.messageID?.entryID == -1 ? "\(position) dropped" : position
  }

  @Test func receiptsNameThePositionAndDuplicatesAreDropped() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: true)
      try await send(client, "7:3")
      #expect(try await receipt(client) == "7:3")
      try await send(client, "7:3")
      #expect(try await receipt(client) == "7:3 dropped")
      try await send(client, marker: true)
      let marker = try await client.receipt()
      #expect(marker.sequenceID == 42 && marker.highestSequenceID == 0x8000_0000_0000_0000)
      let stats = try await region.broker.statistics.topicStats(try TopicName(topic), StatsOptions()).replication["old"]
      #expect(stats?.msgInCount == 1 && stats?.msgDuplicateCount == 1)
      try await send(client)
      #expect(try await client.receive(.sendError).sendError.error == .persistenceError)
      try await client.close()
    }
  }

  /// Otherwise the search for the values that supersede late messages would pass over some.
  @Test func anEntryKeepsTheFailoverEpochOfTheLog() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: true)
      let loaded = try await region.broker.topics.existingTopic(try TopicName(topic))
      _ = try await loaded.onLoop { $0.writer.enter(2) }
      try await send(client, "7:3")
      #expect(try await receipt(client) == "7:3")
      let entries = try await loaded.read(from: .earliest, maxEntries: 1)
      let entry = try #require(entries.first)
      let stored = try EntryHeader.parse(entry.payload).brokerEntryMetadata
      #expect(stored?.publishEpoch == 2 && stored?.overtakenBy == 0)
      try await client.close()
    }
  }

  @Test func aReplicatorCreatesNoTopicWithoutAutoCreation() async throws {
    try await TestRegion.with(links: true) { region in
      try await region.policies.updateNamespace(.publicDefault) {
        $0.autoTopicCreationOverride = try PolicyJSON.decode(
          AutoTopicCreationOverride.self, from: Array("{}".utf8), what: "policy")
      }
      let client = try await region.link(as: "old")
      for name in [topic, "\(topic)-partition-0"] {
        var command = ProtoCommandProducer()
        (command.topic, command.producerID, command.requestID) = (name, 1, 900)
        command.producerName = "pulsar.repl.old-->eu"
        try await client.send(ProtoBaseCommand(command))
        #expect(try await client.receive(.error).error.error == .topicNotFound)
      }
      let parts = try TopicName("parts")
      try await region.broker.creator.createPartitionedTopic(parts, partitions: 1, properties: [:], isLocalOnly: true)
      try await client.producer("\(parts.partition(1))", id: 2, name: "pulsar.repl.old-->eu")
      let grown = try await region.broker.resolver.partitionedMetadata(of: parts)
      #expect(grown?.partitions == 2 && grown?.remotePartitionLimit == 0)
      try await region.broker.creator.createTopic(TopicName(topic))
      try await client.producer(topic, name: "pulsar.repl.old-->eu")
      try await client.close()
    }
  }

  @Test func invalidPolicyEventsAreAcknowledgedAndNotStored() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await region.link(as: "old") { $0.supportsReplDedupByLidAndEid = true }
      try await client.producer("persistent://public/default/__change_events", name: "pulsar.repl.old-->eu")
      for entry in 0..<3 { try await send(client, "7:\(entry)") }
      for entry in 0..<3 { #expect(try await receipt(client) == "7:\(entry)") }
      #expect(try await region.broker.catalog.storedTopics(in: .publicDefault).isEmpty)
      try await client.close()
    }
  }

  @Test func partitionsThatComeMakeTheirTopicGrow() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await region.link(as: "old")
      let name = try TopicName("parts")
      for (index, count) in [(1, 2), (0, 2), (3, 4)] {
        try await client.producer(name.partition(index).description, id: UInt64(index), name: "pulsar.repl.old-->eu")
        #expect(try await region.broker.creator.partitions(of: name) == count)
      }
      #expect(try await region.broker.catalog.listTopics(in: .publicDefault).count == 4)
      try await client.close()
    }
  }

  /// An application that publishes again what it received leaves the old position in front of the replicator's own.
  @Test func theReplicatorsOwnPositionDecidesAndTheSourceGetsTheOneItLooksFor() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: true)
      try await send(client, "7:3")
      #expect(try await receipt(client) == "7:3")
      try await send(client, "2:0", "7:4")
      #expect(try await receipt(client) == "2:0")
      try await send(client, "999999:0", "7:5")
      #expect(try await receipt(client) == "999999:0")
      try await send(client, "7:6")
      #expect(try await receipt(client) == "7:6")
      try await send(client, "junk", "7:7")
      #expect(try await client.receive(.sendError).sendError.message.contains("skip the message in the source cluster"))
      try await client.close()
    }
  }

  @Test func aClusterThatWasSetUpAnewIsStoredWhereNothingIsDeduplicated() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: false)
      for position in ["900:0", "1:0", "1:1", "1:1"] {
        try await send(client, position)
        #expect(try await receipt(client) == position)
      }
      // Deduplication takes up where the cluster stands, also after a restart of the topic.
      try await region.broker.operations.unloadTopic(try TopicName(topic))
      _ = try await client.receive(.closeProducer)
      try await client.close()
      let again = try await connect(region, deduplicates: true)
      try await send(again, "1:1")
      #expect(try await receipt(again) == "1:1 dropped")
      try await send(again, "1:2")
      #expect(try await receipt(again) == "1:2")
      try await again.close()
    }
  }

  @Test func switchingDeduplicationOffForgetsTheMark() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: true)
      try await send(client, "900:0")
      #expect(try await receipt(client) == "900:0")
      try await send(client, "1:0")
      #expect(try await receipt(client) == "1:0 dropped")
      for deduplicates in [false, true] {
        try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = deduplicates }
        await region.broker.policyUpdater.policiesChanged(.publicDefault)
      }
      try await send(client, "1:0")
      #expect(try await receipt(client) == "1:0")
      try await client.close()
    }
  }

  @Test func aClusterBringsItsOwnMessagesOnly() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await connect(region, deduplicates: false)
      try await send(client, "1:0", from: "us")
      #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      try await client.close()
    }
  }
}
