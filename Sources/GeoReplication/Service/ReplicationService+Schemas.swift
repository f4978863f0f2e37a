import Catalog
import PulsarWire
import Schemas

extension ReplicationService: RemoteSchemaReader {
  package func schema(of topic: TopicName, version: Int64?, in region: String) async throws -> SchemaRecord {
    var command: ProtoCommandGetSchema = ProtoCommandGetSchema()
    command.topic = topic.description
    if let version { command.schemaVersion = .init(SchemaRecord.bytes(of: version)) }
    let response: ProtoCommandGetSchemaResponse
    do {
      guard let channel = channel(to: region) else { throw LinkError("there is no direct link") }
      response = try await channel.request(command)
    } catch {
      throw BrokerError.notReady("Failed to get the schema of \(topic) from region \(region): \(error)")
    }
    guard !response.hasErrorCode, let number = SchemaRecord.version(of: response.schemaVersion) else {
      throw BrokerError(response.errorCode == .topicNotFound ? .schemaNotFound : .notReady, response.errorMessage)
    }
    let schema: SchemaDefinition = SchemaDefinition(
      type: response.schema.type, data: Array(response.schema.schemaData),
      properties: Dictionary(response.schema.properties.map { ($0.key, $0.value) }) { $1 })
    return SchemaRecord(version: number, schema: schema, timestampMs: 0, isDeleted: false)
  }
}
