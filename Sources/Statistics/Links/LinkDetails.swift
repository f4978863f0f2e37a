import Transport

/// One broker's link to one region. Unlike ``LinkLag``, it is made only on request and never sent to other regions.
package struct LinkDetails: Codable, Sendable, Equatable {
  package struct Failure: Codable, Sendable, Equatable {
    package var atMs: Int64
    package var reason: String

    package init(atMs: Int64, reason: String) { (self.atMs, self.reason) = (atMs, reason) }
  }

  package var lag: LinkLag
  /// Of the current control connection, or of the last one while the link is down.
  package var handshake: LinkHandshake?
  /// The certificate that new connections present.
  package var localCertificate: CertificateSummary?
  package var lastError: Failure?
  /// The link's bandwidth limit, for all brokers of the region together.
  package var limitBytesPerSecond: Int64?
  /// The bandwidth limits of the link's namespaces, in bytes per second.
  package var namespaceLimits: [String: Int64]?

  package init(_ lag: LinkLag) {
    self.lag = lag
    lastError = lag.history.last { $0.state == .blocked || $0.state == .down }.map {
      Failure(atMs: $0.atMs, reason: $0.reason)
    }
  }
}

/// The result of a connection's TLS and CONNECT handshakes.
package struct LinkHandshake: Codable, Sendable, Equatable {
  package var atMs: Int64
  package var address: String
  package var serverVersion: String
  package var extensions: [String]
  /// The protocol version and cipher suite; absent without TLS.
  package var tls: String?
  package var remoteCertificate: CertificateSummary?
  package var isVerified: Bool

  package init(atMs: Int64, address: String, serverVersion: String, extensions: [String], isVerified: Bool) {
    (self.atMs, self.address, self.serverVersion) = (atMs, address, serverVersion)
    (self.extensions, self.isVerified) = (extensions, isVerified)
  }
}
