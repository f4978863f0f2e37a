import Catalog

/// Reads another region's schemas with Pulsar's GET_SCHEMA, which every release answers.
package protocol RemoteSchemaReader: Sendable {
  /// Throws ``BrokerError`` (`schemaNotFound`, `notReady`).
  /// - Parameter version: nil for the latest.
  func schema(of topic: TopicName, version: Int64?, in region: String) async throws -> SchemaRecord
}
