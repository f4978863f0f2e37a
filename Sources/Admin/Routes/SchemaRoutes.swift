import Schemas
import Catalog
import Inputs
import PulsarWire

/// `/admin/v2/schemas/{tenant}/{namespace}/{topic}/…`
struct SchemaRoutes {
  /// One version as the API shows it.
  struct Answer: Codable, Equatable {
    var version: Int64
    var type: String
    var timestamp: Int64
    var data: String
    var properties: [String: String]
  }

  private struct Body: Decodable {
    var type: String
    var schema: String?
    var properties: [String: String]?
  }

  private struct Version: Codable {
    var version: Int64
  }

  private struct NestedVersion: Codable {
    var version: Version
  }

  private struct Compatibility: Codable {
    var compatibility: Bool
    var schemaCompatibilityStrategy: String
    var reason: String?
  }

  private struct Answers: Codable {
    var getSchemaResponses: [Answer]
  }

  private struct Metadata: Encodable {
    /// Pulsar stores each version in a ledger. Here it is in the metadata store and has no position.
    struct Entry: Encodable {
      let ledgerId: Int64 = -1
      let entryId: Int64 = -1
      var version: Int64
    }

    var version: Int64
    var info: Entry
    var index: [Entry]
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let one = "\(AdminRoutes.base)/schemas/:tenant/:namespace/:topic"
    routes.get("\(one)/schema", needs: .lookUp) { try await Self.lookUp(nil, $0, services) }
    routes.get("\(one)/schema/:version", needs: .lookUp) { try await Self.lookUp($0.number("version"), $0, services) }
    routes.get("\(one)/schemas", needs: .lookUp) { request in
      let topic = try request.topic(.persistent).partitionedTopic
      let records = try await services.broker.schemas.schemaVersions(of: topic)
      return try .json(Answers(getSchemaResponses: try records.map { try Self.answer($0, topic) }))
    }
    routes.post("\(one)/schema", needs: .produce) { request in
      // A producer on one partition can register a version for all partitions too.
      let topic = try request.topic(.persistent).partitionedTopic
      let record = try await services.broker.schemas.postSchema(
        Self.definition(request, of: topic, services), to: topic)
      return try .json(NestedVersion(version: Version(version: record.version)))
    }
    routes.delete("\(one)/schema", needs: .administer) { request in
      let topic = try request.wholeTopic(.persistent)
      let force = try request.flag("force")
      return try .json(Version(version: try await services.broker.schemas.deleteSchema(of: topic, force: force) ?? -1))
    }
    routes.post("\(one)/compatibility", needs: .administer) { request in
      let topic = try request.topic(.persistent).partitionedTopic
      let schema: SchemaDefinition = try await Self.definition(request, of: topic, services)
      let (reason, strategy) = try await services.broker.schemas.schemaObjection(to: schema, of: topic)
      return try .json(
        Compatibility(compatibility: reason == nil, schemaCompatibilityStrategy: strategy.rawValue, reason: reason))
    }
    routes.post("\(one)/version", needs: .lookUp) { request in
      let topic = try request.topic(.persistent).partitionedTopic
      let wanted = try await Self.definition(request, of: topic, services)
      let records = try await services.broker.schemas.schemaVersions(of: topic)
      let found = SchemaHistory(records).version(of: wanted)
      return try .json(Version(version: found?.version ?? -1))
    }
    routes.get("\(one)/metadata", needs: .lookUp) { request in
      let topic = try request.topic(.persistent).partitionedTopic
      let records = try await services.broker.schemas.schemaVersions(of: topic)
      guard let last = records.last else { throw Self.missing(topic) }
      return try .json(
        Metadata(
          version: last.version, info: .init(version: last.version), index: records.map { .init(version: $0.version) }))
    }
  }

  private static func lookUp(_ version: Int64?, _ request: AdminRequest, _ services: AdminServices) async throws
    -> AdminResponse
  {
    let topic: TopicName = try request.topic(.persistent).partitionedTopic
    if let record = try await services.clientQueries(for: request)?.schema(of: topic, version: version) {
      return try .json(answer(record, topic))
    }
    return try .json(answer(await services.broker.schemas.schema(of: topic, version: version), topic))
  }

  private static func missing(_ topic: TopicName) -> PolicyError {
    PolicyError(
      code: .schemaNotFound, "Schema not found: \(topic) has no schema, or the requested version does not exist")
  }

  private static func answer(_ record: SchemaRecord, _ topic: TopicName) throws -> Answer {
    guard !record.isDeleted else { throw missing(topic) }
    let pair: String? = record.schema.type == .keyValue ? KeyValueDefinition(binary: record.schema.data)?.json : nil
    return Answer(
      version: record.version, type: SchemaTypeNames.name(of: record.schema.type), timestamp: record.timestampMs,
      data: pair ?? String(decoding: record.schema.data, as: UTF8.self), properties: record.schema.properties)
  }

  /// The request's schema in the form that is stored.
  private static func definition(
    _ request: AdminRequest, of topic: TopicName, _ services: AdminServices
  ) async throws -> SchemaDefinition {
    var schema: SchemaDefinition = try definition(request)
    // Earlier releases stored the JSON form unconverted, and repeating such an upload must find its version.
    if schema.type == .keyValue, let pair = KeyValueDefinition(json: schema.data),
      SchemaHistory(try await services.broker.schemas.schemaVersions(of: topic)).identical(to: schema) == nil
    {
      schema.data = pair.binary
    }
    return schema
  }

  private static func definition(_ request: AdminRequest) throws -> SchemaDefinition {
    let body = try request.json(Body.self, "schema")
    // Clients know these: they take whatever schema the topic has.
    guard !["AUTO", "AUTO_CONSUME", "AUTO_PUBLISH"].contains(body.type.uppercased()) else {
      throw BrokerError(.invalidSchema, "Schema \(body.type) is a client-side schema type")
    }
    let type: ProtoSchema.TypeEnum
    do throws(InputError) {
      type = SchemaTypeNames.type(named: try WordText.read(body.type, of: SchemaTypeNames.all)) ?? .none
    } catch {
      throw PolicyError(.badRequest, "Invalid schema type: \(error)")
    }
    return SchemaDefinition(type: type, data: Array((body.schema ?? "").utf8), properties: body.properties ?? [:])
  }
}
