import Bytes
import Catalog
import JSONCoding
import PulsarWire
import Schemas

/// Everything that the catalog has under one topic name at one time. It replaces the earlier record of that name.
struct SavedMetadata: Codable, Equatable, Sendable {
  var topic: TopicName
  var atMs: Int64
  /// Nil unless it is a partitioned topic.
  var partitions: Int?
  /// Of a partitioned topic.
  @Defaulted var properties: NameMap<String> = [:]
  /// Without credentials.
  var policies: TopicPolicyRecord?
  @Defaulted var schemas: [SavedSchema] = []
}

/// A schema version, an alias or the mark of a deletion.
package struct SavedSchema: Codable, Hashable, Sendable {
  var version: Int64
  var type: Int
  var data: SavedBytes
  var properties: [String: String]
  var timestampMs: Int64
  var isDeleted: Bool
  var aliasOf: Int64?

  package init(_ record: SchemaRecord) {
    (version, type, data) = (record.version, record.schema.type.rawValue, SavedBytes(record.schema.data))
    (properties, timestampMs) = (record.schema.properties, record.timestampMs)
    (isDeleted, aliasOf) = (record.isDeleted, record.aliasOf)
  }

  package func record() throws -> SchemaRecord {
    guard let kind = ProtoSchema.TypeEnum(rawValue: type) else {
      throw BackupError(.unsupported, "schema version \(version) has the unknown type \(type)")
    }
    let schema = SchemaDefinition(type: kind, data: data.bytes, properties: properties)
    var record = SchemaRecord(version: version, schema: schema, timestampMs: timestampMs, isDeleted: isDeleted)
    record.aliasOf = aliasOf
    return record
  }
}
