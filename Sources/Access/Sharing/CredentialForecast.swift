import Catalog
import Credentials

/// Predicts how the target of a failover would treat the credentials of another region's clients. A value without I/O.
package struct CredentialForecast: Sendable {
  package enum Standing: Equatable, Sendable {
    /// The target verifies the credential with its own settings, or nothing shows that it would not.
    case own
    /// A shared credential, which cannot have these roles.
    case guest(reserved: [String])
    case refused
  }

  private let source: IssuedCredentials
  private let target: (name: String, offer: CredentialOffer)
  private let shared: [String: [IssuedCredentials]]
  /// For the source's public keys, by fingerprint.
  private var keys: [String: Standing] = [:]

  /// - Parameter shared: what the target accepts for the namespace, by issuing region.
  package init(
    from source: IssuedCredentials, to name: String, _ offer: CredentialOffer, shared: [String: [IssuedCredentials]]
  ) {
    (self.source, target, self.shared) = (source, (name, offer), shared)
    for key in source.tokenKeys { keys[Digest.name(of: Array(key.utf8))] = standing { $0.tokenKeys.contains(key) } }
  }

  /// - Parameter credential: nil if it is unknown. It then counts as a shared token if the source issues any.
  package func standing(of credential: CredentialOrigin?) -> Standing {
    guard target.offer.authenticates else { return .own }
    guard let credential else {
      return keys.values.contains { $0 != .own && $0 != .refused } ? .guest(reserved: source.reservedRoles) : .own
    }
    if let key = credential.key { return keys[key] ?? .own }
    if let region = credential.region {
      return region == target.name
        ? .own : shared[region].map { .guest(reserved: $0.flatMap(\.reservedRoles)) } ?? .refused
    }
    if credential == .certificate, !source.authorities.isEmpty {
      return standing { $0.certificateRole != nil && $0.authorities.contains(where: source.authorities.contains) }
    }
    let isUnsupported: Bool =
      source.unshared.contains(credential.kind) && !target.offer.credentials.unshared.contains(credential.kind)
    return isUnsupported ? .refused : .own
  }

  /// Why the credential would keep a client from working in the target; nil if it would not.
  /// - Parameter access: the target's settings.
  package func refusal(
    of role: String, with credential: CredentialOrigin?, needing permission: Permission, _ access: AccessConfiguration,
    _ policies: NamespacePolicies
  ) -> String? {
    guard !access.onlyLogs else { return nil }
    switch standing(of: credential) {
    case .own: return nil
    case .refused: return "\(role): its credential is not shared with \(target.name)"
    case .guest(let reserved):
      if reserved.has(role) || target.offer.credentials.reservedRoles.has(role) {
        return "\(role): a shared credential cannot be a superuser, proxy or link"
      }
      return access.wouldAllowGuest(role, permission, namespace: policies)
        ? nil : "\(role): a shared credential needs a grant to \(permission)"
    }
  }

  private func standing(where verifies: (IssuedCredentials) -> Bool) -> Standing {
    if verifies(target.offer.credentials) { return .own }
    let issuers: [IssuedCredentials] = shared.values.joined().filter(verifies)
    return issuers.isEmpty ? .refused : .guest(reserved: issuers.flatMap(\.reservedRoles).sorted())
  }
}
