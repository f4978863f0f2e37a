import JSONCoding

/// What another region needs to verify the tokens and client certificates of one region. It contains no secret.
package struct IssuedCredentials: Codable, Hashable, Sendable {
  /// The most keys, and the most CAs.
  package static let maximumCount: Int = 16
  /// The size of all CAs and CRLs, in bytes of PEM.
  package static let maximumCertificateBytes: Int = 192 << 10
  /// The size of the whole value as JSON. A ``SharedIssuer`` must fit into one metadata record.
  package static let maximumBytes: Int = 256 << 10

  /// The region's incarnation, in decimal.
  package var incarnation: String
  /// Public keys, as Base64 of SubjectPublicKeyInfo.
  @Defaulted package var tokenKeys: [String] = []
  /// The region's conditions for a token. Its keys may also sign tokens that are meant for other services.
  package var roleClaim: String = "sub"
  package var audienceClaim: String = "aud"
  @Defaulted package var audiences: [String] = []
  /// CA certificates and CRLs, as one PEM block each.
  @Defaulted package var authorities: [String] = []
  @Defaulted package var revocations: [String] = []
  /// Nil if the region has never revoked a token.
  package var revokedTokens: RevocationList?
  /// The region's `tlsRoleSource`; nil if a certificate is not a role there.
  package var certificateRole: String?
  /// The roles of its superusers, brokers, proxies and links, which other regions must refuse.
  @Defaulted package var reservedRoles: [String] = []
  /// The kinds of credentials that the region accepts but cannot share, such as `passwords`.
  @Defaulted package var unshared: [String] = []

  package init(incarnation: UInt64) { self.incarnation = String(incarnation) }

  package var isEmpty: Bool { tokenKeys.isEmpty && authorities.isEmpty }

  /// Adds what another broker of the region has in its files, which are not replaced at the same moment everywhere.
  package mutating func formUnion(_ other: IssuedCredentials) {
    let lists: [WritableKeyPath<IssuedCredentials, [String]>] = [
      \.tokenKeys, \.authorities, \.revocations, \.reservedRoles, \.unshared,
    ]
    for list in lists {
      for item in other[keyPath: list] where !self[keyPath: list].contains(where: { $0.utf8.elementsEqual(item.utf8) })
      { self[keyPath: list].append(item) }
    }
  }

  /// Leaves out what exceeds the limits. CAs are left out with their CRLs, so that no revoked certificate is accepted.
  package func withinLimits() -> IssuedCredentials {
    var limited: IssuedCredentials = self
    if tokenKeys.count > Self.maximumCount {
      limited.tokenKeys.removeLast(tokenKeys.count - Self.maximumCount)
      limited.unshared.append("tokens of keys after the first \(Self.maximumCount)")
    }
    let bytes: Int = (authorities + revocations).reduce(0) { $0 + $1.utf8.count }
    if authorities.count > Self.maximumCount || bytes > Self.maximumCertificateBytes {
      (limited.authorities, limited.revocations) = ([], [])
      limited.unshared.append(
        "client certificates (over \(Self.maximumCount) CAs, or \(Self.maximumCertificateBytes >> 10) KiB of CAs and CRLs)"
      )
    }
    return limited
  }
}

/// The answer to `GET /meridian/v1/credentials`.
package struct CredentialOffer: Codable, Hashable, Sendable {
  package var credentials: IssuedCredentials
  package var authenticates: Bool
  /// Whether the region verifies tokens with a `tokenSecretKey`.
  package var hasSecretKey: Bool

  package init(_ credentials: IssuedCredentials, authenticates: Bool, hasSecretKey: Bool) {
    (self.credentials, self.authenticates, self.hasSecretKey) = (credentials, authenticates, hasSecretKey)
  }
}
