import COpenSSL

/// The CAs and CRLs with which one region verifies its clients. It never changes, so any thread may use it.
package final class ClientTrust: @unchecked Sendable {
  let authorities: [LibraryCertificate]
  let store: PeerAuthorities.Store
  private let revocations: Revocations

  /// Each element is one PEM block.
  package init(authorities: [String], revocations: [String]) throws(TLSError) {
    self.authorities = try authorities.map { pem throws(TLSError) in try LibraryCertificate(pem: pem) }
    store = try PeerAuthorities.Store(authorities)
    self.revocations = try Revocations(pems: revocations)
  }

  /// The CRLs in a file, as PEM. Blocks.
  package static func revocations(in file: String) throws -> [String] { try Revocations(file: file).pems() }

  /// The names of the first certificate of a chain; nil unless it is a valid client certificate that is not revoked.
  package func verify(_ chain: String) -> TLSPeer? {
    defer { ERR_clear_error() }
    guard let certificates = try? LibraryCertificate.all(inText: chain), let leaf = certificates.first else {
      return nil
    }
    let (attempt, issuers): (OpaquePointer?, OpaquePointer?) = (X509_STORE_CTX_new(), OPENSSL_sk_new_null())
    defer {
      X509_STORE_CTX_free(attempt)
      withExtendedLifetime((self, certificates)) { OPENSSL_sk_free(issuers) }
    }
    guard attempt != nil, issuers != nil else { return nil }
    for issuer in certificates.dropFirst() { OPENSSL_sk_push(issuers, UnsafeRawPointer(issuer.handle)) }
    guard X509_STORE_CTX_init(attempt, store.handle, leaf.handle, issuers) == 1,
      X509_STORE_CTX_set_default(attempt, "ssl_client") == 1
    else { return nil }
    X509_STORE_CTX_set_flags(attempt, UInt(X509_V_FLAG_PARTIAL_CHAIN))
    guard X509_verify_cert(attempt) == 1, revocations.first(ofChain: X509_STORE_CTX_get0_chain(attempt)) == nil else {
      return nil
    }
    return TLSPeer(leaf.handle, chain: X509_STORE_CTX_get0_chain(attempt))
  }
}
