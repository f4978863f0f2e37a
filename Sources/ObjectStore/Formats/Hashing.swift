import Bytes
import COpenSSL
import EventLoops

/// The hashes that request signatures need.
enum Hashing {
  private static let threads: NIOThreadPool = {
    let pool: NIOThreadPool = NIOThreadPool(numberOfThreads: 2, name: "object-hash")
    pool.start()
    return pool
  }()

  /// Hashes a request body. A large one is hashed off the event loops.
  /// - Parameter algorithm: OpenSSL's name. The result is nil if OpenSSL lacks it, as it lacks MD5 in FIPS mode.
  static func digest(ofBody body: ByteBuffer, _ algorithm: String) async throws -> [UInt8]? {
    if body.readableBytes <= 16 << 10 { return digest(of: body, algorithm) }
    return try await threads.runIfActive { digest(of: body, algorithm) }
  }

  static func sha256(_ text: String) -> [UInt8] { digest(of: ByteBuffer(string: text), "SHA256") ?? [] }

  /// HMAC-SHA256.
  static func hmac(_ text: String, key: [UInt8]) -> [UInt8] {
    var output: [UInt8] = [UInt8](repeating: 0, count: 32)
    let input: [UInt8] = Array(text.utf8)
    if EVP_Q_mac(nil, "HMAC", nil, "SHA256", nil, key, key.count, input, input.count, &output, 32, nil) == nil {
      // The store rejects the signature.
      ERR_clear_error()
    }
    return output
  }

  static func hex(_ bytes: [UInt8]) -> String { bytes.map { String($0, radix: 16).padded(to: 2) }.joined() }

  private static func digest(of bytes: ByteBuffer, _ algorithm: String) -> [UInt8]? {
    var output: [UInt8] = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
    var count: Int = 0
    let status: CInt = bytes.withUnsafeReadableBytes {
      EVP_Q_digest(nil, algorithm, nil, $0.baseAddress, $0.count, &output, &count)
    }
    guard status == 1 else {
      ERR_clear_error()
      return nil
    }
    return Array(output[..<count])
  }
}
