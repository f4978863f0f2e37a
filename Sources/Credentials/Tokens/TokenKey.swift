import COpenSSL
import Inputs

/// A key that signs or verifies tokens. It is never changed, so any thread may use it.
package final class TokenKey: @unchecked Sendable {
  package enum Kind: Sendable { case secret, `public`, `private` }

  private let handle: OpaquePointer
  /// The key decides which are possible, not the token: or a public key would pass for a shared secret.
  package let algorithms: [TokenAlgorithm]

  /// Every key in the contents of a file: a secret as it is, other keys in DER or PEM.
  package static func all(_ kind: Kind, _ bytes: [UInt8]) throws(InputError) -> [TokenKey] {
    defer { ERR_clear_error() }
    return try TokenKeyFile.encodings(of: kind, in: bytes).map { bytes throws(InputError) in
      try TokenKey(kind, encoded: bytes)
    }
  }

  /// The only key in the contents of a file.
  package convenience init(_ kind: Kind, _ bytes: [UInt8]) throws(InputError) {
    defer { ERR_clear_error() }
    let encodings = try TokenKeyFile.encodings(of: kind, in: bytes)
    guard encodings.count == 1 else { throw InputError("expected one \(kind) key, found \(encodings.count)") }
    try self.init(kind, encoded: encodings[0])
  }

  /// - Parameter only: the name of the one algorithm that the key may be used with.
  init(_ kind: Kind, encoded bytes: [UInt8], only: String? = nil) throws(InputError) {
    defer { ERR_clear_error() }
    let handle: OpaquePointer? =
      switch kind {
      case .secret: EVP_PKEY_new_raw_private_key_ex(nil, "HMAC", nil, bytes, bytes.count)
      case .public: TokenKeyFile.publicKey(bytes)
      case .private: TokenKeyFile.privateKey(bytes)
      }
    guard let handle else { throw InputError("not a valid \(kind) key: create one with `meridian tokens`") }
    let bits = kind == .secret ? 8 * bytes.count : Int(EVP_PKEY_get_bits(handle))
    self.handle = handle
    algorithms = TokenAlgorithm.allCases.filter { algorithm in
      guard EVP_PKEY_is_a(handle, algorithm.keyType) == 1, only ?? algorithm.rawValue == algorithm.rawValue else {
        return false
      }
      return algorithm.curveBits.map { $0 == bits } ?? (bits >= (algorithm.isSymmetric ? algorithm.digestBits : 2048))
    }
    guard !algorithms.isEmpty else {
      throw InputError(
        "the key is too weak or of an unsupported type",
        write: "a secret of at least 32 bytes, an RSA key of at least 2048 bits, or a P-256, P-384 or P-521 key")
    }
  }

  /// Reads the ``sharedForm`` of a key. The result is never a secret key.
  package convenience init(sharedForm: String) throws(InputError) {
    try self.init(.public, encoded: Base64.decode(sharedForm) ?? [])
  }

  /// The public key as Base64 of SubjectPublicKeyInfo; nil for a secret key.
  package var sharedForm: String? {
    guard !algorithms.contains(where: \.isSymmetric) else { return nil }
    var start: UnsafeMutablePointer<UInt8>?
    let count: Int = Int(i2d_PUBKEY(handle, &start))
    defer { CRYPTO_free(start, nil, 0) }
    return count > 0 ? Base64.encode(UnsafeBufferPointer(start: start, count: count)) : nil
  }

  /// Equal for keys that verify the same tokens. It reveals no more about a secret key than a token does.
  package var fingerprint: String {
    Digest.name(of: sharedForm.map { Array($0.utf8) } ?? sign(Array("fingerprint".utf8), algorithms[0]) ?? [])
  }

  deinit { EVP_PKEY_free(handle) }

  /// Nil if this key cannot sign so.
  func sign(_ text: [UInt8], _ algorithm: TokenAlgorithm) -> [UInt8]? {
    withContext(algorithm) { context, digest in
      var count = max(Int(EVP_PKEY_get_size(handle)), Int(EVP_MAX_MD_SIZE))
      var signature = [UInt8](repeating: 0, count: count)
      guard EVP_DigestSignInit_ex(context, nil, digest, nil, nil, handle, nil) == 1, setPadding(context, algorithm),
        EVP_DigestSign(context, &signature, &count, text, text.count) == 1
      else { return nil }
      return algorithm.curveBits.map { DER.pair(in: signature, width: ($0 + 7) / 8) } ?? Array(signature[..<count])
    }
  }

  func verifies(_ signature: [UInt8], of text: [UInt8], _ algorithm: TokenAlgorithm) -> Bool {
    if algorithm.isSymmetric { return sign(text, algorithm).map { Digest.areEqual($0, signature) } ?? false }
    var signature = signature
    if let width = algorithm.curveBits.map({ ($0 + 7) / 8 }) {
      guard signature.count == 2 * width else { return false }
      signature = DER.sequence(DER.integer(signature[..<width]), DER.integer(signature[width...]))
    }
    return withContext(algorithm) { context, digest in
      EVP_DigestVerifyInit_ex(context, nil, digest, nil, nil, handle, nil) == 1 && setPadding(context, algorithm)
        && EVP_DigestVerify(context, signature, signature.count, text, text.count) == 1
    } ?? false
  }

  private func setPadding(_ context: OpaquePointer, _ algorithm: TokenAlgorithm) -> Bool {
    guard algorithm.usesPSS else { return true }
    let operation = EVP_MD_CTX_get_pkey_ctx(context)
    return EVP_PKEY_CTX_ctrl_str(operation, "rsa_padding_mode", "pss") > 0
      && EVP_PKEY_CTX_ctrl_str(operation, "rsa_pss_saltlen", "digest") > 0
  }

  private func withContext<Value>(_ algorithm: TokenAlgorithm, _ body: (OpaquePointer, String) -> Value?) -> Value? {
    guard algorithms.contains(algorithm), let context = EVP_MD_CTX_new() else { return nil }
    defer {
      EVP_MD_CTX_free(context)
      // TLS on this thread would take them for its own.
      ERR_clear_error()
    }
    return body(context, "SHA\(algorithm.digestBits)")
  }

  /// The bytes of a new key, in the forms of `pulsar tokens`. For a secret both are the same.
  package static func make(_ algorithm: TokenAlgorithm) throws(InputError) -> (signing: [UInt8], verifying: [UInt8]) {
    let failure = InputError("OpenSSL failed to generate a key for \(algorithm.rawValue)")
    if algorithm.isSymmetric {
      var secret = [UInt8](repeating: 0, count: algorithm.digestBits / 8)
      guard RAND_bytes(&secret, Int32(algorithm.digestBits / 8)) == 1 else { throw failure }
      return (secret, secret)
    }
    let context = EVP_PKEY_CTX_new_from_name(nil, algorithm.keyType, nil)
    defer { EVP_PKEY_CTX_free(context) }
    let size =
      algorithm.curveBits.map { ("ec_paramgen_curve", "P-\($0)") } ?? ("rsa_keygen_bits", "\(8 * algorithm.digestBits)")
    var key: OpaquePointer?
    defer { EVP_PKEY_free(key) }
    guard EVP_PKEY_keygen_init(context) == 1, EVP_PKEY_CTX_ctrl_str(context, size.0, size.1) == 1,
      EVP_PKEY_keygen(context, &key) == 1, let wrapped = EVP_PKEY2PKCS8(key)
    else { throw failure }
    defer { PKCS8_PRIV_KEY_INFO_free(wrapped) }
    func encoded(_ write: (inout UnsafeMutablePointer<UInt8>?) -> Int32) throws(InputError) -> [UInt8] {
      var start: UnsafeMutablePointer<UInt8>?
      let count = Int(write(&start))
      guard count > 0 else { throw failure }
      defer { CRYPTO_free(start, nil, 0) }
      return Array(UnsafeBufferPointer(start: start, count: count))
    }
    return (try encoded { i2d_PKCS8_PRIV_KEY_INFO(wrapped, &$0) }, try encoded { i2d_PUBKEY(key, &$0) })
  }
}
