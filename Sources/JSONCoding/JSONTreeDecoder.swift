import Bytes
import Inputs

/// Makes values of a ``JSONTree``. Failures are `DecodingError`s, as of any decoder.
struct JSONTreeDecoder: Decoder {
  let tree: JSONTree
  let codingPath: [any CodingKey]
  /// Whether scalars are converted as Pulsar's REST API does: `"7"` and `7.5` to 7, `1` to true, `7` to "7".
  let takesQuoted: Bool
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  init(_ tree: JSONTree, at codingPath: [any CodingKey] = [], takesQuoted: Bool = false) {
    self.tree = tree
    self.codingPath = codingPath
    self.takesQuoted = takesQuoted
  }

  /// The value that a text stands for.
  static func decode<Value: Decodable>(
    _ type: Value.Type, from bytes: [UInt8], takesQuoted: Bool = false
  ) throws -> Value {
    let tree: JSONTree
    do throws(JSONSyntaxError) {
      tree = try JSONParser.parse(bytes)
    } catch {
      throw DecodingError.dataCorrupted(
        .init(codingPath: [], debugDescription: "The text is not valid JSON: \(error)", underlyingError: error))
    }
    return try Value(from: JSONTreeDecoder(tree, takesQuoted: takesQuoted))
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    KeyedDecodingContainer(JSONFields<Key>(fields: try fields(), codingPath: codingPath, takesQuoted: takesQuoted))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard case .array(let values) = tree else { throw mismatch([Any].self) }
    return JSONValues(values: values, codingPath: codingPath, takesQuoted: takesQuoted)
  }

  func singleValueContainer() throws -> any SingleValueDecodingContainer { self }

  private func fields() throws -> [Name: JSONTree] {
    guard case .object(let fields) = tree else { throw mismatch([String: Any].self) }
    return fields
  }

  private func mismatch(_ type: Any.Type) -> DecodingError {
    if case .null = tree {
      return .valueNotFound(type, .init(codingPath: codingPath, debugDescription: "The value is null."))
    }
    return .typeMismatch(type, .init(codingPath: codingPath, debugDescription: "The value has the wrong type."))
  }
}

extension JSONTreeDecoder: SingleValueDecodingContainer {
  func decodeNil() -> Bool {
    if case .null = tree { return true }
    return false
  }

  func decode(_ type: Bool.Type) throws -> Bool {
    switch tree {
    case .bool(let value): return value
    case .number(let text) where takesQuoted:
      guard let number = Int64(text) else { throw mismatch(type) }
      return number != 0
    case .string(let text) where takesQuoted:
      switch text.trimmed.lowercased() {
      case "true": return true
      case "false": return false
      default: throw mismatch(type)
      }
    default: throw mismatch(type)
    }
  }

  func decode(_ type: String.Type) throws -> String {
    switch tree {
    case .string(let value): return value
    case .number(let text) where takesQuoted: return text
    case .bool(let value) where takesQuoted: return "\(value)"
    default: throw mismatch(type)
    }
  }

  func decode(_ type: Double.Type) throws -> Double {
    switch tree {
    // What JSON has no number for.
    case .string("Infinity"): return .infinity
    case .string("-Infinity"): return -.infinity
    case .string("NaN"): return .nan
    case .string(let text) where takesQuoted:
      guard let value = Double(text.trimmed), value.isFinite else { throw mismatch(type) }
      return value
    case .number(let text):
      guard let value = Double(text), value.isFinite else { throw unrepresentable(text) }
      return value
    default: throw mismatch(type)
    }
  }

  func decode(_ type: Float.Type) throws -> Float { Float(try decode(Double.self)) }

  func decode(_ type: Int.Type) throws -> Int { try integer(type) }
  func decode(_ type: Int8.Type) throws -> Int8 { try integer(type) }
  func decode(_ type: Int16.Type) throws -> Int16 { try integer(type) }
  func decode(_ type: Int32.Type) throws -> Int32 { try integer(type) }
  func decode(_ type: Int64.Type) throws -> Int64 { try integer(type) }
  func decode(_ type: UInt.Type) throws -> UInt { try integer(type) }
  func decode(_ type: UInt8.Type) throws -> UInt8 { try integer(type) }
  func decode(_ type: UInt16.Type) throws -> UInt16 { try integer(type) }
  func decode(_ type: UInt32.Type) throws -> UInt32 { try integer(type) }
  func decode(_ type: UInt64.Type) throws -> UInt64 { try integer(type) }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try Value(from: self) }

  /// A whole number, also one that is written as `1.0` or `1e3`.
  private func integer<Value: FixedWidthInteger>(_ type: Value.Type) throws -> Value {
    if takesQuoted, case .string(let text) = tree, let value = Value(text.trimmed) { return value }
    guard case .number(let text) = tree else { throw mismatch(type) }
    if let value = Value(text) { return value }
    guard var double = Double(text) else { throw unrepresentable(text) }
    // A fraction never becomes 0, which means "unlimited" or "keep nothing" in most policies.
    if takesQuoted, abs(double) >= 1 { double.round(.towardZero) }
    guard let value = Value(exactly: double) else { throw unrepresentable(text) }
    return value
  }

  private func unrepresentable(_ text: String) -> DecodingError {
    .dataCorrupted(.init(codingPath: codingPath, debugDescription: "the number \(text) is not valid for this field"))
  }
}

/// The place of a value in a list, or of what stands for a whole.
struct JSONPlace: CodingKey {
  var stringValue: String
  var intValue: Int?

  init(stringValue: String) { self.stringValue = stringValue }

  init(intValue: Int) {
    stringValue = "Index \(intValue)"
    self.intValue = intValue
  }
}

