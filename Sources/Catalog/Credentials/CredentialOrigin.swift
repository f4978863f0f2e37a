/// What a client has authenticated with, which decides whether another region would accept it. It contains no secret.
/// The names and values are on the wire.
package struct CredentialOrigin: Codable, Hashable, Sendable {
  package static let certificate: Self = Self(kind: "client certificates")
  package static let secretToken: Self = Self(kind: "tokens signed with tokenSecretKey")
  package static let password: Self = Self(kind: "passwords")
  package static let openID: Self = Self(kind: "OpenID tokens")
  package static let anonymous: Self = Self(kind: "clients without credentials")

  /// As in ``IssuedCredentials/unshared``.
  package let kind: String
  /// The fingerprint of the public key that verifies the token.
  package private(set) var key: String?
  /// The region that has issued a shared credential.
  package private(set) var region: String?

  package static func token(key: String) -> Self { Self(kind: "tokens", key: key) }
  package static func shared(by region: String) -> Self { Self(kind: "shared credentials", region: region) }
}
