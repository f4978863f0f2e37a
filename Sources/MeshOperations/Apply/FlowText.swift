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
        : "{ \(fields.keys.sorted().map { "\(of($0)): \(of(fields[$0] ?? .null))" }.joined(separator: ", ")) }"
    }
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
      guard !(" "..."~").contains(scalar), !scalar.properties.isAlphabetic else { return String(scalar) }
      let digits: String = String(scalar.value, radix: 16)
      return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
    }
    return "\"\(escaped.joined())\""
  }
}
