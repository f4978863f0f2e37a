import PulsarWire
import Schemas
import TestSupport
import Testing
import Topics

@testable import Broker
@testable import Catalog

@Suite(.oneCore) struct SchemaAdmissionTests {
  private let topic = "persistent://public/default/t"

  private func register(
    _ schema: SchemaDefinition, _ client: WireClient
  ) async throws -> ProtoCommandGetOrCreateSchemaResponse {
    var request = ProtoCommandGetOrCreateSchema()
    (request.requestID, request.topic, request.schema) = (3, topic, schema.proto(named: "t"))
    try await client.send(ProtoBaseCommand(request))
    return try await client.receive(.getOrCreateSchemaResponse).getOrCreateSchemaResponse
  }

  @Test func plainBytesHaveAnEmptyVersionUnlessASchemaIsEnforced() async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.schemaValidationEnforced = true }
      let client = try await region.connect()
      let answer = try await register(.init(.none), client)
      #expect(!answer.hasErrorCode && answer.hasSchemaVersion && answer.schemaVersion.isEmpty)
      #expect(try await register(.init(.string), client).schemaVersion.count == 8)
      #expect(try await register(.init(.none), client).errorCode == .incompatibleSchema)
      try await client.close()
    }
  }

  @Test func theEmptyVersionOfATopicWithoutASchemaIsPlainBytes() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      func lookUp(hasVersion: Bool) async throws -> ProtoCommandGetSchemaResponse {
        var request = ProtoCommandGetSchema()
        (request.requestID, request.topic) = (4, topic)
        if hasVersion { request.schemaVersion = .init() }
        try await client.send(ProtoBaseCommand(request))
        return try await client.receive(.getSchemaResponse).getSchemaResponse
      }
      let bytes = try await lookUp(hasVersion: true)
      #expect(!bytes.hasErrorCode && bytes.hasSchema && bytes.schema.type == ProtoSchema.TypeEnum.none)
      #expect(try await lookUp(hasVersion: false).errorCode == .topicNotFound)
      // The topic need not exist yet.
      #expect(try await register(.init(.string), client).schemaVersion.count == 8)
      #expect(try await lookUp(hasVersion: true).schema.type == .string)
      try await client.close()
    }
  }

  @Test func systemTopicsIgnoreTheSchemaPolicies() async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.isAllowAutoUpdateSchema = false }
      let admission = try await region.broker.schemas.schemaAdmission(of: TopicName("__change_events"))
      #expect(try await admission.register(.record("int"), from: .pulsarReplicator).version == 0)
      #expect(try await admission.register(.record("string"), from: .pulsarReplicator).version == 1)
    }
  }

  @Test func replicatorsMayRegisterWhatClientsMayNot() async throws {
    try await TestRegion.with(links: true) { region in
      let client = try await region.connect()
      let link = try await region.link(as: "us") { ($0.meridian.region, $0.meridian.incarnation) = ("us", 5) }
      let pulsar = try await region.link(as: "old")
      try await pulsar.producer(topic, name: "pulsar.repl.old-->eu")
      for (version, replicator) in [link, pulsar].enumerated() {
        let invalid = SchemaDefinition.record("int", name: "a-\(version)")
        #expect(try await register(invalid, client).errorCode == .incompatibleSchema)
        #expect(try await register(invalid, replicator).schemaVersion.last == UInt8(version))
        #expect(try await register(invalid, client).schemaVersion.last == UInt8(version))
        try await replicator.close()
      }
      try await client.close()
    }
  }

  @Test(arguments: ["persistent", "non-persistent"])
  func aConsumerAddsASchemaOnlyToAnUnusedTopic(domain: String) async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.schemaCompatibilityStrategy = .full }
      let client = try await region.connect()
      let prefix = "\(domain)://public/default/"
      try await client.producer(prefix + "producer")
      try await client.subscribe(prefix + "consumer", "first", id: 10)
      try await client.subscribe(prefix + "auto", "first", id: 11) {
        $0.schema = SchemaDefinition(.autoConsume).proto(named: "t")
      }
      for (id, name) in ["unused", "auto", "producer", "consumer"].enumerated() {
        try await client.sendSubscribe(prefix + name, "s", id: UInt64(id)) {
          $0.schema = SchemaDefinition(.string).proto(named: "t")
        }
        _ = try await client.receive(.success)
        #expect(try await region.broker.schemas.schemaVersions(of: TopicName(prefix + name)).count == (id < 2 ? 1 : 0))
      }
      try await client.close()
    }
  }

  @Test func withoutAutoUpdateAConsumerAddsNoSchema() async throws {
    try await TestRegion.with { region in
      try await region.policies.updateNamespace(.publicDefault) { $0.isAllowAutoUpdateSchema = false }
      let client = try await region.connect()
      try await client.subscribe(topic, "s") { $0.schema = SchemaDefinition(.string).proto(named: "t") }
      #expect(try await region.broker.schemas.schemaVersions(of: TopicName(topic)).isEmpty)
      try await client.close()
    }
  }

  @Test(arguments: [false, true])
  func aNonPersistentTopicChecksConsumersOnlyUnderAChosenStrategy(isChosen: Bool) async throws {
    try await TestRegion.with { region in
      if isChosen {
        try await region.policies.updateNamespace(.publicDefault) { $0.schemaCompatibilityStrategy = .full }
      }
      let name = "non-persistent://public/default/t"
      try await region.broker.schemas.postSchema(.record("int"), to: TopicName(name))
      let client = try await region.connect()
      try await client.sendSubscribe(name, "s") { $0.schema = SchemaDefinition(.string).proto(named: "t") }
      let answer = try await client.receive(isChosen ? .error : .success)
      #expect(!isChosen || answer.error.error == .incompatibleSchema)
      try await client.close()
    }
  }
}
