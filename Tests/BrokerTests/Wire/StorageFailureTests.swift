@testable import Topics
@testable import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Broker

@Suite("When nothing can be stored", .oneCore, .virtualTime)
struct StorageFailureTests {
  @Test("a producer is refused with the reason, and taken once there is room")
  func producer() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      try await region.broker.creator.createTopic(name)
      try await region.broker.topics.existingTopic(name).onLoop { topic in
        topic.log.configuration.ledgerReplacementAttempts = 1
        topic.log.configuration.ledgerReplacementBackoff = .milliseconds(1)
      }
      region.metadata.refuse("/topics/public")
      let client = try await region.connect()
      _ = try await client.producer("t")
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receive(.closeProducer)
      try await client.sendProducer("t", id: 2)
      let refusal = try await client.receive(.error).error
      #expect(refusal.error == .persistenceError)
      #expect(
        refusal.message.contains("is temporarily unable to store messages")
          && refusal.message.contains("refused by a test"))
      region.metadata.refuse(nil)
      _ = try await client.producer("t", id: 3)
      try await client.send(SendCommand(producerID: 3, sequenceID: 0), try WireClient.entry("m"))
      #expect(try await client.receipt().producerID == 3)
      try await client.close()
    }
  }
}
