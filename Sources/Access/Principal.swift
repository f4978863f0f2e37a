import Bytes
import Catalog

/// Who asks, as far as it was proven.
package struct Principal: Hashable, Sendable, CustomStringConvertible {
  /// Where a credential that another region has issued is valid.
  package struct Guest: Hashable, Sendable {
    package let region: String
    package var namespaces: Set<NamespaceName>
  }

  /// Nil for a stranger.
  package var role: Name?
  /// The role of the proxy that speaks for it, which needs each permission too.
  package var proxy: Name?
  /// When the proof stops being valid.
  package var endMs: Int64?
  /// The address of the connection, or the client's address as a proxy role reported it.
  package var address: String
  /// The proxy role that reported `address`, and the address of its connection. Neither affects permissions.
  package var forwarder: Name?
  package var proxyAddress: String?
  /// The client's address according to a proxy that did not prove a proxy role.
  package var claimedAddress: String?
  /// Set for the link of a peer region that has no role; ``PeerAuthorizer`` decides what it may do.
  package var peerRegion: String?
  /// Set for a shared credential; ``GuestAuthorizer`` decides what it may do.
  package var guest: Guest?
  /// Nil if only a proxy has seen the credential.
  package var credential: CredentialOrigin?

  package init(role: String? = nil, address: String = "") { (self.role, self.address) = (role.map(Name.init), address) }

  /// Whether it is one of this region's superusers, and so is the proxy that acts on its behalf.
  package func isSuperuser(in settings: AccessConfiguration) -> Bool {
    guard guest == nil, let role else { return false }
    return settings.superUsers.has(role.text) && settings.superUsers.has((proxy ?? role).text)
  }

  /// For refusals and logs.
  package var description: String {
    if let peerRegion { return "The link of region \(peerRegion)" }
    return (role.map { "Role \($0.text)" } ?? "An anonymous client")
      + (guest.map { " with a shared credential of region \($0.region)" } ?? "")
      + (proxy.map { ", through the proxy \($0.text)," } ?? "")
  }
}
