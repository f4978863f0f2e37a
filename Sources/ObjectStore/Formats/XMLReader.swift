import Bytes

/// Reads the subset of XML that object stores send. It rejects document types, so no entity is ever expanded.
struct XMLReader {
  static let maximumSize: Int = 16 << 20
  private static let maximumDepth: Int = 16
  private static let maximumElements: Int = 200_000

  private var rest: ArraySlice<UInt8>
  private var elements: Int = 0

  /// Returns nil unless the bytes are one complete document.
  static func read(_ body: ByteBuffer) -> XMLElement? {
    guard body.readableBytes <= maximumSize else { return nil }
    var reader: XMLReader = XMLReader(rest: [UInt8](buffer: body)[...])
    _ = reader.skip("\u{FEFF}")
    guard reader.skipProlog(), let root = reader.element(depth: 1), reader.skipProlog() else { return nil }
    return reader.rest.isEmpty ? root : nil
  }

  /// Skips white space, declarations and comments.
  private mutating func skipProlog() -> Bool {
    while true {
      rest = rest.drop { $0 <= 0x20 }
      guard let end: String = skip("<?") ? "?>" : skip("<!--") ? "-->" : nil else { return true }
      guard take(until: end) != nil else { return false }
    }
  }

  private mutating func element(depth: Int) -> XMLElement? {
    elements += 1
    guard depth <= Self.maximumDepth, elements <= Self.maximumElements, skip("<") else { return nil }
    let tag: ArraySlice<UInt8> = name()
    guard let local = tag.split(separator: UInt8(ascii: ":")).last, tag.first != UInt8(ascii: "!") else { return nil }
    var element: XMLElement = XMLElement(name: String(decoding: local, as: UTF8.self))
    while !skip(">") {
      if skip("/>") { return element }
      guard let byte = rest.popFirst() else { return nil }
      if byte == UInt8(ascii: "\""), take(until: "\"") == nil { return nil }
      if byte == UInt8(ascii: "'"), take(until: "'") == nil { return nil }
    }
    var text: [UInt8] = []
    while !skip("</") {
      guard appendContent(to: &text, children: &element.children, depth: depth) else { return nil }
    }
    guard name() == tag, take(until: ">")?.allSatisfy({ $0 <= 0x20 }) == true else { return nil }
    guard let valid = String(validating: text, as: UTF8.self) else { return nil }
    element.text = valid
    return element
  }

  private mutating func appendContent(to text: inout [UInt8], children: inout [XMLElement], depth: Int) -> Bool {
    if skip("&") {
      guard let scalar = take(until: ";").flatMap(Self.entity) else { return false }
      text += String(scalar).utf8
    } else if rest.first != UInt8(ascii: "<") {
      guard let end = rest.firstIndex(where: { $0 == UInt8(ascii: "<") || $0 == UInt8(ascii: "&") }) else {
        return false
      }
      text += rest[..<end]
      rest = rest[end...]
    } else if skip("<!--") {
      return take(until: "-->") != nil
    } else if skip("<![CDATA[") {
      guard let data = take(until: "]]>") else { return false }
      text += data
    } else {
      guard let child = element(depth: depth + 1) else { return false }
      children.append(child)
    }
    return true
  }

  private static func entity(_ bytes: ArraySlice<UInt8>) -> Unicode.Scalar? {
    let name: String = String(decoding: bytes, as: UTF8.self)
    switch name {
    case "amp": return "&"
    case "lt": return "<"
    case "gt": return ">"
    case "quot": return "\""
    case "apos": return "'"
    default:
      guard name.hasPrefix("#") else { return nil }
      let number: UInt32? = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
      return number.flatMap { Unicode.Scalar($0) }
    }
  }

  private mutating func name() -> ArraySlice<UInt8> {
    let name: ArraySlice<UInt8> = rest.prefix { $0 > 0x20 && $0 != UInt8(ascii: ">") && $0 != UInt8(ascii: "/") }
    rest = rest.dropFirst(name.count)
    return name
  }

  private mutating func skip(_ text: String) -> Bool {
    guard rest.first == text.utf8.first, rest.starts(with: text.utf8) else { return false }
    rest = rest.dropFirst(text.utf8.count)
    return true
  }

  /// Returns the bytes before `end`, and skips both.
  private mutating func take(until end: String) -> ArraySlice<UInt8>? {
    let start: ArraySlice<UInt8> = rest
    while !rest.isEmpty {
      let index: Int = rest.startIndex
      if skip(end) { return start[..<index] }
      rest = rest.dropFirst()
    }
    return nil
  }
}
