import Bytes
import Inputs
import JSONCoding
import PulsarWire

/// A definition and its meaning. It may be invalid, because some clients work with such definitions.
struct ParsedSchema: Sendable {
  indirect enum Content: Sendable {
    /// A type without a definition that the broker interprets.
    case plain
    case avro(AvroSchema)
    /// JSON Schema draft 3, which old Java clients send.
    case jsonSchema
    case protobuf(rootMessage: Name)
    case keyValue(ParsedSchema, ParsedSchema)
    case invalid(reason: String)
  }

  let definition: SchemaDefinition
  let content: Content

  init(_ definition: SchemaDefinition) { self.init(definition, depth: 1) }

  private init(_ definition: SchemaDefinition, depth: Int) {
    self.definition = definition
    do {
      content = try Self.content(of: definition, depth: depth)
    } catch {
      content = .invalid(reason: "\(error)")
    }
  }

  var typeName: String { SchemaTypeNames.name(of: definition.type) }

  /// The error for an invalid definition.
  var malformation: String? {
    guard case .invalid(let reason) = content else { return nil }
    return "Invalid schema definition data for \(typeName) schema: \(reason)"
  }

  /// Whether clients can encode messages even if the broker cannot interpret the definition.
  var needsNoInterpretation: Bool {
    guard definition.data.count <= SchemaLimits.bytes else { return false }
    switch definition.type {
    case .json, .protobuf, .protobufNative: return (try? Self.json(JSONText.withoutComments(definition.data))) != nil
    case .keyValue: return KeyValueDefinition(binary: definition.data) != nil
    default: return false
    }
  }

  /// Parsed again on demand, because only a change of the root message needs its fields.
  var protobufRoot: ProtobufDescriptors.Root? { try? ProtobufDescriptors.root(of: Self.json(definition.data)) }

  /// Whether the definition restricts the versions that follow it.
  var isComparable: Bool {
    switch content {
    case .avro: definition.type != .protobuf
    case .protobuf, .keyValue: true
    case .plain, .jsonSchema, .invalid: false
    }
  }

  /// Whether the two differ at most in spelling.
  func isEquivalent(to other: ParsedSchema) -> Bool {
    guard definition.type == other.definition.type else { return false }
    if definition.isIdentical(to: other.definition) { return true }
    switch (content, other.content) {
    case (.avro(let own), .avro(let others)): return own.isEquivalent(to: others)
    case (.keyValue(let key, let value), .keyValue(let otherKey, let otherValue)):
      return encoding == other.encoding && key.isEquivalent(to: otherKey) && value.isEquivalent(to: otherValue)
    default: return false
    }
  }

  var encoding: String { definition.properties["kv.encoding.type"] ?? "INLINE" }

  private static func content(of schema: SchemaDefinition, depth: Int) throws -> Content {
    try SchemaLimits.check(depth: depth)
    guard schema.data.count <= SchemaLimits.bytes else {
      throw SchemaFault("it has \(schema.data.count) bytes; the limit is \(SchemaLimits.bytes)")
    }
    switch schema.type {
    case .none, .external: return .plain
    case .autoConsume: throw SchemaFault("AUTO_CONSUME is a client-side schema type")
    case .avro, .json, .protobuf: return try structure(json(JSONText.withoutComments(schema.data)), of: schema.type)
    case .protobufNative: return .protobuf(rootMessage: try ProtobufDescriptors.root(of: json(schema.data)).name)
    case .keyValue:
      guard let parts = KeyValueDefinition(binary: schema.data) else {
        throw SchemaFault(#"expected the definitions of a key and a value; in REST, {"key": ..., "value": ...}"#)
      }
      return .keyValue(try part("key", parts.key, of: schema, depth), try part("value", parts.value, of: schema, depth))
    default:
      // The Python client sends `null` with a string.
      guard schema.data.isEmpty || schema.type == .string && schema.data == Array("null".utf8) else {
        throw SchemaFault("this schema type does not have a definition; leave it empty")
      }
      return .plain
    }
  }

  private static func json(_ bytes: [UInt8]) throws -> JSONValue {
    if let mistake = JSONText.mistake(in: bytes) { throw SchemaFault("invalid JSON, \(mistake)") }
    return try JSONValue(parsing: bytes)
  }

  private static func structure(_ json: JSONValue, of type: ProtoSchema.TypeEnum) throws -> Content {
    do {
      var schema: AvroSchema = try AvroParser.parse(json, allowsAnyName: type != .avro)
      if type == .avro, case .array = json { schema.exceedsEarlierParser = true }
      return .avro(schema)
    } catch  where type == .json {
      if json == .null { return .jsonSchema }
      guard case .object(let object) = json, case .string(let kind)? = object["type"],
        ["object", "array", "integer", "number", "any"].contains(kind)
      else { throw error }
      return .jsonSchema
    }
  }

  private static func part(_ role: String, _ data: [UInt8], of schema: SchemaDefinition, _ depth: Int) throws -> Self {
    let name: String = schema.properties["\(role).schema.type"] ?? "BYTES"
    guard let type = SchemaTypeNames.type(named: name) else {
      throw SchemaFault("invalid \(role).schema.type \(name.shown): expected a schema type such as STRING or AVRO")
    }
    var definition: SchemaDefinition = SchemaDefinition(type: type, data: data)
    if type == .keyValue, let text = schema.properties["\(role).schema.properties"], !text.isEmpty {
      guard let properties = try? JSON.decode([String: String].self, from: Array(text.utf8)) else {
        throw SchemaFault("invalid \(role).schema.properties: expected a JSON object of strings")
      }
      definition.properties = properties
    }
    let part: ParsedSchema = ParsedSchema(definition, depth: depth + 1)
    if case .invalid(let reason) = part.content { throw SchemaFault("in the \(name) \(role), \(reason)") }
    return part
  }
}
