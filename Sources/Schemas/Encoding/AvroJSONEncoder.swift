import Bytes
import Inputs
import JSONCoding

/// Converts a value from Avro's JSON encoding to its binary encoding.
struct AvroJSONEncoder {
  /// Bounds the search for each value's branch.
  private static let maximumBranches: Int = 64

  private let document: AvroSchema
  private let symbolIndices: [Name: [Name: Int]]
  private var bytes: [UInt8] = []

  init(_ document: AvroSchema) {
    self.document = document
    symbolIndices = document.types.compactMapValues { type in
      guard case .enumeration(let symbols, _) = type else { return nil }
      return Dictionary(zip(symbols, 0...)) { first, _ in first }
    }
  }

  func encode(_ value: JSONValue) throws(InputError) -> [UInt8] {
    var encoder: AvroJSONEncoder = self
    try encoder.write(value, as: document.root, in: "value")
    return encoder.bytes
  }

  /// Each step descends into `value`, so its depth bounds the recursion.
  private mutating func write(_ value: JSONValue, as schema: AvroSchema.Node, in field: String) throws(InputError) {
    func mismatch(_ expected: String) -> InputError { InputError("\(field.shown) must be \(expected)") }
    switch (schema, value) {
    case (.primitive(let type, _), _):
      guard write(value, asPrimitive: type) else { throw mismatch("of the type \(type)") }
    case (.named(let name), _):
      switch (document.types[name], value) {
      case (.record(let fields, _), .object(let object)):
        for member in fields {
          guard let item = object[member.name.text] else {
            throw InputError("the field \(member.name.text.shown) is missing")
          }
          try write(item, as: member.type, in: member.name.text)
        }
        guard object.count <= fields.count else { throw mismatch("an object with only the fields of its record") }
      case (.enumeration, .string(let symbol)):
        guard let index = symbolIndices[name]?[Name(symbol)] else { throw mismatch("a symbol of its enum") }
        write(index)
      case (.fixed(let size, _), .string(let text)):
        guard let raw = Self.latin1(text), raw.count == size else { throw mismatch("a string of \(size) bytes") }
        bytes += raw
      default: throw mismatch("of the type \(name.text.shown)")
      }
    case (.array(let type, _), .array(let items)):
      if !items.isEmpty { write(items.count) }
      for item in items { try write(item, as: type, in: field) }
      write(0)
    case (.map(let type, _), .object(let object)):
      if !object.isEmpty { write(object.count) }
      for (key, item) in object.sorted(by: { $0.key < $1.key }) {
        write(counted: key.utf8)
        try write(item, as: type, in: field)
      }
      write(0)
    case (.union(let branches, _), _):
      guard branches.count <= Self.maximumBranches else {
        throw mismatch("a union of at most \(Self.maximumBranches) branches")
      }
      var branch: (key: String, value: JSONValue)? = value == .null ? ("null", .null) : nil
      if case .object(let object) = value, object.count == 1 { branch = object.makeIterator().next() }
      guard let branch, let index = branches.firstIndex(where: { $0.name == Name(branch.key) }) else {
        throw mismatch(#"a branch of its union, written as null or {"TYPE": VALUE}"#)
      }
      write(index)
      try write(branch.value, as: branches[index], in: field)
    default: throw mismatch("of the type \(schema.name.text.shown)")
    }
  }

  private mutating func write(_ value: JSONValue, asPrimitive type: AvroSchema.Primitive) -> Bool {
    switch (type, value) {
    case (.null, .null): break
    case (.boolean, .bool(let flag)): bytes.append(flag ? 1 : 0)
    case (.int, .integer(let number)) where Int32(exactly: number) != nil, (.long, .integer(let number)):
      write(Int(number))
    case (.float, .integer(let number)), (.double, .integer(let number)):
      return write(.number(Double(number)), asPrimitive: type)
    case (.float, .number(let number)): bytes += withUnsafeBytes(of: Float(number).bitPattern.littleEndian, Array.init)
    case (.double, .number(let number)): bytes += withUnsafeBytes(of: number.bitPattern.littleEndian, Array.init)
    case (.string, .string(let text)): write(counted: text.utf8)
    case (.bytes, .string(let text)):
      guard let raw = Self.latin1(text) else { return false }
      write(counted: raw)
    default: return false
    }
    return true
  }

  /// A zigzag varint.
  private mutating func write(_ number: Int) {
    var rest: UInt = UInt(bitPattern: (number &<< 1) ^ (number >> 63))
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  private mutating func write(counted raw: some Collection<UInt8>) {
    write(raw.count)
    bytes += raw
  }

  private static func latin1(_ text: String) -> [UInt8]? {
    text.utf16.allSatisfy { $0 < 256 } ? text.utf16.map { UInt8($0) } : nil
  }
}
