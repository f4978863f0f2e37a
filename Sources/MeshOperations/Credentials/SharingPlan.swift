import Catalog

/// The changes that make regions accept each other's application credentials for a namespace. Planning again afterwards
/// yields no changes.
struct SharingPlan: Sendable {
  private(set) var changes: [RegionChange] = []
  /// Sentences for the operator.
  private(set) var notes: [String] = []

  private let namespace: NamespaceName

  /// Reads the regions and changes nothing.
  init(enabling namespace: NamespaceName, reading clients: [RegionClient], forgetsLost: Bool) async throws {
    var regions: [RegionCredentials] = []
    for client in clients {
      guard let region = try await client.credentials(of: namespace) else {
        throw MeshError(
          "region \(client.name) runs an earlier release or Apache Pulsar, and cannot share credentials; nothing was changed"
        )
      }
      regions.append(region)
    }
    try self.init(enabling: namespace, in: regions, forgetsLost: forgetsLost)
  }

  init(enabling namespace: NamespaceName, in regions: [RegionCredentials], forgetsLost: Bool = false) throws {
    self.namespace = namespace
    try Self.requireShareable(regions)
    for issuer in regions {
      try share(issuer, with: regions, forgetsLost: forgetsLost)
      notes += issuer.offer.credentials.unshared.map { "\(issuer.name) cannot share \($0)." }
    }
  }

  /// Gives the target of a refill the sharing that it has lost. A region that has ended it on purpose does not get it back.
  /// - Parameter isNew: whether the refill creates the namespace.
  init(restoring namespace: NamespaceName, in target: RegionCredentials, from all: [RegionCredentials], isNew: Bool)
    throws
  {
    self.namespace = namespace
    let sources: [RegionCredentials] = all.filter { source in
      guard let known = source.accepted[target.name]?.current else { return false }
      return isNew || known.incarnation != target.offer.credentials.incarnation
    }
    guard !sources.isEmpty else { return }
    // The sources change last: until then, a repeated refill still sees what the target has lost.
    try share(target, with: sources + [target], forgetsLost: false)
    let ofSources: [RegionChange] = changes.filter { $0.region != target.name }
    changes.removeAll { $0.region != target.name }
    var done: Set<String> = Set(all.map(\.name) + [target.name] + target.accepted.keys)
    for source in sources {
      for (name, record) in source.accepted.sorted(by: { $0.key < $1.key }) where done.insert(name).inserted {
        try store(record, of: name, in: target)
      }
    }
    for source in sources { try share(source, with: [source, target], forgetsLost: false) }
    changes += ofSources
    notes += target.offer.credentials.unshared.map { "\(target.name) cannot share \($0)." }
  }

  /// - Parameter issuers: the regions whose credentials `region` accepts.
  static func removals(of others: [String], among issuers: [String], for namespace: NamespaceName, in region: String)
    throws -> [RegionChange]
  {
    let remains: Bool = issuers.contains { $0 != region && !others.contains($0) }
    return try issuers.filter { !remains || others.contains($0) }.map {
      try removal(of: $0, for: namespace, in: region)
    }
  }

  static func lostKeysNote(of region: String, in namespace: NamespaceName) -> String {
    "The keys that \(region) had before it was rebuilt remain valid for \(namespace). When no application needs them, "
      + "run `meridian replication enable` with --share-credentials --forget-lost-keys."
  }

  private static func removal(of issuer: String, for namespace: NamespaceName, in region: String) throws -> RegionChange
  {
    try RegionChange(
      region, "stopped accepting the \(issuer == region ? "lost keys" : "credentials") of \(issuer) for \(namespace)",
      "DELETE", AdminPath.credentials(namespace, issuer))
  }

  private mutating func share(_ issuer: RegionCredentials, with regions: [RegionCredentials], forgetsLost: Bool) throws
  {
    let current: IssuedCredentials = issuer.offer.credentials
    var lost: [IssuedCredentials] = []
    for known in regions.compactMap({ $0.accepted[issuer.name] }) where !forgetsLost {
      lost += known.following(current).lost.filter { old in !lost.contains { $0.incarnation == old.incarnation } }
    }
    let record: SharedIssuer = SharedIssuer(lost: lost).following(current)
    if !lost.isEmpty { notes.append(Self.lostKeysNote(of: issuer.name, in: namespace)) }
    for region in regions {
      try store(region.name == issuer.name ? record.lostOnly : record, of: issuer.name, in: region)
    }
  }

  private mutating func store(_ record: SharedIssuer?, of issuer: String, in region: RegionCredentials) throws {
    guard record != region.accepted[issuer] else { return }
    guard let record else { return changes.append(try Self.removal(of: issuer, for: namespace, in: region.name)) }
    let what: String = issuer == region.name ? "lost keys" : "application credentials"
    changes.append(
      try RegionChange(
        region.name,
        "\(region.accepted[issuer] == nil ? "new" : "changed") trust in the \(what) of \(issuer), for \(namespace) only",
        "PUT", AdminPath.credentials(namespace, issuer), record))
  }

  private static func requireShareable(_ regions: [RegionCredentials]) throws {
    if let open = regions.first(where: { !$0.offer.authenticates }) {
      throw MeshError(
        "region \(open.name) has no credentials to share, because authentication is off; nothing was changed. "
          + "See docs/guides/authentication.md")
    }
    let symmetric: [String] = regions.filter { $0.offer.hasSecretKey && $0.offer.credentials.tokenKeys.isEmpty }.map(
      \.name)
    guard !symmetric.isEmpty else { return }
    throw MeshError(lines: [
      "cannot share the symmetric token key (tokenSecretKey) of \(symmetric.joined(separator: ", ")): it also signs "
        + "superuser tokens. Nothing was changed. Add a key pair in each such region:",
      "1. meridian tokens create-key-pair -a ES256 --output-private-key tokens.private --output-public-key tokens.public",
      "2. Copy tokens.public to every broker, and add tokenPublicKey=file:///PATH/tokens.public to its configuration "
        + "file. Brokers reload it within seconds, and existing tokens remain valid.",
      "3. Give each application a new token: meridian tokens create --private-key tokens.private --subject ROLE",
      "4. Repeat this command.",
    ])
  }
}
