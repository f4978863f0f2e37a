import Bytes
import Inputs
import JSONCoding

/// Values on one line of YAML, as plans and exported files show them.
enum FlowText {
  static func of(_ value: JSONValue) -> String {
    switch value {
    case .null: "null"
    case .bool(let flag): "\(flag)"
    case .integer(let number): "\(number)"
    case .number(let number): "\(number)"
    case .string(let text): of(text)
    case .array(let items): "[\(items.map(of).joined(separator: ", "))]"
    case .object(let fields):
      fields.isEmpty
        ? "{}"
        : "{ \(fields.keys.distinctNames.map { "\(key($0)): \(of(fields[$0] ?? .null))" }.joined(separator: ", ")) }"
    }
  }

  /// An entry of a block mapping.
  static func entry(_ name: String, _ value: JSONValue) -> [String] { head(name, " \(of(value))") }

  /// An entry whose value is a block mapping. Empty without lines.
  static func block(_ name: String, _ lines: [String]) -> [String] {
    lines.isEmpty ? [] : head(name, "") + lines.map { "  \($0)" }
  }

  private static func head(_ name: String, _ rest: String) -> [String] {
    let text: String = key(name)
    return text.hasPrefix("?") ? [text, ":\(rest)"] : ["\(text):\(rest)"]
  }

  /// YAML limits a key without `?` to 1,024 characters.
  private static func key(_ name: String) -> String {
    let text: String = of(name)
    return text.utf8.count > 1000 ? "? \(text)" : text
  }

  static func of(_ words: [String]) -> String { of(.array(words.map(JSONValue.string))) }

  /// Quoted unless every YAML reader takes it as this text.
  static func of(_ text: String) -> String {
    let isWord: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./".contains($0)) }
    if isWord, text.first?.isLetter == true, (try? BooleanText.read(text)) == nil, text.lowercased() != "null" {
      return text
    }
    let escaped: [String] = text.unicodeScalars.map { scalar in
      if scalar == "\"" || scalar == "\\" { return "\\\(scalar)" }
      let isVisible: Bool = scalar.properties.isAlphabetic && !scalar.properties.isDefaultIgnorableCodePoint
      guard !(" "..."~").contains(scalar), !isVisible else { return String(scalar) }
      let digits: String = String(scalar.value, radix: 16)
      return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
    }
    return "\"\(escaped.joined())\""
  }
}
