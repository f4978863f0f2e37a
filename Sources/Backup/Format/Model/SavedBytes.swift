import FoundationEssentials

/// Bytes that are stored in Base64.
package struct SavedBytes: Codable, Hashable, Sendable {
  package var bytes: [UInt8]

  package init(_ bytes: [UInt8]) { self.bytes = bytes }

  package init(from decoder: any Decoder) throws {
    guard let data = Data(base64Encoded: try String(from: decoder)) else { throw FormatViolation("invalid Base64") }
    bytes = Array(data)
  }

  package func encode(to encoder: any Encoder) throws { try Data(bytes).base64EncodedString().encode(to: encoder) }
}
