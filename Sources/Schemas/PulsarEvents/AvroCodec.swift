import Bytes
import Catalog
import JSONCoding

/// Converts between Avro's binary encoding and JSON values, for Pulsar's policy events. It does not support `bytes` and
/// `fixed`, which these events do not contain.
package struct AvroCodec: Sendable {
  private let document: AvroSchema

  package init(schema: [UInt8]) throws { document = try AvroParser.parse(JSON.decode(JSONValue.self, from: schema)) }

  /// Whether any record of the schema has this field.
  func hasField(_ name: String) -> Bool {
    document.types.values.contains { type in
      guard case .record(let fields, _) = type else { return false }
      return fields.contains { $0.name.text == name }
    }
  }

  /// A union becomes the value of its branch. Null fields of records are left out.
  package func decode(_ bytes: [UInt8]) throws(BrokerError) -> JSONValue {
    var reader: AvroReader = AvroReader(document: document, rest: bytes[...])
    let value: JSONValue = try reader.read(document.root, depth: 0)
    guard reader.rest.isEmpty else { throw .badRequest("invalid Avro data: \(reader.rest.count) bytes are left over") }
    return value
  }

  /// Fields that the schema lacks are dropped. A field that the value lacks is written as null, zero or false.
  package func encode(_ value: JSONValue) throws(BrokerError) -> [UInt8] {
    var writer: AvroWriter = AvroWriter(document: document)
    try writer.write(value, as: document.root, field: "the value")
    return writer.bytes
  }
}

private struct AvroReader {
  private static let maximumDepth: Int = 32

  let document: AvroSchema
  var rest: ArraySlice<UInt8>
  /// Nulls and records take no bytes, so the length of the input does not bound the work.
  var valuesLeft: Int = 200_000

  mutating func read(_ schema: AvroSchema.Node, depth: Int) throws(BrokerError) -> JSONValue {
    valuesLeft -= 1
    guard depth < Self.maximumDepth, valuesLeft > 0 else { throw .badRequest("the Avro data is too deep or too large") }
    switch schema {
    case .primitive(.null, _): return .null
    case .primitive(.boolean, _): return .bool(try littleEndian(1) != 0)
    case .primitive(.int, _), .primitive(.long, _): return .integer(try long())
    case .primitive(.float, _): return .number(Double(Float(bitPattern: UInt32(try littleEndian(4)))))
    case .primitive(.double, _): return .number(Double(bitPattern: try littleEndian(8)))
    case .primitive(.string, _): return .string(try string())
    case .union(let branches, _): return try read(choose(from: branches), depth: depth + 1)
    case .named(let type):
      if case .enumeration(let symbols, _)? = document.types[type] { return .string(try choose(from: symbols).text) }
      guard case .record(let fields, _)? = document.types[type] else {
        throw .badRequest("unsupported Avro type fixed")
      }
      var object: NameMap<JSONValue> = [:]
      for field in fields {
        let value: JSONValue = try read(field.type, depth: depth + 1)
        if value != .null { object[field.name.text] = value }
      }
      return .object(object)
    case .array(let item, _):
      var items: [JSONValue] = []
      while let count = try block() {
        for _ in 0..<count { items.append(try read(item, depth: depth + 1)) }
      }
      return .array(items)
    case .map(let item, _):
      var object: NameMap<JSONValue> = [:]
      while let count = try block() {
        for _ in 0..<count {
          let key: String = try string()
          object[key] = try read(item, depth: depth + 1)
        }
      }
      return .object(object)
    case .primitive(.bytes, _): throw .badRequest("unsupported Avro type bytes")
    }
  }

  /// The number of items in the next block; nil after the last block.
  private mutating func block() throws(BrokerError) -> UInt64? {
    let count: Int64 = try long()
    // A negative count is followed by the size of the block.
    if count < 0 { _ = try long() }
    return count == 0 ? nil : count.magnitude
  }

