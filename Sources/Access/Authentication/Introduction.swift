import Credentials
import Transport

/// All that a connection or a call says of who is behind it. None of it is checked yet.
package struct Introduction: Sendable {
  package var proof: Proof
  let certificate: TLSPeer?
  package let address: String
  /// Whether it comes from a proxy, whose certificate is not the client's.
  package var isProxied = false
  /// Whom a proxy says that it speaks for, and what that client has shown to it.
  package var originalRole: String?
  /// Whether that role is the common name of a certificate, whatever the rule for roles is.
  package var isOriginalCommonName = false
  package var originalProof: Proof?
  /// The IP address that a proxy reports for its client.
  package var forwardedAddress: String?
  /// The region that the connection claims to be the link of.
  package var declaredRegion: String?
  /// The chain of another region's client certificate, as Meridian's proxy reports it.
  package var forwardedGuestChain: String?

  /// Whether the client's certificate is a shared credential. Such a client is restricted even without authentication.
  package var hasGuestCertificate: Bool { guestChain != nil }

  var guestChain: String? { certificate?.guestChain ?? forwardedGuestChain }

  /// Whether the certificate is from the CA of a peer region. Such a connection is restricted even without authentication.
  package var isFromPeerAuthority: Bool { certificate?.peerRegion != nil }

  /// Pulsar's WebSocket service acts under its own role, but sends this placeholder as the original role.
  var isWebSocketService: Bool { !isProxied && originalRole == "__websocket_dummy_original_principle" }

  /// The regions or clusters for which its own certificate was issued.
  package var certifiedRegions: [String] {
    certificate.flatMap { $0.isVerified && !isProxied ? $0.regionNames : nil } ?? []
  }

  package init(_ proof: Proof, certificate: TLSPeer?, address: String) {
    (self.proof, self.certificate, self.address) = (proof, certificate, address)
  }
}
