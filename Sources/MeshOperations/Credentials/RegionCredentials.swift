import Catalog

/// What one region issues, and whose credentials it accepts for one namespace.
struct RegionCredentials: Sendable {
  let name: String
  var offer: CredentialOffer
  /// By issuing region.
  var accepted: [String: SharedIssuer] = [:]

  /// The kinds of credentials of another region that this one would refuse, given its own keys and the shared ones.
  func refusedKinds(of other: RegionCredentials) -> [String] {
    guard offer.authenticates else { return [] }
    guard other.offer.authenticates else { return ["clients without credentials"] }
    let theirs: IssuedCredentials = other.offer.credentials
    let known: [IssuedCredentials] = [offer.credentials] + (accepted[other.name]?.all ?? [])
    let keys: [String] = known.filter {
      $0.roleClaim == theirs.roleClaim
        && ($0.audiences.isEmpty || $0.audiences == theirs.audiences && $0.audienceClaim == theirs.audienceClaim)
    }.flatMap(\.tokenKeys)
    let authorities: [String] = known.filter { $0.certificateRole == theirs.certificateRole }.flatMap(\.authorities)
    var kinds: [String] = theirs.tokenKeys.allSatisfy(keys.contains) ? [] : ["tokens"]
    if theirs.certificateRole != nil, !theirs.authorities.allSatisfy(authorities.contains) {
      kinds.append("client certificates")
    }
    return kinds + theirs.unshared.filter { !offer.credentials.unshared.contains($0) }
  }
}

extension RegionClient {
  /// Nil for an earlier release or Apache Pulsar.
  func credentials(of namespace: NamespaceName) async throws -> RegionCredentials? {
    guard let offer: CredentialOffer = try await find(AdminPath.meridian(["credentials"])) else { return nil }
    return RegionCredentials(name: name, offer: offer, accepted: try await sharedIssuers(of: namespace))
  }

  func sharedIssuers(of namespace: NamespaceName) async throws -> [String: SharedIssuer] {
    try await find(AdminPath.credentials(namespace)) ?? [:]
  }

  /// The changes that make this region refuse the credentials of `others`.
  package func stoppingCredentials(of namespace: NamespaceName, with others: [String]) async throws -> [RegionChange] {
    let issuers: [String] = try await sharedIssuers(of: namespace).keys.sorted()
    return try SharingPlan.removals(of: others, among: issuers, for: namespace, in: name)
  }
}

extension AdminPath {
  static func credentials(_ name: NamespaceName, _ rest: String...) -> String {
    meridian(["namespaces", name.tenant, name.localName, "credentials"] + rest)
  }
}
