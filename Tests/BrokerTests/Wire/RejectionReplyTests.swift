import Bytes
import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Broker

/// Each client library gets the reply that makes it drop a rejected entry, or else nothing after that entry is stored.
@Suite(.oneCore, .serialized) struct RejectionReplyTests {
  private static let topics: [String] = ["persistent://public/default/t", "non-persistent://public/default/t"]

  private func connect(_ region: TestRegion, as version: String, to topic: String) async throws -> WireClient {
    let client = try await WireClient.connect(port: region.broker.ports.pulsarPort ?? 0, version: version)
    try await client.producer(topic, name: "p")
    return client
  }

  /// Sends a rejected batch with the IDs 0 to 4, and a valid message with the ID 5.
  private func sendPair(_ client: WireClient, corrupt: Bool = false) async throws {
    try await client.send(
      SendCommand(producerID: 1, sequenceID: 0, highestSequenceID: 4),
      try WireClient.entry("m", corrupt: corrupt) { $0.numMessagesInBatch = 5 })
    try await client.send(SendCommand(producerID: 1, sequenceID: 5), try WireClient.entry("m", sequence: 5))
  }

  /// Creates the producer again and sends one message, whose receipt must be the first reply.
  private func expectNoEarlierReceipt(_ client: WireClient, _ topic: String) async throws {
    try await client.producer(topic, name: "p")
    try await client.send(SendCommand(producerID: 1, sequenceID: 9), try WireClient.entry("m", sequence: 9))
    #expect(try await client.receipt().sequenceID == 9)
  }

  private func accepted(_ region: TestRegion) async throws -> UInt64? {
    try await region.broker.topics.loadedTopic(TopicName(Self.topics[0]))?.onLoop { $0.localCounters.messages }
  }

  @Test(arguments: topics) func cPlusPlusAndJavaGetTheErrorThatFailsOneEntry(topic: String) async throws {
    let cases: [(String, ProtoServerError, UInt64)] = [
      ("Pulsar-CPP-v4.2.0", .checksumError, 0), ("Pulsar-Java-v4.0.8", .notAllowedError, 4),
    ]
    for (version, code, sequenceID) in cases {
      try await TestRegion.with { region in
        let client = try await connect(region, as: version, to: topic)
        try await sendPair(client)
        let error = try await client.receive(.sendError).sendError
        #expect(error.error == code && error.sequenceID == sequenceID)
        #expect(try await client.receipt().sequenceID == 5)
        try await client.close()
      }
    }
  }

  private func send(_ sequences: [UInt64], _ client: WireClient) async throws {
    for sequence in sequences {
      try await client.send(
        SendCommand(producerID: 1, sequenceID: sequence), try WireClient.entry("m", sequence: sequence))
    }
  }

