import Credentials
import Transport

/// Who a client is, and whom it trusts.
package struct AdminIdentity: Sendable {
  package let credential: ClientCredential?
  package private(set) var tls: TLSConfiguration
  /// If set, it carries the requests and decides their credentials.
  private(set) var transport: (any AdminTransport)?

  /// Whether the client opens its own connections.
  package var isDirect: Bool { transport == nil }

  package init(over transport: any AdminTransport) {
    self.init()
    self.transport = transport
  }

  package init(_ credential: ClientCredential? = nil, tls: TLSConfiguration? = nil) {
    (self.credential, self.tls) = (credential, tls ?? TLSConfiguration())
    credential?.apply(to: &self.tls)
  }
}
