import COpenSSL

/// Verifies the certificate chain of one handshake: against the context's trust roots, then against the CAs of the one peer
/// region that the certificate can belong to, then against the CAs of shared credentials, then against the CRLs.
struct ChainVerifier {
  /// The slot of an `SSL` that points to its ``TLSEngine``.
  static let engineSlot: Int32 = CRYPTO_get_ex_new_index(CRYPTO_EX_INDEX_SSL, 0, nil, nil, nil, nil)

  /// For `SSL_CTX_set_cert_verify_callback`.
  static let callback: @Sendable @convention(c) (OpaquePointer?, UnsafeMutableRawPointer?) -> Int32 = { handshake, _ in
    guard let handshake, let ssl = X509_STORE_CTX_get_ex_data(handshake, SSL_get_ex_data_X509_STORE_CTX_idx()),
      let engine = SSL_get_ex_data(OpaquePointer(ssl), ChainVerifier.engineSlot)
    else { return 0 }
    let verifier = ChainVerifier(
      handshake: handshake, engine: Unmanaged<TLSEngine>.fromOpaque(engine).takeUnretainedValue())
    return verifier.accepts() ? 1 : 0
  }

  /// The `X509_STORE_CTX` that OpenSSL has prepared.
  private let handshake: OpaquePointer
  private let engine: TLSEngine

  private var configuration: TLSConfiguration { engine.context.configuration }
  private var isServer: Bool { engine.context.role == .server }

  private func accepts() -> Bool {
    guard X509_verify_cert(handshake) == 1 || acceptsAsPeer() || acceptsAsGuest() else {
      // A server without trust roots requests certificates only to recognize peers. Other clients remain unverified.
      guard isServer, configuration.clientAuth == .none else { return false }
      ERR_clear_error()
      engine.forgetVerificationFailure()
      return true
    }
    guard let revoked = engine.context.revocations?.first(ofChain: X509_STORE_CTX_get0_chain(handshake)) else {
      return true
    }
    (engine.peerProof, engine.guestChain) = (nil, nil)
    X509_STORE_CTX_set_error(handshake, X509_V_ERR_CERT_REVOKED)
    engine.recordVerificationFailure(X509_V_ERR_CERT_REVOKED, of: revoked)
    return false
  }

  private func acceptsAsPeer() -> Bool {
    guard let authorities = configuration.peerAuthorities, let leaf = X509_STORE_CTX_get0_cert(handshake) else {
      return false
    }
    let candidates = isServer ? TLSCertificateNames(leaf).peer.regionNames : [configuration.rules.calledRegion ?? ""]
    var tried: Set<String> = []
    for region in candidates {
      guard let store = authorities.store(of: region), tried.insert(region).inserted else { continue }
      if withExtendedLifetime(store, { verify(leaf, of: region, with: store.handle) }) { return true }
    }
    return false
  }

  private func verify(_ leaf: OpaquePointer, of region: String, with store: OpaquePointer) -> Bool {
    verify(leaf, with: store) { chain in
      // Regions may share a root, and the intermediate CA of one must not issue the name of another.
      let names = TLSPeer(leaf, chain: chain).regionNames
      guard !isServer || names.contains(where: { $0.utf8.elementsEqual(region.utf8) }) else { return false }
      var (anchor, index) = (leaf, Int32(1))
      while let issuer = meridian_chain_at(chain, index) { (anchor, index) = (issuer, index + 1) }
      engine.peerProof = PeerAuthorities.Proof(region: region, fingerprint: LibraryCertificate.fingerprint(of: anchor))
      return true
    }
  }

  private func acceptsAsGuest() -> Bool {
    guard isServer, let trusts = configuration.guestAuthorities?.trusts, let leaf = X509_STORE_CTX_get0_cert(handshake)
    else { return false }
    defer { withExtendedLifetime(trusts) {} }
    // The reason why this region's own CAs refuse a certificate is the one to report.
    return trusts.contains { verify(leaf, with: $0.store.handle, reportsFailure: false, accept: keepAsGuest) }
  }

  private func keepAsGuest(_ chain: OpaquePointer?) -> Bool {
    var (text, index): (String, Int32) = ("", 0)
    while let certificate = meridian_chain_at(chain, index) {
      guard let pem = try? LibraryText.writing({ PEM_write_bio_X509($0, certificate) }) else { return false }
      (text, index) = (text + pem, index + 1)
    }
    guard text.utf8.count <= TLSPeer.longestGuestChain else { return false }
    engine.guestChain = text
    return true
  }

  /// - Parameter accept: receives the verified chain.
  private func verify(
    _ leaf: OpaquePointer, with store: OpaquePointer, reportsFailure: Bool = true, accept: (OpaquePointer?) -> Bool
  ) -> Bool {
    guard let attempt = X509_STORE_CTX_new() else { return false }
    defer { X509_STORE_CTX_free(attempt) }
    // The parameters carry the purpose, the security level and the expected host name.
    guard X509_STORE_CTX_init(attempt, store, leaf, X509_STORE_CTX_get0_untrusted(handshake)) == 1,
      X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(attempt), X509_STORE_CTX_get0_param(handshake)) == 1
    else { return false }
    X509_STORE_CTX_set_flags(attempt, UInt(X509_V_FLAG_PARTIAL_CHAIN))
    guard X509_verify_cert(attempt) == 1 else {
      ERR_clear_error()
      guard reportsFailure else { return false }
      let error = X509_STORE_CTX_get_error(attempt)
      X509_STORE_CTX_set_error(handshake, error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error)
      engine.recordVerificationFailure(error, of: X509_STORE_CTX_get_current_cert(attempt))
      return false
    }
    guard accept(X509_STORE_CTX_get0_chain(attempt)) else { return false }
    X509_STORE_CTX_set0_verified_chain(handshake, X509_STORE_CTX_get1_chain(attempt))
    X509_STORE_CTX_set_error(handshake, X509_V_OK)
    ERR_clear_error()
    engine.forgetVerificationFailure()
    return true
  }
}

extension TLSPeer {
  /// The names of a certificate, without those that a region's intermediate CA in its chain may not issue.
  init(_ leaf: OpaquePointer, chain: OpaquePointer?) {
    var peer = TLSCertificateNames(leaf).peer
    // Every CA is checked: an intermediate CA can issue another one with its own name in different letters.
    var index: Int32 = 1
    while let authority = meridian_chain_at(chain, index) {
      peer = TLSCertificateNames(authority).peer.commonName.flatMap(RegionIssuer.init(named:))?.believed(peer) ?? peer
      index += 1
    }
    self = peer
  }

  /// The names by which a certificate can identify a region.
  package var regionNames: [String] { [commonName].compactMap { $0 } + dnsNames }
}
