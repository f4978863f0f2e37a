import Catalog
import FoundationEssentials
import LinkWire
import PulsarWire
import Schemas

extension LinkSchemaRecord {
  init(_ record: SchemaRecord) {
    self.init()
    (version, timestampMs, isDeleted) = (record.version, record.timestampMs, record.isDeleted)
    (type, definition) = (Int64(record.schema.type.rawValue), Data(record.schema.data))
    propertyKeys = record.schema.properties.keys.sorted()
    propertyValues = propertyKeys.compactMap { record.schema.properties[$0] }
    if let author = record.author { (authorRegion, authorIncarnation) = (author.region, author.incarnation) }
  }

  /// About its size on the wire.
  var size: Int { (propertyKeys + propertyValues).reduce(definition.count + 64) { $0 + $1.utf8.count } }
}

extension SchemaRecord {
  init(_ message: LinkSchemaRecord) throws(BrokerError) {
    guard SchemaNumbering.valid.contains(message.version), let type = ProtoSchema.TypeEnum(rawValue: Int(message.type)),
      message.propertyKeys.count == message.propertyValues.count,
      !message.hasAuthorRegion || NamespaceName.isValidPart(message.authorRegion)
    else {
      throw .badRequest("Invalid schema version \(message.version): its number, type, properties or author is invalid")
    }
    let properties: [String: String] = Dictionary(zip(message.propertyKeys, message.propertyValues)) { $1 }
    self.init(
      version: message.version,
      schema: SchemaDefinition(type: type, data: Array(message.definition), properties: properties),
      timestampMs: message.timestampMs, isDeleted: message.isDeleted)
    if message.hasAuthorRegion {
      author = SchemaAuthor(region: message.authorRegion, incarnation: message.authorIncarnation)
    }
  }
}

extension LinkSchemaMeaning {
  init(_ meaning: SchemaSet.Meaning) {
    self.init()
    (version, digest) = (meaning.version, Data(meaning.digest.bytes))
  }
}

extension SchemaSet.Meaning {
  init(_ message: LinkSchemaMeaning) throws(BrokerError) {
    guard SchemaNumbering.valid.contains(message.version), [0, SchemaDigest.size].contains(message.digest.count) else {
      throw .badRequest("Invalid schema version \(message.version): expected 0 to 2^62 and a digest of 16 bytes")
    }
    self.init(version: message.version, digest: SchemaDigest(bytes: Array(message.digest)))
  }
}