  @Test(arguments: topics) func goIsClosedAndItsLateMessagesDoNotOvertakeTheResend(topic: String) async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "Pulsar Go v0.14.0", to: topic)
      try await sendPair(client)
      _ = try await client.receive(.closeProducer)
      // No error follows, because Go would apply it to the new producer.
      try await client.producer(topic, name: "p")
      // In one write, so that the resend is never late.
      var frames = ByteBuffer()
      for sequence: UInt64 in [6, 7, 5, 6, 7] {
        let entry = try WireClient.entry("m", sequence: sequence)
        PulsarFrameEncoder.encode(
          SendCommand(producerID: 1, sequenceID: sequence), payloadLength: entry.readableBytes, into: &frames)
        frames.writeImmutableBuffer(entry)
      }
      try await client.send(bytes: Array(frames.readableBytesView))
      #expect(try await client.receiptsAmongMessages(3) == [5, 6, 7])
      if topic == Self.topics[0] { #expect(try await accepted(region) == 3) }
      try await client.close()
    }
  }

  @Test func goNeedsANewConnectionOnlyIfItLeavesOutAMessage() async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "Pulsar Go v0.20.0", to: Self.topics[0])
      for sequence: UInt64 in [0, 1] {
        try await send([sequence], client)
        #expect(try await client.receipt().sequenceID == sequence)
        try await client.producer(Self.topics[0], name: "p") { $0.epoch = sequence + 1 }
      }
      try await client.send(
        SendCommand(producerID: 1, sequenceID: 2), try WireClient.entry("m", sequence: 2, corrupt: true))
      _ = try await client.receive(.closeProducer)
      try await client.producer(Self.topics[0], name: "p") { $0.epoch = 3 }
      try await send([3], client)
      try await client.closed()
      #expect(try await accepted(region) == 2)
    }
  }

  @Test func nothingIsStoredBehindAnUnknownSchemaUntilTheClientHasReconnected() async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = true }
      let client = try await WireClient.connect(
        port: region.broker.ports.pulsarPort ?? 0, version: "Pulsar-Java-v4.0.8")
      try await client.producer(Self.topics[0], name: "p") {
        $0.schema.name = "s"
        $0.schema.type = .string
        $0.schema.schemaData = .init()
      }
      try await client.send(
        SendCommand(producerID: 1, sequenceID: 0),
        try WireClient.entry("m") { $0.schemaVersion = .init([0, 0, 0, 0, 0, 0, 0, 7]) })
      try await send([1], client)
      #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      _ = try await client.receive(.closeProducer)
      try await expectNoEarlierReceipt(client, Self.topics[0])
      #expect(try await accepted(region) == 1)
      try await client.close()
    }
  }

  @Test func aMessageIsStoredIfItsRejectionWasLostAndThePolicyRelaxed() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(Self.topics[0])
      try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = true }
      let client = try await connect(region, as: "Pulsar-Java-v4.0.8", to: Self.topics[0])
      let large = try WireClient.entry(String(repeating: "m", count: 2000))
      for limit in [1000, 5000] {
        try await region.policies.updateTopicPolicies(name) { $0.maxMessageSize = limit }
        await region.broker.policyUpdater.policiesChanged(.publicDefault)
        try await client.send(SendCommand(producerID: 1, sequenceID: 0), large)
        try await send([1], client)
        guard limit == 1000 else { break }
        #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
        _ = try await client.receive(.closeProducer)
        try await client.producer(Self.topics[0], name: "p")
      }
      #expect(try await client.receiptsAmongMessages(2) == [0, 1])
      #expect(try await accepted(region) == 2)
      try await client.close()
    }
  }

  @Test func javaIsClosedAfterAChecksumError() async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "Pulsar-Java-v4.0.8", to: Self.topics[0])
      try await sendPair(client, corrupt: true)
      #expect(try await client.receive(.sendError).sendError.error == .checksumError)
      _ = try await client.receive(.closeProducer)
      try await expectNoEarlierReceipt(client, Self.topics[0])
      #expect(try await accepted(region) == 1)
      try await client.close()
    }
  }

  @Test func anUnknownClientThatResendsHasLaterMessagesStoredOnce() async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "other", to: Self.topics[0])
      try await sendPair(client)
      _ = try await client.receive(.sendError)
      _ = try await client.receipt()
      for _ in 0..<3 {
        try await client.producer(Self.topics[0], name: "p")
        try await sendPair(client)
        _ = try await client.receive(.sendError)
        _ = try await client.receive(.closeProducer)
      }
      try await expectNoEarlierReceipt(client, Self.topics[0])
      #expect(try await accepted(region) == 2)
      try await client.close()
    }
  }

  @Test(arguments: topics) func theChunksAfterARejectedOneAreRejected(topic: String) async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "Pulsar-CPP-v4.2.0", to: topic)
      for (sequence, chunk) in [(0, 0), (0, 1), (1, 0), (1, 1)] as [(UInt64, Int32)] {
        let entry = try WireClient.entry("m", sequence: sequence, corrupt: sequence == 0 && chunk == 0) {
          $0.chunkID = chunk
          $0.numChunksFromMsg = 2
        }
        try await client.send(SendCommand(producerID: 1, sequenceID: sequence, isChunk: true), entry)
      }
      for _ in 0..<2 { #expect(try await client.receive(.sendError).sendError.sequenceID == 0) }
      for _ in 0..<2 { #expect(try await client.receipt().sequenceID == 1) }
      try await client.close()
    }
  }
}
