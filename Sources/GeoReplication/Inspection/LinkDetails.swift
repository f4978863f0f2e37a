import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Transport

/// One broker's link to one region. Unlike ``LinkLag``, it is made only on request and never sent to other regions.
package struct LinkDetails: Codable, Sendable, Equatable {
  package struct Failure: Codable, Sendable, Equatable {
    package var atMs: Int64
    package var reason: String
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

  /// Call it on the connection's loop.
  init(of connection: PulsarConnection) {
    atMs = WallClock.nowMs()
    address = "\(connection.address)"
    serverVersion = String(decoding: connection.server.serverVersion.utf8.prefix(100), as: UTF8.self)
    extensions = Self.names(of: connection.linkCapabilities)
    tls = connection.tlsPeer.map { "\($0.protocolVersion) \($0.cipherSuite)" }
    remoteCertificate = connection.peerCertificate
    isVerified = connection.tlsPeer?.isVerified ?? false
  }

  static func names(of capabilities: LinkCapabilities) -> [String] {
    let streams: [(LinkCapabilities, String)] = [(.runs, "runs"), (.compression, "compression"), (.canary, "canary")]
    return streams.filter { capabilities.contains($0.0) }.map(\.1)
      + LinkMessageKind.allCases.filter(capabilities.supports).map { "\($0)" }
  }
}
