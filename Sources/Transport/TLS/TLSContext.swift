import COpenSSL
import EventLoops

#if canImport(Glibc)
  import Glibc
#elseif canImport(Musl)
  import Musl
#else
  import Darwin
#endif

/// The certificates and rules that TLS connections are made with, loaded from files that can be read again at any time.
///
/// Thread-safe. Connections take the files' content of the moment when their handler was created and keep it.
/// The initializer and the reload methods read files: do not call them on an event loop.
public final class TLSContext: Sendable {
  /// The end of the connection that we are.
  public enum Role: Sendable {
    case server
    case client
  }

  /// What the context was made from.
  public let configuration: TLSConfiguration
  /// The end of the connection that we are.
  public let role: Role

  private struct State {
    var current: LibraryContext
    var files: [FileStamp?]
  }
  private let state: NIOLockedValueBox<State>

  /// Reads and checks the files.
  /// - Throws: `TLSError.configuration`.
  public init(_ configuration: TLSConfiguration, role: Role) throws {
    self.configuration = configuration
    self.role = role
    let files = Self.stamps(configuration)
    let first = try LibraryContext(configuration, role: role)
    RevocationMemory.complete(first, after: nil)
    state = NIOLockedValueBox(State(current: first, files: files))
  }

  /// Reads the files again; new connections use them. When they are not in order, what was in use stays in use.
  /// - Throws: `TLSError.configuration`.
  public func reload() throws {
    let files = Self.stamps(configuration)
    let fresh = try LibraryContext(configuration, role: role)
    RevocationMemory.complete(fresh, after: current)
    state.withLockedValue { $0 = State(current: fresh, files: files) }
  }

  /// Reads the files again if one of them was replaced or written since they were last read with success.
  /// - Returns: whether new files are in use.
  /// - Throws: `TLSError.configuration`.
  public func reloadIfChanged() throws -> Bool {
    guard state.withLockedValue({ $0.files }) != Self.stamps(configuration) else { return false }
    try reload()
    return true
  }

  /// When the certificate that it shows now stops being valid; nil if it shows none.
  public var certificateEnd: CertificateEnd? { current.certificateEnd }

  var current: LibraryContext { state.withLockedValue { $0.current } }

  private struct FileStamp: Equatable {
    var device: UInt64
    var inode: UInt64
    var size: Int64
    var modifiedSeconds: Int
    var modifiedNanoseconds: Int
  }

  private static func stamps(_ configuration: TLSConfiguration) -> [FileStamp?] {
    [
      configuration.certificateChainFile, configuration.privateKeyFile, configuration.trustRootsFile,
      configuration.rules.revocationsFile,
    ].map { path in
      var status = stat()
      guard let path, stat(path, &status) == 0 else { return nil }
      #if canImport(Darwin)
        let modified = status.st_mtimespec
      #else
        let modified = status.st_mtim
      #endif
      return FileStamp(
        device: UInt64(truncatingIfNeeded: status.st_dev), inode: UInt64(truncatingIfNeeded: status.st_ino),
        size: Int64(status.st_size), modifiedSeconds: modified.tv_sec, modifiedNanoseconds: modified.tv_nsec)
    }
  }
}

/// Owns one `SSL_CTX`, which is not changed after its creation and may then be used from any thread.
final class LibraryContext: @unchecked Sendable {
  let handle: OpaquePointer
  let configuration: TLSConfiguration
  let role: TLSContext.Role
  private(set) var certificateEnd: CertificateEnd?
  private(set) var revocations: Revocations?
  /// The fingerprints of the certificates in a server's trust file.
  private(set) var clientRoots: Set<String> = []
  /// The context depends on the system's CA certificates, and there are none.
  private(set) var lacksSystemRoots: Bool = false

  init(_ configuration: TLSConfiguration, role: TLSContext.Role) throws(TLSError) {
    ERR_clear_error()
    guard let handle = SSL_CTX_new(role == .server ? TLS_server_method() : TLS_client_method()) else {
      throw .configuration("failed to allocate a TLS context.")
    }
    self.handle = handle
    self.configuration = configuration
    self.role = role
    try configuration.rules.apply(to: handle, newest: configuration.maximumVersion)
    if let file = configuration.rules.revocationsFile { revocations = try Revocations(file: file) }
    if revocations != nil || configuration.peerAuthorities != nil || configuration.guestAuthorities != nil {
      SSL_CTX_set_cert_verify_callback(handle, ChainVerifier.callback, nil)
    }
    try loadIdentity()
    try loadTrustRoots()
    try offerProtocols()
  }

  deinit {
    SSL_CTX_free(handle)
  }

