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

  @Test(arguments: topics) func goIsClosedBeforeTheError(topic: String) async throws {
    try await TestRegion.with { region in
      let client = try await connect(region, as: "Pulsar Go v0.14.0", to: topic)
      try await sendPair(client)
      _ = try await client.receive(.closeProducer)
      #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      try await expectNoEarlierReceipt(client, topic)
      if topic == Self.topics[0] { #expect(try await accepted(region) == 1) }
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
