import COpenSSL

/// The host names in a server's certificate, as a client library reads them. ``TLSPeer`` has only those that prove an identity.
package enum PresentedNames {
  /// Nil without a certificate. Call it on the connection's loop.
  package static func of(_ connection: Connection) -> [String]? {
    guard let session = connection.tlsSession else { return nil }
    defer { withExtendedLifetime(session) {} }
    guard let certificate = SSL_get0_peer_certificate(session.engine.ssl) else { return nil }
    return TLSCertificateNames(certificate).peer.dnsNames
  }
}
