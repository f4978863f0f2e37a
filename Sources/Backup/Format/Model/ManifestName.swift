/// `NUMBER-TIME-RANDOM`. Two leaders can write the same number, but never the same name.
package struct ManifestName: Codable, Hashable, Sendable, CustomStringConvertible {
  package let number: Int64
  package let description: String

  private static let digits: Int = 12

  /// When it was written.
  var timeMs: Int64 { Int64(description.dropFirst(Self.digits + 1).prefix { $0 != "-" }) ?? 0 }

  init(number: Int64, suffix: String) {
    self.number = number
    description = String(repeating: "0", count: max(0, Self.digits - "\(number)".count)) + "\(number)-\(suffix)"
  }

  init?(_ text: String) {
    let parts: [Substring] = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, parts[0].utf8.count == Self.digits, let number = Int64(parts[0]), number > 0,
      ObjectNames.isUnique(parts[1])
    else { return nil }
    (self.number, description) = (number, text)
  }

  package init(from decoder: any Decoder) throws {
    guard let name = ManifestName(try String(from: decoder)) else { throw FormatViolation("invalid manifest name") }
    self = name
  }

  package func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
