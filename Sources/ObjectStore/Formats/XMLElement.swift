import Bytes

/// An element of a store's XML response, without its attributes and namespace prefix.
struct XMLElement: Hashable, Sendable {
  var name: String
  var text: String = ""
  var children: [XMLElement] = []

  func child(_ name: String) -> XMLElement? { children.first { $0.name == name } }
  func all(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }
  /// The text of the first child of this name.
  subscript(name: String) -> String? { child(name)?.text }

  /// Parses a response whose root must have the given name.
  static func document(_ name: String, in body: ByteBuffer) throws(ObjectStoreError) -> XMLElement {
    guard let root = XMLReader.read(body), root.name == name else { throw .malformed("a complete \(name) document") }
    return root
  }

  /// Converts the text of a child that must be present.
  func require<Value>(_ name: String, _ convert: (String) -> Value?) throws(ObjectStoreError) -> Value {
    guard let value = self[name].flatMap(convert) else { throw .malformed("a valid \(name) in \(self.name)") }
    return value
  }

  /// Returns a key, an ID or a marker. Callers keep these across pages, so their length is limited.
  func require(_ name: String, upTo bytes: Int = 8 << 10) throws(ObjectStoreError) -> String {
    try require(name) { $0.isEmpty || $0.utf8.count > bytes ? nil : $0 }
  }

  func requireCount(_ name: String) throws(ObjectStoreError) -> Int64 {
    try require(name) { Int64($0).flatMap { $0 >= 0 ? $0 : nil } }
  }

  /// The element as a request body.
  var encoded: String {
    var content: String = ""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "&": content += "&amp;"
      case "<": content += "&lt;"
      case ">": content += "&gt;"
      default: content.unicodeScalars.append(scalar)
      }
    }
    return "<\(name)>\(content)\(children.map(\.encoded).joined())</\(name)>"
  }
}

extension ObjectStoreError {
  /// A response that is cut off or garbled counts as a temporary failure.
  static func malformed(_ expected: String) -> ObjectStoreError {
    ObjectStoreError(.unavailable, "malformed response: expected \(expected)")
  }
}
