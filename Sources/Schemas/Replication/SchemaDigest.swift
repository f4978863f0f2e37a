import COpenSSL

/// Identifies a schema's type and definition, or the mark of a deletion, in every region.
package struct SchemaDigest: Hashable, Sendable {
  package static let size: Int = 16
  package static let deletion: SchemaDigest = SchemaDigest(bytes: [])

  package let bytes: [UInt8]

  package init(bytes: [UInt8]) { self.bytes = bytes }

  init(_ schema: SchemaDefinition) { bytes = Self.hash(Array("\(schema.type.rawValue):".utf8) + schema.data) }

  package var hex: String { bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }

  func number(bits: Int, salt: String) -> Int64 {
    let word: UInt64 = Self.hash(bytes + salt.utf8).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    return Int64(word >> UInt64(64 - bits))
  }

  private static func hash(_ input: [UInt8]) -> [UInt8] {
    var output: [UInt8] = [UInt8](repeating: 0, count: 32)
    let status: Int32 = EVP_Digest(input, input.count, &output, nil, EVP_sha256(), nil)
    precondition(status == 1, "OpenSSL failed to compute SHA-256")
    return Array(output.prefix(size))
  }
}
