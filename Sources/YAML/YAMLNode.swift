/// A value of a YAML document, and where it begins.
package struct YAMLNode: Sendable {
  indirect enum Content: Sendable {
    case scalar(String)
    case sequence([YAMLNode])
    /// In the order of the document.
    case mapping([(key: YAMLNode, value: YAMLNode)])
  }

  var content: Content
  /// Counted from 1.
  package var line: Int
  /// Counted from 1, in characters.
  var column: Int
  /// Whether it is a value that stands there without quotes.
  package internal(set) var isPlain = false

  /// The text of a plain value, whether it is quoted or not.
  package var string: String? {
    if case .scalar(let text) = content { return text }
    return nil
  }

  package var sequence: [YAMLNode]? {
    if case .sequence(let items) = content { return items }
    return nil
  }

  package var mapping: [(key: YAMLNode, value: YAMLNode)]? {
    if case .mapping(let pairs) = content { return pairs }
    return nil
  }

  /// Whether it says that nothing is set: no value at all, `null` or `~`, but not `"null"`.
  package var isNull: Bool {
    switch string {
    case "", "~", "null", "Null", "NULL": isPlain
    default: false
    }
  }

  /// A whole number: `10_000`, `-5`, `0x1f`, `0b11`, `0o17` or `017`.
  package var int: Int? {
    guard var digits = string?.filter({ $0 != "_" })[...] else { return nil }
    let sign = digits.first == "-" ? "-" : ""
    if digits.first == "-" || digits.first == "+" { digits.removeFirst() }
    guard digits.first?.isNumber == true else { return nil }
    for (prefix, radix) in [("0x", 16), ("0b", 2), ("0o", 8)] where digits.hasPrefix(prefix) {
      return Self.int(sign, digits.dropFirst(2), radix)
    }
    return Self.int(sign, digits, digits.hasPrefix("0") && digits.count > 1 ? 8 : 10)
  }

  private static func int(_ sign: String, _ digits: Substring, _ radix: Int) -> Int? {
    guard digits.first != "-", digits.first != "+" else { return nil }
    return Int(sign + digits, radix: radix)
  }
}
