import Bytes

/// Writes values as JSON: names in the order of their bytes, and no two of them taken for one.
struct JSONTreeEncoder: Encoder {
  private let node: JSONNode
  let codingPath: [any CodingKey]
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  fileprivate init(_ node: JSONNode, at codingPath: [any CodingKey]) {
    self.node = node
    self.codingPath = codingPath
  }

  /// `value` as a text.
  /// - Parameter isIndented: for people: a line for each value.
  static func encode(_ value: some Encodable, isIndented: Bool = false) throws -> [UInt8] {
    let node = JSONNode()
    try value.encode(to: JSONTreeEncoder(node, at: []))
    var text: [UInt8] = []
    node.write(to: &text, indentation: isIndented ? 0 : nil)
    return text
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    node.becomeObject()
    return KeyedEncodingContainer(JSONFieldWriter<Key>(node: node, codingPath: codingPath))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    node.becomeArray()
    return JSONValueWriter(node: node, codingPath: codingPath)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }
}

/// A value that is being written.
private final class JSONNode {
  enum Content {
    case text(String)
    case string(String)
    case array([JSONNode])
    case object([Name: JSONNode])
  }

  private(set) var content = Content.text("null")

  func set(_ content: Content) { self.content = content }

  /// A value may ask for its fields' container more than once.
  func becomeObject() {
    if case .object = content { return }
    content = .object([:])
  }

  func becomeArray() {
    if case .array = content { return }
    content = .array([])
  }

  func field(_ name: String) -> JSONNode {
    let child = JSONNode()
    guard case .object(var fields) = content else { return child }
    // One reference only: it is changed in place.
    content = .text("null")
    fields[Name(name)] = child
    content = .object(fields)
    return child
  }

  func append() -> JSONNode {
    let child = JSONNode()
    guard case .array(var values) = content else { return child }
    content = .text("null")
    values.append(child)
    content = .array(values)
    return child
  }

  var count: Int {
    if case .array(let values) = content { return values.count }
    return 0
  }

  // MARK: Text

  func write(to text: inout [UInt8], indentation: Int?) {
    switch content {
    case .text(let value): text.append(contentsOf: value.utf8)
    case .string(let value): Self.write(value, to: &text)
    case .array(let values):
      Self.write(values, "[", "]", to: &text, indentation) { $0.write(to: &$1, indentation: $2) }
    case .object(let fields):
      Self.write(fields.sorted { $0.key < $1.key }, "{", "}", to: &text, indentation) { field, text, inner in
        Self.write(field.key.text, to: &text)
        text.append(contentsOf: (inner == nil ? ":" : " : ").utf8)
        field.value.write(to: &text, indentation: inner)
      }
    }
  }

  private static func write<Element>(
    _ elements: [Element], _ open: String, _ close: String, to text: inout [UInt8], _ indentation: Int?,
    _ write: (Element, inout [UInt8], Int?) -> Void
  ) {
    let inner = indentation.map { $0 + 2 }
    func newLine(_ spaces: Int?, _ text: inout [UInt8]) {
      guard let spaces else { return }
      text.append(UInt8(ascii: "\n"))
      text.append(contentsOf: repeatElement(UInt8(ascii: " "), count: spaces))
    }
    text.append(contentsOf: open.utf8)
    for (index, element) in elements.enumerated() {
      if index > 0 { text.append(UInt8(ascii: ",")) }
      newLine(inner, &text)
      write(element, &text, inner)
    }
    if !elements.isEmpty { newLine(indentation, &text) }
    text.append(contentsOf: close.utf8)
  }

