import COpenSSL

/// Hashes, by OpenSSL's names.
package enum Digest {
  /// Nil if the library does not have it, as in its FIPS mode.
  package static func of(_ bytes: [UInt8], _ name: String) -> [UInt8]? {
    var (digest, count) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), 0)
    return EVP_Q_digest(nil, name, nil, bytes, bytes.count, &digest, &count) == 1 ? Array(digest[..<count]) : nil
  }

  /// The first half of the SHA-256 digest, in hexadecimal.
  package static func name(of bytes: [UInt8]) -> String {
    (of(bytes, "SHA256") ?? []).prefix(16).map { String(0x100 | Int($0), radix: 16).dropFirst() }.joined()
  }

  /// Compares in a time that tells nothing of where they differ.
  static func areEqual(_ a: [UInt8], _ b: [UInt8]) -> Bool { a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0 }
}
