@testable import Topics
@testable import Schemas
@testable import Catalog
import Bytes
import Checksums
import PulsarWire
import TestSupport
import Testing

@testable import Broker

/// What a plain client must not be able to do: have a message acknowledged that cannot be sent on to other regions.
@Suite(.oneCore, .serialized) struct RefusedMessageTests {
  private let topic = "persistent://public/default/t"

  /// An entry with `metadata` as it is, and a checksum that is right.
  private func entry(metadata: [UInt8]) -> ByteBuffer {
    var body = ByteBuffer()
    body.writeInteger(UInt32(metadata.count))
    body.writeBytes(metadata)
    body.writeString("m")
    var entry = ByteBuffer()
    entry.writeInteger(PulsarProtocol.checksumMagic)
    entry.writeInteger(CRC32C.checksum(body))
    entry.writeBuffer(&body)
    return entry
  }

  @Test func whatCannotBeReplicatedIsRefusedAndTheNextMessageTaken() async throws {
    let refused: [(String, ByteBuffer)] = [
      ("random bytes", entry(metadata: [0xff, 0xff, 0x03, 0x99])),
      ("no sequence id and no time", entry(metadata: [10, 1, 0x70])),
      ("another region's name", try WireClient.entry("m") { $0.replicatedFrom = "us" }),
      ("two billion messages", try WireClient.entry("m") { $0.numMessagesInBatch = 2_000_000_000 }),
      ("more messages than fit", try WireClient.entry("m") { $0.numMessagesInBatch = 2 }),
      ("no messages", try WireClient.entry("m") { $0.numMessagesInBatch = 0 }),
      ("a negative count", try WireClient.entry("m") { $0.numMessagesInBatch = -1 }),
      ("a marker", try WireClient.entry("m") { $0.markerType = 10 }),
      ("a version of three bytes", try WireClient.entry("m") { $0.schemaVersion = .init([1, 2, 3]) }),
      ("an unknown version", try WireClient.entry("m") { $0.schemaVersion = .init(SchemaRecord.bytes(of: 7)) }),
    ]
    try await TestRegion.with { region in
      let client = try await region.connect()
      let schema = try await client.producer(topic) {
        $0.schema.name = "s"
        $0.schema.type = .string
        $0.schema.schemaData = .init()
      }.schemaVersion
      for (index, (name, entry)) in refused.enumerated() {
        try await client.send(SendCommand(producerID: 1, sequenceID: UInt64(index)), entry)
        #expect(try await client.receive(.sendError).sendError.error == .notAllowedError, "\(name)")
      }
      try await client.send(
        SendCommand(producerID: 1, sequenceID: 100), try WireClient.entry("m") { $0.schemaVersion = schema })
      #expect(try await client.receipt().sequenceID == 100)
      #expect(try await region.broker.statistics.topicInternalStats(try TopicName(topic)).numberOfEntries == 1)
      try await client.close()
    }
  }

  /// After a restart nobody knows the versions until somebody asks for them.
  @Test func aVersionThatWasNotReadYetIsLookedUpMeanwhile() async throws {
    try await TemporaryDirectory.with { directory in
      var region = try await TestRegion.start(in: directory)
      var client = try await region.connect()
      let schema = try await client.producer(topic) {
        $0.schema.name = "s"
        $0.schema.type = .string
        $0.schema.schemaData = .init()
      }.schemaVersion
      try await client.close()
      try await region.stop()
      region = try await TestRegion.start(in: directory)
      client = try await region.connect()
      let entry = try WireClient.entry("m") { $0.schemaVersion = schema }
      try await client.producer(topic)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), entry)
      #expect(try await client.receive(.sendError).sendError.error == .serviceNotReady)
      let name = try TopicName(topic)
      _ = try await region.broker.topics.loadedTopic(name)?.services.schemas.versions(name)
      try await client.producer(topic, id: 2)
      try await client.send(SendCommand(producerID: 2, sequenceID: 0), entry)
      #expect(try await client.receipt().producerID == 2)
      try await client.close()
      try await region.stop()
    }
  }

  @Test func aMessageCountsWhatItHoldsWhateverTheCommandSays() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      try await client.producer(topic)
      let cases: [(command: Int32, batch: Int32?, counted: UInt64)] = [
        (Int32.max, nil, 1), (1, 3, 3), (-5, 1, 1),
      ]
      let name = try TopicName(topic)
      var before: UInt64 = 0
      for (index, (command, batch, counted)) in cases.enumerated() {
        let entry = try WireClient.entry("room for three messages") { if let batch { $0.numMessagesInBatch = batch } }
        try await client.send(
          SendCommand(producerID: 1, sequenceID: UInt64(index), numMessages: command), entry)
        _ = try await client.receipt()
        let after = try #require(try await region.broker.topics.loadedTopic(name)?.onLoop { $0.localCounters.messages })
        #expect(after - before == counted)
        before = after
      }
      try await client.close()
    }
  }

  @Test func whatTheLogDidNotTakeIsNotCounted() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      try await client.producer(topic)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receipt()
      let loaded = try #require(region.broker.topics.loadedTopic(try TopicName(topic)))
      _ = try await loaded.log.terminate()
      try await client.send(SendCommand(producerID: 1, sequenceID: 1), try WireClient.entry("m"))
      _ = try await client.receive(.closeProducer)
      #expect(try await loaded.onLoop { $0.writer.published.messages } == 1)
      try await client.close()
    }
  }
}
