/// Writes paths and URLs so that they stay text in generated code.
enum SourceText {
  /// A string literal for Java, Python and Go. Java would read `\u000a` as the end of the line.
  static func quoted(_ text: String) -> String {
    literal(text, escaping: "\"\\") { "\\" + String($0 + 0o1000, radix: 8).dropFirst() }
  }

  /// A string literal for JavaScript, Rust and YAML, which lack octal escapes.
  static func hexQuoted(_ text: String) -> String { literal(text, escaping: "\"\\", control: hex) }

  /// HAProxy also expands variables.
  static func haproxyQuoted(_ text: String) -> String { literal(text, escaping: "\"\\$", control: hex) }

  /// A value for `java.util.Properties`, in any encoding.
  static func property(_ text: String) -> String {
    text.utf16.map { (unit: UInt16) -> String in
      (0x21..<0x7F).contains(unit) && unit != 0x5C
        ? String(UnicodeScalar(UInt8(unit))) : "\\u\(String(UInt32(unit) + 0x10000, radix: 16).dropFirst())"
    }.joined()
  }

  private static func hex(_ value: UInt32) -> String { "\\x" + String(value + 0x100, radix: 16).dropFirst() }

  private static func literal(_ text: String, escaping special: String, control: (UInt32) -> String) -> String {
    let escaped: [String] = text.unicodeScalars.map { (scalar: Unicode.Scalar) -> String in
      if special.unicodeScalars.contains(scalar) { return "\\\(scalar)" }
      return scalar < " " || scalar == "\u{7F}" ? control(scalar.value) : String(scalar)
    }
    return "\"\(escaped.joined())\""
  }
}
