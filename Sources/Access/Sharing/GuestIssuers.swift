import Bytes
import Catalog
import Credentials
import Inputs
import Transport

/// Verifies the credentials that other regions have issued, for the namespaces that share credentials with them.
package struct GuestIssuers: Sendable {
  /// What a token or certificate has proven.
  struct Match {
    /// Nil for a certificate of a region in which certificates are not roles.
    let role: String?
    var endMs: Int64?
    var scope: Principal.Guest
  }

  /// Namespaces with equal records share one issuer, so that a signature is checked once for all of them.
  private struct Issuer {
    let region: String
    let credentials: IssuedCredentials
    let keys: [TokenKey]
    let trust: ClientTrust?
    var namespaces: Set<NamespaceName> = []
    /// The lowest of its namespaces, which decides its place among the issuers.
    var first: NamespaceName?

    init(_ credentials: IssuedCredentials, of region: String) throws {
      (self.region, self.credentials) = (region, credentials)
      keys = try credentials.tokenKeys.map { try TokenKey(sharedForm: $0) }
      trust =
        credentials.authorities.isEmpty
        ? nil : try ClientTrust(authorities: credentials.authorities, revocations: credentials.revocations)
    }

    func match(_ role: String?, endMs: Int64? = nil) throws(InputError) -> Match {
      if let role, credentials.reservedRoles.has(role) { throw GuestIssuers.reserved(role, of: region) }
      return Match(role: role, endMs: endMs, scope: Principal.Guest(region: region, namespaces: namespaces))
    }
  }

  private var issuers: [Issuer] = []
  /// By issuing region. They apply in all namespaces, and also to the keys that the region has lost.
  package private(set) var revocations: [String: RevocationList] = [:]
  /// The regions whose records could not be parsed, and are therefore not accepted.
  package private(set) var unreadable: Set<String> = []

  /// Parses keys and CRLs, which can take milliseconds.
  package init(_ records: SharedIssuerStore.Records = [:]) {
    for (namespace, regions) in records.sorted(by: { $0.key < $1.key }) {
      for (region, record) in regions.sorted(by: { $0.key < $1.key }) {
        for credentials in record.all {
          do { try add(credentials, of: region, for: namespace) } catch { unreadable.insert(region) }
        }
      }
    }
  }

  /// Adds a namespace's records without visiting the other namespaces. Nil if that would add or reorder issuers.
  package func extended(to namespace: NamespaceName, with records: [String: SharedIssuer]) -> GuestIssuers? {
    var extended: GuestIssuers = self
    for (region, record) in records {
      for credentials in record.all {
        guard let index = issuers.firstIndex(where: { $0.region == region && $0.credentials == credentials }),
          let first = issuers[index].first, first < namespace
        else { return nil }
        extended.issuers[index].namespaces.insert(namespace)
      }
    }
    return extended
  }

  /// Throws unless a record from another region or from an operator is valid and within the limits.
  package static func validate(_ record: SharedIssuer) throws(PolicyError) {
    do {
      guard record.lost.count <= SharedIssuer.maximumLost else { throw InputError("too many lost incarnations") }
      for credentials in record.all {
        guard try PolicyJSON.encode(credentials).count <= IssuedCredentials.maximumBytes,
          credentials == credentials.withinLimits()
        else { throw InputError("too many or too large keys, CAs or CRLs") }
        _ = try Issuer(credentials, of: "")
      }
    } catch {
      throw PolicyError(.badRequest, "Invalid shared credentials: \(error)")
    }
  }

  /// The CAs that TLS ports must admit.
  package var trusts: [ClientTrust] { issuers.compactMap(\.trust) }

  /// By issuing region.
  func accepted(in namespace: NamespaceName) -> [String: [IssuedCredentials]] {
    Dictionary(
      issuers.filter { $0.namespaces.contains(namespace) }.map { ($0.region, [$0.credentials]) }, uniquingKeysWith: +)
  }

  static func reserved(_ role: String, of region: String) -> InputError {
    InputError(
      "region \(region) shares only the credentials of applications, and \(role.shown) is the role of a superuser, "
        + "broker, proxy or link")
  }

  /// Nil unless the proof is a token that one of the regions has signed.
  func match(_ proof: Proof, leewaySeconds: Int, nowMs: Int64) throws -> Match? {
    guard !issuers.isEmpty, let token = proof.token else { return nil }
    return try combine { issuer in
      guard issuer.keys.contains(where: token.isSigned) else { return nil }
      var rules: TokenRules = TokenRules()
      (rules.roleClaim, rules.audienceClaim) = (issuer.credentials.roleClaim, issuer.credentials.audienceClaim)
      (rules.audiences, rules.leewaySeconds) = (issuer.credentials.audiences, leewaySeconds)
      let (role, endMs): (String, Int64?) = try rules.checkClaims(of: token, nowMs: nowMs)
      try revocations[issuer.region]?.check(proof, role: role, leewaySeconds: leewaySeconds)
      return try issuer.match(role, endMs: endMs)
    }
  }

  func match(chain: String) throws -> Match {
    let found: Match? = try combine { issuer in
      guard chain.utf8.count <= TLSPeer.longestGuestChain, let names = issuer.trust?.verify(chain) else { return nil }
      return try issuer.match(
        issuer.credentials.certificateRole.flatMap(AccessConfiguration.CertificateRole.init)?.name(in: names))
    }
    guard let found else {
      throw InputError("the certificate has expired or is revoked, or its region no longer shares credentials")
    }
    return found
  }

  /// A refusal by one issuer does not affect the namespaces of another.
  private func combine(_ check: (Issuer) throws -> Match?) throws -> Match? {
    var (combined, refusal): (Match?, (any Error)?) = (nil, nil)
    for issuer in issuers {
      do {
        guard let match = try check(issuer) else { continue }
        if combined == nil {
          combined = match
        } else if combined?.role.map(Name.init) == match.role.map(Name.init) {
          combined?.scope.namespaces.formUnion(match.scope.namespaces)
        }
      } catch {
        refusal = error
      }
    }
    if combined == nil, let refusal { throw refusal }
    return combined
  }

  private mutating func add(_ credentials: IssuedCredentials, of region: String, for namespace: NamespaceName) throws {
    let known: Int? = issuers.firstIndex { $0.region == region && $0.credentials == credentials }
    if known == nil, let revoked = credentials.revokedTokens {
      revocations[region, default: RevocationList()].formUnion(revoked)
    }
    if known == nil {
      issuers.append(try Issuer(credentials, of: region))
      issuers[issuers.count - 1].first = namespace
    }
    issuers[known ?? issuers.count - 1].namespaces.insert(namespace)
  }
}
