@testable import Schemas
@testable import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore, .virtualTime) struct TopicAdministrationTests {
  @Test func aTopicWhoseTerminationFailsGoesOn() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      try await region.broker.creator.createTopic(name)
      region.metadata.refuse("persistent/t")
      await #expect(throws: BrokerError.self) { _ = try await region.broker.operations.terminateTopic(name) }
      region.metadata.refuse(nil)
      await eventually { region.broker.topics.loadedTopic(name) == nil }
      let client = try await region.connect()
      try await client.producer(name.description)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m", sequence: 0))
      _ = try await client.receipt()
      _ = try await region.broker.operations.terminateTopic(name)
      _ = try await client.receive(.closeProducer)
      try await client.sendProducer(name.description)
      #expect(try await client.receive(.error).error.error == .topicTerminatedError)
      try await client.close()
    }
  }

  @Test func aPartitionIsNotMadeWithoutItsTopic() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("p")
      await #expect(throws: BrokerError.self) { try await region.broker.creator.createTopic(name.partition(2)) }
      #expect(try await region.broker.catalog.listTopics(in: .publicDefault).isEmpty)
    }
  }

  @Test func operatorsBringNewSchemasWhereProducersMayNot() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      try await region.policies.updateNamespace(.publicDefault) { $0.isAllowAutoUpdateSchema = false }
      for (version, fields) in ["", #"{"name":"a","type":"int","default":1}"#].enumerated() {
        let text = #"{"type":"record","name":"R","fields":[\#(fields)]}"#
        let schema = SchemaDefinition(type: .avro, data: Array(text.utf8))
        #expect(try await region.broker.schemas.postSchema(schema, to: name).version == Int64(version))
      }
    }
  }

  @Test func aTopicKeepsThePropertiesThatItIsMadeWith() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("t")
      try await region.broker.creator.createTopic(name, properties: ["a": "b"])
      #expect(try await region.policies.topicPolicies(for: name).effective.properties == ["a": "b"])
    }
  }
}
