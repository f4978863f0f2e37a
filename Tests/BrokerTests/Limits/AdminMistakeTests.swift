import PulsarWire
import Schemas
import TestSupport
import Testing
import TopicLog
import Topics

@testable import Broker
@testable import Catalog

@Suite(.oneCore) struct AdminMistakeTests {
  private func status(_ body: () async throws -> Void) async -> Int {
    do {
      try await body()
      return 204
    } catch {
      return BrokerError.wrap(error).status
    }
  }

  @Test func aUsersTopicKeepsItsNamespaceWhateverItsName() async throws {
    try await TestRegion.with { region in
      try await region.broker.topics.open(TopicName("__mine"))
      let refused = await status { try await region.broker.deleter.deleteNamespace(.publicDefault, force: false) }
      #expect(refused == 409)
    }
  }

  @Test func whatIsTooLargeToStoreIsRefused() async throws {
    try await TestRegion.with { region in
      let topic = try TopicName(String(repeating: "é", count: 500))
      try await region.broker.topics.open(topic)
      let subscribed = await status {
        try await region.broker.subscriptions.createSubscription(String(repeating: "é", count: 500), on: topic)
      }
      #expect(subscribed == 400)
      let text = String(repeating: "x", count: 1_000_000)
      let described = SchemaDefinition(type: .string, data: [], properties: ["note": text])
      let first = await status { _ = try await region.broker.schemas.postSchema(described, to: TopicName("t")) }
      #expect(first == 400)
      let large = SchemaDefinition(.avro, #"{"type":"record","name":"R","doc":"\#(text)","fields":[]}"#)
      let second = await status { _ = try await region.broker.schemas.postSchema(large, to: TopicName("t")) }
      #expect(second == 422)
    }
  }
}
