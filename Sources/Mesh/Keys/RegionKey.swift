/// A signing key of a region that can be rotated by itself.
package enum RegionKey: String, CaseIterable, Sendable {
  /// Signs the tokens of clients. The key of the brokers' own token is stored with it, so it is rotated with it.
  case tokenKey = "token-key"
  /// Issues the certificates that clients and other regions see.
  case ca
  /// Issues the certificates for etcd and the bookies, which therefore accept no client and no other region.
  case internalCA = "internal-ca"

  /// The names of its values in a ``KeyRing``.
  var names: [String] {
    switch self {
    case .tokenKey: verifyingNames + ["tokens.private", "inside-tokens.private"]
    case .ca: verifyingNames + ["ca.key", "ca.crl", "region-ca.crt", "region-ca.key"]
    case .internalCA: verifyingNames + ["inside-ca.key", "inside-ca.crl"]
    }
  }

  /// The values by which a credential is recognized as issued by this key.
  var verifyingNames: [String] {
    switch self {
    case .tokenKey: ["tokens.public", "inside-tokens.public"]
    case .ca: ["ca.crt"]
    case .internalCA: ["inside-ca.crt"]
    }
  }
}
