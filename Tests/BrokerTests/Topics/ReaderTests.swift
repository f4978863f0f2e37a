@testable import Topics
@testable import Catalog
import PulsarWire
import Schemas
import TestSupport
import Testing
import TopicLog

@testable import Broker

/// A reader's subscription is its own business: nobody else moves it, counts it, or makes a durable one of it.
@Suite(.oneCore, .serialized) struct ReaderTests {
  private func read(
    _ client: WireClient, _ topic: TopicName, id: UInt64 = 1, permits: UInt32 = 0,
    _ more: (inout ProtoCommandSubscribe) -> Void = { _ in }
  ) async throws {
    try await client.subscribe(topic.description, "reader-\(id)", id: id, permits: permits) {
      $0.durable = false
      more(&$0)
    }
  }

  private func publish(_ client: WireClient, _ range: Range<UInt64>, publishTime: UInt64 = 1) async throws {
    for sequence in range {
      try await client.send(
        SendCommand(producerID: 1, sequenceID: sequence),
        try WireClient.entry("m\(sequence)", sequence: sequence) { $0.publishTime = publishTime })
      _ = try await client.receipt()
    }
  }

  @Test func expiryAndQuotasPassReadersBy() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      let client = try await region.connect()
      try await client.producer(name.description)
      try await read(client, name)
      try await publish(client, 0..<3)
      let topic = try #require(region.broker.topics.loadedTopic(name))
      #expect(try await topic.onLoop { $0.backlog.size } == 0)
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      #expect(try await topic.onLoop { $0.backlog.size } > 0)
      try await region.broker.subscriptions.expireMessages(olderThanSeconds: -10, of: nil, on: name)
      let stats = try await region.broker.statistics.topicStats(name)
      #expect(stats.subscriptions["s"]?.msgBacklog == 0)
      #expect(stats.subscriptions["reader-1"]?.msgBacklog == 3)
      try await client.close()
    }
  }

  @Test func morePartitionsDoNotMakeReadersDurable() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("parts")
      try await region.broker.creator.createPartitionedTopic(name, partitions: 1)
      try await region.broker.subscriptions.createSubscription("s", on: name)
      let client = try await region.connect()
      try await read(client, name.partition(0))
      try await region.broker.creator.updatePartitions(name, to: 2)
      #expect(try await region.broker.subscriptions.subscriptions(of: name.partition(0)) == ["reader-1", "s"])
      #expect(try await region.broker.subscriptions.subscriptions(of: name.partition(1)) == ["s"])
      try await read(client, name.partition(1), id: 2)
      try await client.close()
    }
  }

  /// All of it is newer than the producer's clock says.
  @Test func aReaderBeginsByTheTimeOfStoring() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      let client = try await region.connect()
      try await client.producer(name.description)
      try await publish(client, 0..<2)
      try await read(client, name, permits: 10) {
        $0.startMessageRollbackDurationSec = 3600
        $0.initialPosition = .latest
      }
      #expect(try await client.text() == "m0")
      try await client.close()
    }
  }

  /// Attached to the closed topic, it would wait for ever on a healthy connection.
  @Test(arguments: [false, true]) func anUnloadDuringTheSchemaCheckRefusesTheConsumer(isDurable: Bool) async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      let client = try await region.connect()
      region.metadata.delayWrite(of: SchemaStore.root) { try await region.broker.operations.unloadTopic(name) }
      let typed: (inout ProtoCommandSubscribe) -> Void = {
        ($0.durable, $0.schema) = (isDurable, SchemaDefinition(.string).proto(named: "t"))
      }
      try await client.sendSubscribe(name.description, "s", typed)
      #expect(try await client.receive(.error).error.error == .serviceNotReady)
      try await client.subscribe(name.description, "s", typed)
      let publisher = try await region.connect()
      try await publisher.producer(name.description)
      try await publish(publisher, 0..<1)
      #expect(try await client.text() == "m0")
      try await publisher.close()
      try await client.close()
    }
  }

  @Test func anEmptiedTopicHasNoLastMessage() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      let client = try await region.connect()
      try await client.producer(name.description)
      try await publish(client, 0..<2)
      try await client.close()
      #expect(try await region.broker.messages.lastMessageID(of: name).entryID == 1)
      // The ledger that was written to is closed with the topic.
      try await region.broker.operations.unloadTopic(name)
      try await region.broker.operations.trimTopic(name)
      let last = try await region.broker.messages.lastMessageID(of: name)
      #expect(last.ledgerID == -1 && last.entryID == -1)
    }
  }
}