private struct JSONFields<Key: CodingKey>: KeyedDecodingContainerProtocol {
  let fields: [Name: JSONTree]
  let codingPath: [any CodingKey]
  let takesQuoted: Bool

  var allKeys: [Key] { fields.keys.compactMap { Key(stringValue: $0.text) } }

  func contains(_ key: Key) -> Bool { fields[Name(key.stringValue)] != nil }

  private func value(_ key: any CodingKey) throws -> JSONTreeDecoder {
    guard let value = fields[Name(key.stringValue)] else {
      throw DecodingError.keyNotFound(key, .init(codingPath: codingPath, debugDescription: "The field is missing."))
    }
    return JSONTreeDecoder(value, at: codingPath + [key], takesQuoted: takesQuoted)
  }

  func decodeNil(forKey key: Key) throws -> Bool { try value(key).decodeNil() }

  func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool { try value(key).decode(type) }
  func decode(_ type: String.Type, forKey key: Key) throws -> String { try value(key).decode(type) }
  func decode(_ type: Double.Type, forKey key: Key) throws -> Double { try value(key).decode(type) }
  func decode(_ type: Float.Type, forKey key: Key) throws -> Float { try value(key).decode(type) }
  func decode(_ type: Int.Type, forKey key: Key) throws -> Int { try value(key).decode(type) }
  func decode(_ type: Int8.Type, forKey key: Key) throws -> Int8 { try value(key).decode(type) }
  func decode(_ type: Int16.Type, forKey key: Key) throws -> Int16 { try value(key).decode(type) }
  func decode(_ type: Int32.Type, forKey key: Key) throws -> Int32 { try value(key).decode(type) }
  func decode(_ type: Int64.Type, forKey key: Key) throws -> Int64 { try value(key).decode(type) }
  func decode(_ type: UInt.Type, forKey key: Key) throws -> UInt { try value(key).decode(type) }
  func decode(_ type: UInt8.Type, forKey key: Key) throws -> UInt8 { try value(key).decode(type) }
  func decode(_ type: UInt16.Type, forKey key: Key) throws -> UInt16 { try value(key).decode(type) }
  func decode(_ type: UInt32.Type, forKey key: Key) throws -> UInt32 { try value(key).decode(type) }
  func decode(_ type: UInt64.Type, forKey key: Key) throws -> UInt64 { try value(key).decode(type) }

  func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
    try Value(from: value(key))
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) throws -> KeyedDecodingContainer<Nested> { try value(key).container(keyedBy: type) }

  func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
    try value(key).unkeyedContainer()
  }

  func superDecoder() throws -> any Decoder { try value(JSONPlace(stringValue: "super")) }
  func superDecoder(forKey key: Key) throws -> any Decoder { try value(key) }
}

private struct JSONValues: UnkeyedDecodingContainer {
  let values: [JSONTree]
  let codingPath: [any CodingKey]
  let takesQuoted: Bool
  private(set) var currentIndex = 0

  init(values: [JSONTree], codingPath: [any CodingKey], takesQuoted: Bool) {
    self.values = values
    self.codingPath = codingPath
    self.takesQuoted = takesQuoted
  }

  var count: Int? { values.count }
  var isAtEnd: Bool { currentIndex == values.count }

  /// Hands the next value to `read`, and passes over it if that succeeds.
  private mutating func next<Value>(_ read: (JSONTreeDecoder) throws -> Value) throws -> Value {
    let path = codingPath + [JSONPlace(intValue: currentIndex)]
    guard !isAtEnd else {
      throw DecodingError.valueNotFound(
        Value.self, .init(codingPath: path, debugDescription: "The list has too few elements."))
    }
    let value = try read(JSONTreeDecoder(values[currentIndex], at: path, takesQuoted: takesQuoted))
    currentIndex += 1
    return value
  }

  mutating func decodeNil() throws -> Bool {
    guard !isAtEnd, case .null = values[currentIndex] else { return false }
    currentIndex += 1
    return true
  }

  mutating func decode(_ type: Bool.Type) throws -> Bool { try next { try $0.decode(type) } }
  mutating func decode(_ type: String.Type) throws -> String { try next { try $0.decode(type) } }
  mutating func decode(_ type: Double.Type) throws -> Double { try next { try $0.decode(type) } }
  mutating func decode(_ type: Float.Type) throws -> Float { try next { try $0.decode(type) } }
  mutating func decode(_ type: Int.Type) throws -> Int { try next { try $0.decode(type) } }
  mutating func decode(_ type: Int8.Type) throws -> Int8 { try next { try $0.decode(type) } }
  mutating func decode(_ type: Int16.Type) throws -> Int16 { try next { try $0.decode(type) } }
  mutating func decode(_ type: Int32.Type) throws -> Int32 { try next { try $0.decode(type) } }
  mutating func decode(_ type: Int64.Type) throws -> Int64 { try next { try $0.decode(type) } }
  mutating func decode(_ type: UInt.Type) throws -> UInt { try next { try $0.decode(type) } }
  mutating func decode(_ type: UInt8.Type) throws -> UInt8 { try next { try $0.decode(type) } }
  mutating func decode(_ type: UInt16.Type) throws -> UInt16 { try next { try $0.decode(type) } }
  mutating func decode(_ type: UInt32.Type) throws -> UInt32 { try next { try $0.decode(type) } }
  mutating func decode(_ type: UInt64.Type) throws -> UInt64 { try next { try $0.decode(type) } }

  mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try Value(from: $0) } }

  mutating func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) throws -> KeyedDecodingContainer<Nested> { try next { try $0.container(keyedBy: type) } }

  mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
    try next { try $0.unkeyedContainer() }
  }

  mutating func superDecoder() throws -> any Decoder { try next { $0 } }
}