  private static func write(_ string: String, to text: inout [UInt8]) {
    text.append(UInt8(ascii: "\""))
    for byte in string.utf8 {
      switch byte {
      case UInt8(ascii: "\""): text.append(contentsOf: #"\""#.utf8)
      case UInt8(ascii: "\\"): text.append(contentsOf: #"\\"#.utf8)
      case 0x08: text.append(contentsOf: #"\b"#.utf8)
      case 0x09: text.append(contentsOf: #"\t"#.utf8)
      case 0x0a: text.append(contentsOf: #"\n"#.utf8)
      case 0x0c: text.append(contentsOf: #"\f"#.utf8)
      case 0x0d: text.append(contentsOf: #"\r"#.utf8)
      case ..<0x20: text.append(contentsOf: (#"\u00"# + (byte < 0x10 ? "0" : "") + String(byte, radix: 16)).utf8)
      default: text.append(byte)
      }
    }
    text.append(UInt8(ascii: "\""))
  }

  // MARK: Values

  func set(_ value: Double) {
    if value.isNaN { return set(.string("NaN")) }
    guard value.isFinite else { return set(.string(value < 0 ? "-Infinity" : "Infinity")) }
    let text = "\(value)"
    set(.text(text.hasSuffix(".0") ? String(text.dropLast(2)) : text))
  }

  func set(_ value: some Encodable, at codingPath: [any CodingKey]) throws {
    try value.encode(to: JSONTreeEncoder(self, at: codingPath))
  }
}

extension JSONTreeEncoder: SingleValueEncodingContainer {
  func encodeNil() { node.set(.text("null")) }
  func encode(_ value: Bool) { node.set(.text("\(value)")) }
  func encode(_ value: String) { node.set(.string(value)) }
  func encode(_ value: Double) { node.set(value) }
  func encode(_ value: Float) { node.set(Double("\(value)") ?? Double(value)) }
  func encode(_ value: Int) { node.set(.text("\(value)")) }
  func encode(_ value: Int8) { node.set(.text("\(value)")) }
  func encode(_ value: Int16) { node.set(.text("\(value)")) }
  func encode(_ value: Int32) { node.set(.text("\(value)")) }
  func encode(_ value: Int64) { node.set(.text("\(value)")) }
  func encode(_ value: UInt) { node.set(.text("\(value)")) }
  func encode(_ value: UInt8) { node.set(.text("\(value)")) }
  func encode(_ value: UInt16) { node.set(.text("\(value)")) }
  func encode(_ value: UInt32) { node.set(.text("\(value)")) }
  func encode(_ value: UInt64) { node.set(.text("\(value)")) }
  func encode(_ value: some Encodable) throws { try node.set(value, at: codingPath) }
}

private struct JSONFieldWriter<Key: CodingKey>: KeyedEncodingContainerProtocol {
  let node: JSONNode
  let codingPath: [any CodingKey]

  private func field(_ key: any CodingKey) -> JSONNode { node.field(key.stringValue) }

  private func encoder(_ key: any CodingKey) -> JSONTreeEncoder { JSONTreeEncoder(field(key), at: codingPath + [key]) }

  func encodeNil(forKey key: Key) { field(key).set(.text("null")) }
  func encode(_ value: Bool, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: String, forKey key: Key) { field(key).set(.string(value)) }
  func encode(_ value: Double, forKey key: Key) { field(key).set(value) }
  func encode(_ value: Float, forKey key: Key) { field(key).set(Double("\(value)") ?? Double(value)) }
  func encode(_ value: Int, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: Int8, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: Int16, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: Int32, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: Int64, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: UInt, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: UInt8, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: UInt16, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: UInt32, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: UInt64, forKey key: Key) { field(key).set(.text("\(value)")) }
  func encode(_ value: some Encodable, forKey key: Key) throws {
    try field(key).set(value, at: codingPath + [key])
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) -> KeyedEncodingContainer<Nested> { encoder(key).container(keyedBy: type) }

  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { encoder(key).unkeyedContainer() }
  func superEncoder() -> any Encoder { encoder(JSONPlace(stringValue: "super")) }
  func superEncoder(forKey key: Key) -> any Encoder { encoder(key) }
}

private struct JSONValueWriter: UnkeyedEncodingContainer {
  let node: JSONNode
  let codingPath: [any CodingKey]
  var count: Int { node.count }

  private func encoder() -> JSONTreeEncoder {
    let path = codingPath + [JSONPlace(intValue: count)]
    return JSONTreeEncoder(node.append(), at: path)
  }

  func encodeNil() { node.append().set(.text("null")) }
  func encode(_ value: Bool) { node.append().set(.text("\(value)")) }
  func encode(_ value: String) { node.append().set(.string(value)) }
  func encode(_ value: Double) { node.append().set(value) }
  func encode(_ value: Float) { node.append().set(Double("\(value)") ?? Double(value)) }
  func encode(_ value: Int) { node.append().set(.text("\(value)")) }
  func encode(_ value: Int8) { node.append().set(.text("\(value)")) }
  func encode(_ value: Int16) { node.append().set(.text("\(value)")) }
  func encode(_ value: Int32) { node.append().set(.text("\(value)")) }
  func encode(_ value: Int64) { node.append().set(.text("\(value)")) }
  func encode(_ value: UInt) { node.append().set(.text("\(value)")) }
  func encode(_ value: UInt8) { node.append().set(.text("\(value)")) }
  func encode(_ value: UInt16) { node.append().set(.text("\(value)")) }
  func encode(_ value: UInt32) { node.append().set(.text("\(value)")) }
  func encode(_ value: UInt64) { node.append().set(.text("\(value)")) }
  func encode(_ value: some Encodable) throws { try value.encode(to: encoder()) }

  func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
    encoder().container(keyedBy: type)
  }

  func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { encoder().unkeyedContainer() }
  func superEncoder() -> any Encoder { encoder() }
}
