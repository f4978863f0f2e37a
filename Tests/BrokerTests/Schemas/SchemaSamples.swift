import Catalog
import PulsarWire

@testable import Schemas

extension SchemaDefinition {
  init(_ type: ProtoSchema.TypeEnum, _ text: String = "") { self.init(type: type, data: Array(text.utf8)) }

  /// An Avro record with one field.
  static func record(_ type: String, name: String = "R", space: String = "") -> Self {
    Self(.avro, #"{\#(space)"type":"record","name":"\#(name)","fields":[{"name":"a","type":"\#(type)"}]}"#)
  }

  /// This schema as the value of a string key.
  var keyed: Self {
    let length = withUnsafeBytes(of: UInt32(data.count).bigEndian) { Array($0) }
    return Self(
      type: .keyValue, data: [0, 0, 0, 0] + length + data,
      properties: ["key.schema.type": "STRING", "value.schema.type": SchemaTypeNames.name(of: type)])
  }
}

extension SchemaHistory {
  init(of schemas: [SchemaDefinition]) {
    self.init(
      schemas.enumerated().map { SchemaRecord(version: Int64($0), schema: $1, timestampMs: 0, isDeleted: false) })
  }

  func accepts(
    _ schema: SchemaDefinition, _ strategy: SchemaCompatibilityStrategy = .full, from source: SchemaSource = .client,
    allowsAutoUpdate: Bool = true
  ) -> Bool {
    do {
      _ = try admit(schema, from: source, strategy: strategy, allowsAutoUpdate: allowsAutoUpdate)
      return true
    } catch {
      return false
    }
  }

  func acceptsConsumer(_ schema: SchemaDefinition, _ strategy: SchemaCompatibilityStrategy = .full) -> Bool {
    (try? admitConsumer(schema, strategy: strategy)) != nil
  }
}
