import Bytes
import Credentials

/// Redacts Prometheus text one label value at a time, so that no name can damage a series. Unprintable characters are escaped.
struct MetricsRedactor {
  private static let quote: UInt8 = UInt8(ascii: "\"")
  private static let backslash: UInt8 = UInt8(ascii: "\\")
  private static let newline: UInt8 = UInt8(ascii: "\n")

  private let redactor: Redactor
  /// Most label values occur in many series.
  private var cleaned: [ArraySlice<UInt8>: [UInt8]] = [:]

  init(_ redactor: Redactor) { self.redactor = redactor }

  mutating func redact(_ text: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    for line in text.split(separator: Self.newline) {
      // A comment, a series without labels, or something that is not Prometheus text.
      guard line.first?.isWordByte == true, line.drop(while: \.isWordByte).first == UInt8(ascii: "{")
      else {
        result += String(printable: redactor.redact(lines: Array(line))).utf8
        result.append(Self.newline)
        continue
      }
      var rest: ArraySlice<UInt8> = line
      while let start: Int = rest.firstIndex(of: Self.quote) {
        result += rest[...start]
        let value: ArraySlice<UInt8> = Self.value(in: rest[(start + 1)...])
        // A topic's property can be a label, so its name may mark a secret.
        if !value.isEmpty, SecretScanner.endsWithNameOfSecret(rest[..<start].dropLast()) {
          result += SecretSource.hidden.utf8
        } else {
          result += clean(value)
        }
        result.append(Self.quote)
        rest = rest[value.endIndex...].dropFirst()
      }
      result += rest
      result.append(Self.newline)
    }
    return result
  }

  /// The bytes before the closing quote.
  private static func value(in rest: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var end: Int = rest.startIndex
    while end < rest.endIndex, rest[end] != quote { end += rest[end] == backslash ? 2 : 1 }
    return rest[..<min(end, rest.endIndex)]
  }

  /// Redaction works on the unescaped value, because it could otherwise cut an escape sequence in half.
  private mutating func clean(_ value: ArraySlice<UInt8>) -> [UInt8] {
    if let known: [UInt8] = cleaned[value] { return known }
    var plain: [UInt8] = []
    var rest: ArraySlice<UInt8> = value
    while let byte: UInt8 = rest.popFirst() {
      let escaped: UInt8? = byte == Self.backslash ? rest.popFirst() : nil
      plain.append(escaped == UInt8(ascii: "n") ? Self.newline : escaped ?? byte)
    }
    var result: [UInt8] = []
    for byte in redactor.redact(String(decoding: plain, as: UTF8.self)).printable.utf8 {
      if byte == Self.quote || byte == Self.backslash { result.append(Self.backslash) }
      result.append(byte)
    }
    cleaned[value] = result
    return result
  }
}
