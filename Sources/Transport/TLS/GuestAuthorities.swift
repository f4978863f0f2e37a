import COpenSSL
import EventLoops

/// The CAs of other regions whose clients may connect to a server, because a namespace shares credentials.
///
/// A handshake only proves that the client has the key of such a certificate. What the certificate permits is decided from
/// ``TLSPeer/guestChain``. TLS contexts consult the CAs in every handshake, so a change needs no reload. Thread-safe.
package final class GuestAuthorities: Sendable, Equatable {
  /// A certificate request with more names than this could exceed what clients accept.
  private static let nameBudget: Int32 = 8192

  private let state: NIOLockedValueBox<[ClientTrust]> = NIOLockedValueBox([])

  package init() {}

  package static func == (a: GuestAuthorities, b: GuestAuthorities) -> Bool { a === b }

  package func replace(with trusts: [ClientTrust]) { state.withLockedValue { $0 = trusts } }

  var trusts: [ClientTrust] { state.withLockedValue { $0 } }

  /// Java and Go clients present a certificate only if the server lists its CA.
  func addNames(to ssl: OpaquePointer) {
    let trusts: [ClientTrust] = trusts
    guard !trusts.isEmpty else { return }
    SSL_set_client_CA_list(ssl, SSL_dup_CA_list(SSL_get_client_CA_list(ssl)))
    var budget: Int32 = Self.nameBudget
    withExtendedLifetime(trusts) {
      for authority in trusts.flatMap(\.authorities) {
        let size: Int32 = i2d_X509_NAME(X509_get_subject_name(authority.handle), nil)
        if size > 0, size <= budget, SSL_add_client_CA(ssl, authority.handle) == 1 { budget -= size }
      }
    }
  }
}
