import Bytes
import COpenSSL
import Catalog

/// A SHA-256 value, or a sum of them. Regions interleave their origins differently, so their pages end at different
/// entries; a sum does not depend on where they end.
package struct Fingerprint: Hashable, Sendable, BitwiseCopyable {
  private var high: UInt128 = 0
  private var low: UInt128 = 0

  var prefix: UInt64 { UInt64(truncatingIfNeeded: high) }

  mutating func add(_ other: Fingerprint) {
    high &+= other.high
    low &+= other.low
  }
}

extension Fingerprint: Codable {
  package init(from decoder: any Decoder) throws {
    let text: String = try String(from: decoder)
    guard text.utf8.count == 64, let high = UInt128(text.prefix(32), radix: 16),
      let low = UInt128(text.suffix(32), radix: 16)
    else { throw BrokerError(.badRequest, "Invalid digest: expected 64 hexadecimal digits") }
    (self.high, self.low) = (high, low)
  }

  package func encode(to encoder: any Encoder) throws {
    try [high, low].map { (String(repeating: "0", count: 31) + String($0, radix: 16)).suffix(32) }.joined().encode(
      to: encoder)
  }
}

/// Computes SHA-256 values with one OpenSSL context. Not thread-safe.
final class FingerprintHasher {
  private let algorithm: OpaquePointer? = EVP_MD_fetch(nil, "SHA256", nil)
  private let context: OpaquePointer? = EVP_MD_CTX_new()

  deinit {
    EVP_MD_CTX_free(context)
    EVP_MD_free(algorithm)
  }

  func hash(_ head: ByteBuffer, _ body: ByteBuffer) throws(BrokerError) -> Fingerprint {
    var result: Fingerprint = Fingerprint()
    guard context != nil, EVP_DigestInit_ex(context, algorithm, nil) == 1, update(head), update(body),
      withUnsafeMutableBytes(of: &result, { EVP_DigestFinal_ex(context, $0.baseAddress, nil) }) == 1
    else {
      ERR_clear_error()
      throw BrokerError(.internalError, "OpenSSL failed to compute a SHA-256 digest")
    }
    return result
  }

  private func update(_ bytes: ByteBuffer) -> Bool {
    bytes.withUnsafeReadableBytes { EVP_DigestUpdate(context, $0.baseAddress, $0.count) } == 1
  }
}
