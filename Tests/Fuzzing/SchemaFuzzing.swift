import Bytes
import Catalog
import FoundationEssentials
import JSONCoding
import PulsarWire
@testable import Schemas

/// The schemas that clients send.
enum SchemaFuzzing {
  /// Lines of a schema, another version of it, and a value in Avro's JSON or binary encoding.
  static func avro(_ bytes: [UInt8]) throws {
    let lines = bytes.split(separator: 10, maxSplits: 2, omittingEmptySubsequences: false).map { Array($0) } + [[], []]
    guard let schema = parse(lines[0]) else { throw Refusal() }
    precondition(parse([32] + lines[0] + [9])?.isEquivalent(to: schema) == true, "white space changes the schema")
    // An alias can make a schema unable to read its own data, as in Avro's Java library.
    if schema.typeAliases.isEmpty, schema.fieldAliases.isEmpty {
      precondition(reads(schema, schema, .strict), "a schema cannot read its own data")
    }
    if let other = parse(lines[1]) {
      precondition(schema.isEquivalent(to: other) == other.isEquivalent(to: schema), "equivalence is one-sided")
      for (reader, writer) in [(schema, other), (other, schema)] {
        let isAccepted = reads(reader, writer, .lenient)
        precondition(isAccepted || !reads(reader, writer, .strict), "a region would refuse what another accepts")
      }
    }
    guard let codec = try? AvroCodec(schema: lines[0]) else { return }
    if let value = try? codec.decode(lines[2]) { _ = try? codec.encode(value) }
    guard let value = try? JSONValue(parsing: lines[2]), let written = try? AvroJSONEncoder(schema).encode(value) else {
      return
    }
    do {
      _ = try codec.decode(written)
    } catch {
      // The decoder supports fewer types and less depth than the encoder.
      precondition(!error.message.hasPrefix("invalid Avro data"), "an encoded value is not read back")
    }
  }

  private static func parse(_ data: [UInt8]) -> AvroSchema? {
    guard case .avro(let schema) = ParsedSchema(SchemaDefinition(type: .avro, data: data)).content else { return nil }
    return schema
  }

  private static func reads(_ reader: AvroSchema, _ writer: AvroSchema, _ rules: SchemaRules) -> Bool {
    AvroResolution.objection(reader: reader, writer: writer, rules: rules) == nil
  }

  /// A `FileDescriptorSet` whose file `a` defines the message `M`. No fuzzer would keep its Base64 intact.
  static func descriptors(_ bytes: [UInt8]) throws {
    _ = ParsedSchema(SchemaDefinition(type: .protobufNative, data: bytes))
    guard let root = rootMessage(bytes) else { throw Refusal() }
    precondition(root.unqualified == Name("M"), "another message is the root")
    precondition(rootMessage(bytes + [0xf8, 0x07, 1]) == root, "an unknown field changes the schema")
    precondition(rootMessage(bytes + bytes) == root, "repeated files change the schema")
    precondition(rootMessage(bytes + [10, 5, 10]) == nil, "a truncated file is accepted")
    precondition(rootMessage(bytes, named: "M.") != root, "a message is found by another name")
  }

  private static func rootMessage(_ set: [UInt8], named name: String = "M") -> Name? {
    let json = """
      {"fileDescriptorSet":"\(Data(set).base64EncodedString())",
       "rootMessageTypeName":"\(name)","rootFileDescriptorName":"a"}
      """
    let schema = ParsedSchema(SchemaDefinition(type: .protobufNative, data: Array(json.utf8)))
    guard case .protobuf(let root) = schema.content else { return nil }
    return root
  }
}
