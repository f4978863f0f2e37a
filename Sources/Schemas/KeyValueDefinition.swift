import Inputs
import JSONCoding

/// The two definitions of a KEY_VALUE schema.
///
/// Clients and the registry put a 32-bit length before each. The REST API uses `{"key": …, "value": …}`, with `""` for a
/// type that has no definition.
package struct KeyValueDefinition: Equatable, Sendable {
  private static let absent: [UInt8] = Array(#""""#.utf8)

  var key: [UInt8]
  var value: [UInt8]

  private init(key: [UInt8], value: [UInt8]) { (self.key, self.value) = (key, value) }

  /// A schema whose keys are stored as message keys.
  package static func separated(key: SchemaDefinition, value: SchemaDefinition) throws -> SchemaDefinition {
    var properties: [String: String] = ["kv.encoding.type": "SEPARATED"]
    for (role, part) in [("key", key), ("value", value)] {
      let type: String = part.type == .none ? "BYTES" : SchemaTypeNames.name(of: part.type)
      properties["\(role).schema.name"] = type
      properties["\(role).schema.type"] = type
      properties["\(role).schema.properties"] = String(decoding: try JSON.encode(part.properties), as: UTF8.self)
    }
    return SchemaDefinition(
      type: .keyValue, data: Self(key: key.data, value: value.data).binary, properties: properties)
  }

  package init?(binary: [UInt8]) {
    var rest: ArraySlice<UInt8> = binary[...]
    func next() -> [UInt8]? {
      guard rest.count >= 4 else { return nil }
      let word: UInt32 = rest.prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
      // The C++ client writes -1 for an empty definition.
      let count: Int = word == .max ? 0 : Int(word)
      guard count <= rest.count - 4 else { return nil }
      defer { rest = rest.dropFirst(4 + count) }
      return Array(rest.dropFirst(4).prefix(count))
    }
    guard let key = next(), let value = next() else { return nil }
    (self.key, self.value) = (key, value)
  }

  package init?(json: [UInt8]) {
    guard let text = Self.compact(json), text.bytes.first == UInt8(ascii: "{") else { return nil }
    func member(_ name: String) -> [UInt8]? {
      let prefix: [UInt8] = Array("\"\(name)\":".utf8)
      guard let range = text.members.last(where: { text.bytes[$0].starts(with: prefix) }) else { return nil }
      let value: [UInt8] = Array(text.bytes[range].dropFirst(prefix.count))
      return value == Self.absent ? [] : value
    }
    guard let key = member("key"), let value = member("value") else { return nil }
    (self.key, self.value) = (key, value)
  }

  package var binary: [UInt8] {
    [key, value].flatMap { part in withUnsafeBytes(of: UInt32(clamping: part.count).bigEndian) { Array($0) } + part }
  }

  /// Nil if a definition is not JSON.
  package var json: String? {
    let parts: [String] = [key, value].compactMap { part in
      Self.compact(part.isEmpty ? Self.absent : part).map { String(decoding: $0.bytes, as: UTF8.self) }
    }
    return parts.count == 2 ? #"{"key":\#(parts[0]),"value":\#(parts[1])}"# : nil
  }

  /// JSON without white space, and the ranges of its top-level members. Encoding a parsed value would reorder the keys,
  /// and Pulsar recognizes a key-value schema by its bytes.
  private static func compact(_ json: [UInt8]) -> (bytes: [UInt8], members: [Range<Int>])? {
    let source: [UInt8] = JSONText.withoutComments(json)
    guard (try? JSONValue(parsing: source)) != nil else { return nil }
    var (bytes, members): ([UInt8], [Range<Int>]) = ([], [])
    var (depth, isInString, isEscaped): (Int, Bool, Bool) = (0, false, false)
    for byte in source where isInString || byte > 0x20 {
      let sign: Unicode.Scalar = Unicode.Scalar(byte)
      if sign == "\"", !isEscaped { isInString.toggle() }
      isEscaped = sign == "\\" && !isEscaped
      if !isInString {
        if depth == 1, sign == "," || sign == "}" { members.append((members.last?.upperBound ?? 0) + 1..<bytes.count) }
        if sign == "{" || sign == "[" { depth += 1 }
        if sign == "}" || sign == "]" { depth -= 1 }
      }
      bytes.append(byte)
    }
    return (bytes, members)
  }
}
