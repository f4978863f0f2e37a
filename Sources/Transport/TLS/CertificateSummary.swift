import COpenSSL

/// Identifies a certificate for an operator. It says nothing about whether the certificate is trusted.
package struct CertificateSummary: Codable, Hashable, Sendable {
  /// The common name, or else the first alternative name.
  package var subject: String
  /// The issuer's common name.
  package var issuer: String
  package var expiresAtMs: Int64
  /// SHA-256.
  package var fingerprint: String
}

extension CertificateSummary {
  fileprivate init?(borrowing handle: OpaquePointer?) {
    guard let handle, X509_up_ref(handle) == 1 else { return nil }
    let certificate: LibraryCertificate = LibraryCertificate(handle)
    let names: TLSPeer = certificate.subject
    self.init(
      subject: names.commonName ?? (names.dnsNames + names.uris + names.ipAddresses).first ?? "",
      issuer: certificate.issuer, expiresAtMs: certificate.expiresAtMs, fingerprint: certificate.fingerprint)
  }

  /// The certificate that the other end presented. Call it on the connection's loop.
  package init?(peerOf connection: Connection) {
    guard let session = connection.tlsSession else { return nil }
    defer { withExtendedLifetime(session) {} }
    self.init(borrowing: SSL_get0_peer_certificate(session.engine.ssl))
  }

  /// The certificate that new connections present.
  package init?(of context: TLSContext) {
    let current: LibraryContext = context.current
    defer { withExtendedLifetime(current) {} }
    self.init(borrowing: SSL_CTX_get0_certificate(current.handle))
  }
}