  private func loadIdentity() throws(TLSError) {
    guard let chain = configuration.certificateChainFile else {
      guard role == .client else { throw .configuration("a server needs a certificate and a private key.") }
      guard configuration.privateKeyFile == nil else {
        throw .configuration("a private key was specified without a certificate.")
      }
      return
    }
    guard let key = configuration.privateKeyFile else {
      throw .configuration("the certificate \(chain) was specified without a private key.")
    }
    let certificates = try LibraryCertificate.chain(in: chain)
    let privateKey = try LibraryPEM.read(key, "private key file", .privateKey, LibraryKey.init(reading:))[0]
    defer { withExtendedLifetime((certificates, privateKey)) {} }
    guard SSL_CTX_use_certificate(handle, certificates[0].handle) == 1,
      certificates.dropFirst().allSatisfy({
        SSL_CTX_ctrl(handle, SSL_CTRL_CHAIN_CERT, 1, UnsafeMutableRawPointer($0.handle)) == 1
      })
    else { throw .configuration("OpenSSL rejected the certificate file \(chain) (\(LibraryErrors.take())).") }
    guard X509_check_private_key(certificates[0].handle, privateKey.handle) == 1,
      SSL_CTX_use_PrivateKey(handle, privateKey.handle) == 1
    else {
      ERR_clear_error()
      throw .configuration("the private key \(key) does not belong to the first certificate in \(chain).")
    }
    certificateEnd = certificates.map(\.expiresAtMs).min().map { CertificateEnd(file: chain, expiresAtMs: $0) }
    certificateEnd?.startsAtMs = certificates.map(\.startsAtMs).max()
    guard role == .server else { return }
    guard meridian_ssl_ctx_can_serve(handle) == 1 else {
      throw .configuration(
        "none of the cipher suites \(configuration.rules.ciphers.joined(separator: ", ")) works with the key in \(key); "
          + "an RSA key needs an _RSA_ suite, and an elliptic-curve key needs an _ECDSA_ suite.")
    }
    certificateEnd?.missingIssuer = ChainCompleteness.missingIssuer(
      of: certificates, trustFile: configuration.trustRootsFile)
  }

  private func offerProtocols() throws(TLSError) {
    let names = configuration.applicationProtocols
    guard role == .client, !names.isEmpty else { return }
    let list = names.flatMap { [UInt8(clamping: $0.utf8.count)] + Array($0.utf8) }
    // Zero is success here.
    guard SSL_CTX_set_alpn_protos(handle, list, UInt32(list.count)) == 0 else {
      throw .configuration("OpenSSL rejected the application protocols \(names.joined(separator: ", ")).")
    }
  }

  private func loadTrustRoots() throws(TLSError) {
    let needsRoots = role == .client ? configuration.verification != .none : configuration.clientAuth != .none
    guard needsRoots else { return }
    let store = SSL_CTX_get_cert_store(handle)
    guard let roots = configuration.trustRootsFile else {
      guard role == .client else {
        throw .configuration("a server that requests client certificates needs a file of trusted CA certificates.")
      }
      if configuration.peerAuthorities == nil { lacksSystemRoots = !SystemRoots.load(into: store) }
      return
    }
    var subjects: Set<UInt> = []
    for root in try LibraryPEM.read(roots, "trust roots file", .certificate, LibraryCertificate.init(reading:)) {
      defer { withExtendedLifetime(root) {} }
      if role == .server { clientRoots.insert(root.fingerprint) }
      let isListed = role == .server && subjects.insert(X509_subject_name_hash(root.handle)).inserted
      guard X509_STORE_add_cert(store, root.handle) == 1, !isListed || SSL_CTX_add_client_CA(handle, root.handle) == 1
      else { throw .configuration("OpenSSL rejected the trust roots file \(roots) (\(LibraryErrors.take())).") }
    }
    // What is in the file is trusted, also without those who issued it.
    X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN))
  }
}

/// The error queue of the library, which belongs to the thread.
enum LibraryErrors {
  /// The most specific reason in the queue as text; empties the queue.
  static func take() -> String {
    let error = ERR_peek_last_error()
    ERR_clear_error()
    return text(error)
  }

  static func text(_ error: UInt) -> String {
    guard error != 0 else { return "no reason given" }
    guard let reason = ERR_reason_error_string(error) else { return "error \(error)" }
    return String(cString: reason)
  }
}

extension TLSContext {
  /// Lets the library read its configuration and build its tables now, which the first context would wait for. Blocks.
  public static func loadLibrary() {
    guard let context = SSL_CTX_new(TLS_method()) else { return }
    meridian_ssl_ctx_setup(context, 0, 0)
    SSL_CTX_free(context)
  }
}
