import Catalog
import Inputs
import MeshHealth

/// The changes that make regions replicate namespaces to each other. Planning again afterwards yields no changes.
package struct JoinPlan: OperationPlan {
  /// Cluster records and CAs. The links are tested after these, before any namespace depends on them.
  package private(set) var linkChanges: [RegionChange] = []
  /// Tenants, namespaces and grants.
  package private(set) var namespaceChanges: [RegionChange] = []
  /// The CAs of each region that another region trusts for their link.
  package private(set) var authorities: [(region: String, authority: RegionAuthority)] = []
  /// Sentences for the operator.
  package private(set) var notes: [String] = []
  var warnings: [Finding] = []

  /// The names of the witnesses among the members.
  package let witnesses: [String]

  private let relay: RelayTopology?

  package var changes: [RegionChange] { linkChanges + namespaceChanges }
  package var steps: [String] { changes.steps }
  package var findings: [Finding] { notes.map { Finding(.operation, .notice, $0) } + warnings }

  /// The fingerprints for the operator to compare.
  package var authorityLines: [String] {
    authorities.map { "CA of \($0.region): \($0.authority.subject.shown), SHA-256 \($0.authority.fingerprint)" }
  }

  /// The body for a namespace that no region has yet.
  private struct NewNamespace: Encodable {
    var replication_clusters: [String]
  }

  /// - Parameter relay: the topology to set for the namespaces. Pairs that it does not link are not joined.
  /// - Throws: ``MeshError`` if the regions cannot be joined as they are.
  init(_ members: [JoiningRegion], namespaces: [NamespaceName], relay: RelayTopology? = nil) throws {
    self.relay = relay
    witnesses = members.filter(\.isWitness).map(\.name)
    // A witness gets links, and no part in any tenant or namespace.
    let regions: [JoiningRegion] = members.filter { !$0.isWitness }
    if let witness = members.first(where: \.isWitness), regions.count < (namespaces.isEmpty ? 1 : 2) {
      throw MeshError(
        "\(witness.name) is a witness, which stores no messages; "
          + (regions.isEmpty ? "join it with regions" : "name a second region, or omit --namespace"))
    }
    for region in members {
      for other in members where other.name != region.name {
        guard relay?.separates(region.name, other.name) != true else {
          try register(other.name, in: region)
          continue
        }
        let plan = try PeerPlan(
          of: other, in: region, namespaces: region.isWitness || other.isWitness ? [] : namespaces)
        linkChanges += plan.changes
        try markIfWitness(other, in: region)
        notes += plan.notes
        for authority in plan.authorities
        where !authorities.contains(where: { $0.region == other.name && $0.authority == authority }) {
          authorities.append((other.name, authority))
        }
      }
      if region.trust == nil {
        notes.append(
          "\(region.name) runs an earlier release or Apache Pulsar and cannot exchange CAs. "
            + "Add its CA to each peer's trust file, and each peer's CA to its trust file.")
      }
    }
    authorities = members.flatMap { region in authorities.filter { $0.region == region.name } }
    let names = regions.map(\.name)
    var tenants: [String] = []
    for namespace in namespaces {
      if !tenants.contains(namespace.tenant) {
        tenants.append(namespace.tenant)
        for region in regions { try allow(namespace.tenant, names, in: region) }
      }
      // A destination gets its policies and grants before the first message is sent to it.
      let source = regions.first { $0.namespaces[namespace] != nil }
      let start: StandbyStart? = StandbyStart(of: namespace, among: regions.compactMap { $0.homes[namespace] })
      for region in regions {
        let initial: [String] = relay == nil ? names : [region.name]
        let policies = try region.namespaces[namespace] ?? create(namespace, initial, in: region, from: source)
        let denied: [String] = policies.residencyDeny + region.enforcedDeny[namespace, default: []]
        if region.trust != nil,
          let change = try start?.change(in: region.name, whichHas: region.homes[namespace], denying: denied)
        {
          namespaceChanges.append(change)
        }
        let senders: [JoiningRegion] = regions.filter {
          $0.name != region.name && relay?.separates(region.name, $0.name) != true
        }
        try grant(namespace, policies, to: senders, in: region)
        if let relay, relay.contains(region.name), policies.relay != relay {
          namespaceChanges.append(try RegionChange(region.name, relay: relay, of: namespace))
        }
      }
      for region in regions { try replicate(namespace, names, in: region) }
    }
  }

  mutating func add(trustChanges: [RegionChange]) { linkChanges += trustChanges }

  /// They go first, so that a revoked token never has access to a joined region.
  mutating func add(revocations: [RegionChange]) { linkChanges = revocations + linkChanges }

  private mutating func markIfWitness(_ other: JoiningRegion, in region: JoiningRegion) throws {
    guard other.isWitness != (region.witnesses?.contains(other.name) == true) else { return }
    guard other.isWitness else {
      throw MeshError(
        "\(region.name) knows \(other.name) as a witness, but it is a region now; nothing was changed. Run first: "
          + "meridian leave \(other.name) --from \(region.name)")
    }
    guard region.witnesses != nil else {
      throw MeshError("region \(region.name) cannot use a witness: it runs an earlier release or Apache Pulsar")
    }
    // If the cluster exists, this goes first: a region that replicates to it refuses, and keeps its address and CA.
    let change: RegionChange = try RegionChange(
      region.name, "new witness \(other.name)", "PUT", AdminPath.meridian(["witnesses", other.name]), nil)
    if region.clusters[other.name] == nil { linkChanges.append(change) } else { linkChanges.insert(change, at: 0) }
  }

  /// Tenants and namespaces can list only clusters that have a record.
  private mutating func register(_ other: String, in region: JoiningRegion) throws {
    guard region.clusters[other] == nil else { return }
    linkChanges.append(
      try RegionChange(
        region.name, "new cluster \(other), reached through relays", "PUT", AdminPath.pulsar(["clusters", other]),
        ClusterData()))
  }

  private mutating func allow(_ tenant: String, _ names: [String], in region: JoiningRegion) throws {
    let known = region.tenants[tenant]
    var info = known ?? TenantInfo()
    info.allowedClusters += names.filter { !info.allowedClusters.contains($0) }
    guard info != known else { return }
    try add(
      region, summary("tenant \(tenant)", known?.allowedClusters, info.allowedClusters), known == nil ? "PUT" : "POST",
      AdminPath.pulsar(["tenants", tenant]), info)
  }

  /// Returns the policies that the namespace is created with.
  private mutating func create(
    _ namespace: NamespaceName, _ names: [String], in region: JoiningRegion, from source: JoiningRegion?
  ) throws -> NamespacePolicies {
    let (what, path) = (summary("namespace \(namespace)", nil, names), AdminPath.namespace(namespace))
    guard let source, var policies = source.namespaces[namespace]?.sharedCopy(from: source.name, to: region.name) else {
      try add(region, what, "PUT", path, NewNamespace(replication_clusters: names))
      return NamespacePolicies()
    }
    policies.replicationClusters = names
    try add(region, "\(what), with the policies and grants of \(source.name)", "PUT", path, policies)
    // Global topic policies are sent over the link.
    let topics = (source.topicPolicies[namespace] ?? [])
      .map { TopicPolicyEntry(topic: $0.topic, local: $0.local.withoutRegional) }.filter { !$0.local.isEmpty }
    guard region.trust != nil, source.trust != nil else {
      notes.append(
        "Topic policies of \(namespace) are not copied to \(region.name): both regions must be upgraded first.")
      return policies
    }
    // In batches, to stay below the size limit of a request.
    for start in stride(from: 0, to: topics.count, by: 200) {
      let batch = Array(topics[start...].prefix(200))
      try add(
        region,
        "new policies of \(batch.count) topic\(batch.count == 1 ? "" : "s") in \(namespace), from \(source.name)",
        "POST", AdminPath.topicPolicies(namespace), batch)
    }
    return policies
  }

  private mutating func replicate(_ namespace: NamespaceName, _ names: [String], in region: JoiningRegion) throws {
    let known: [String] = region.namespaces[namespace]?.replicationClusters ?? (relay == nil ? names : [region.name])
    let wanted = known + names.filter { !known.contains($0) }
    guard wanted != known else { return }
    // The list restricts where data may go, so only an operator extends it.
    let allowed = region.namespaces[namespace]?.allowedClusters ?? []
    if !allowed.isEmpty, case let missing = wanted.filter({ !allowed.contains($0) }), !missing.isEmpty {
      throw MeshError(
        "region \(region.name) does not allow \(missing.joined(separator: ", ")) in namespace \(namespace); nothing was changed. "
          + "Join without this namespace first, then run in \(region.name): meridian namespaces set-allowed-clusters "
          + "\(namespace) --clusters \((allowed + missing).joined(separator: ","))")
    }
    try add(
      region, summary("namespace \(namespace)", known, wanted), "POST", AdminPath.namespace(namespace, "replication"),
      wanted)
  }

  /// A link has a role, and needs a grant, only where its CA is also trusted for clients.
  private mutating func grant(
    _ namespace: NamespaceName, _ policies: NamespacePolicies, to others: [JoiningRegion], in region: JoiningRegion
  ) throws {
    guard region.authentication.needsGrants else { return }
    for other in others {
      if let own = region.trust, let theirs = other.trust, !theirs.inUse.contains(where: own.trusted.contains) {
        continue
      }
      let known = policies.authPolicies?.namespaceAuth[other.name] ?? []
      guard !known.contains("produce") else { continue }
      try add(
        region, "changed namespace \(namespace) so that role \(other.name) may produce", "POST",
        AdminPath.namespace(namespace, "permissions", other.name), known + ["produce"])
    }
  }

  private func summary(_ what: String, _ before: [String]?, _ after: [String]) -> String {
    let earlier = before.map { " (was \($0.joined(separator: ", ")))" } ?? ""
    return "\(before == nil ? "new" : "changed") \(what) in \(after.joined(separator: ", "))\(earlier)"
  }

  private mutating func add(
    _ region: JoiningRegion, _ summary: String, _ method: String, _ path: String, _ body: some Encodable
  ) throws {
    namespaceChanges.append(try RegionChange(region.name, summary, method, path, body))
  }
}