  private mutating func choose<Choice>(from choices: [Choice]) throws(BrokerError) -> Choice {
    let index: Int = Int(try long())
    guard choices.indices.contains(index) else {
      throw .badRequest("invalid Avro data: index \(index) is out of range")
    }
    return choices[index]
  }

  private mutating func string() throws(BrokerError) -> String {
    String(decoding: try take(Int(long())), as: UTF8.self)
  }

  private mutating func long() throws(BrokerError) -> Int64 {
    var bits: UInt64 = 0
    for shift in stride(from: 0, to: 64, by: 7) {
      let byte: UInt64 = try littleEndian(1)
      bits |= (byte & 0x7f) << shift
      if byte < 0x80 { return Int64(bits >> 1) ^ -Int64(bits & 1) }
    }
    throw .badRequest("invalid Avro data: a number has more than 64 bits")
  }

  private mutating func littleEndian(_ count: Int) throws(BrokerError) -> UInt64 {
    try take(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }

  private mutating func take(_ count: Int) throws(BrokerError) -> ArraySlice<UInt8> {
    guard (0...rest.count).contains(count) else { throw .badRequest("invalid Avro data: it is truncated") }
    defer { rest = rest.dropFirst(count) }
    return rest.prefix(count)
  }
}

private struct AvroWriter {
  let document: AvroSchema
  var bytes: [UInt8] = []

  mutating func write(_ value: JSONValue, as schema: AvroSchema.Node, field name: String) throws(BrokerError) {
    var mismatch: BrokerError { .badRequest("the value of \(name) is not valid in Pulsar's schema") }
    switch (schema, value) {
    case (.primitive(.null, _), .null): break
    case (.primitive(.boolean, _), .null), (.primitive(.int, _), .null), (.primitive(.long, _), .null): bytes.append(0)
    case (.primitive(.boolean, _), .bool(let flag)): bytes.append(flag ? 1 : 0)
    case (.primitive(.int, _), .integer(let number)) where Int32(exactly: number) != nil: long(Int(number))
    case (.primitive(.long, _), .integer(let number)): long(Int(number))
    case (.primitive(.double, _), .integer(let number)): littleEndian(Double(number).bitPattern)
    case (.primitive(.double, _), .number(let number)): littleEndian(number.bitPattern)
    case (.primitive(.float, _), .number(let number)): littleEndian(Float(number).bitPattern)
    case (.primitive(.string, _), .string(let text)): string(text)
    case (.named(let type), .string(let symbol)):
      guard case .enumeration(let symbols, _)? = document.types[type], let index = symbols.firstIndex(of: Name(symbol))
      else { throw mismatch }
      long(index)
    case (.union(let branches, _), _):
      guard let index = branches.firstIndex(where: { ($0.name.text == "null") == (value == .null) }) else {
        throw mismatch
      }
      long(index)
      try write(value, as: branches[index], field: name)
    case (.named(let type), .object(let object)):
      guard case .record(let fields, _)? = document.types[type] else { throw mismatch }
      for field in fields { try write(object[field.name.text] ?? .null, as: field.type, field: field.name.text) }
    case (.array(let type, _), .array(let items)):
      if !items.isEmpty { long(items.count) }
      for item in items { try write(item, as: type, field: name) }
      long(0)
    case (.map(let type, _), .object(let object)):
      if !object.isEmpty { long(object.count) }
      for (key, item) in object.sorted(by: { $0.key < $1.key }) {
        string(key)
        try write(item, as: type, field: name)
      }
      long(0)
    default: throw mismatch
    }
  }

  private mutating func long(_ number: Int) {
    var bits: UInt = UInt(bitPattern: (number << 1) ^ (number >> 63))
    while bits >= 0x80 {
      bytes.append(UInt8(bits & 0x7f) | 0x80)
      bits >>= 7
    }
    bytes.append(UInt8(bits))
  }

  private mutating func string(_ text: String) {
    long(text.utf8.count)
    bytes += text.utf8
  }

  private mutating func littleEndian(_ bits: some FixedWidthInteger) {
    bytes += withUnsafeBytes(of: bits.littleEndian) { Array($0) }
  }
}
