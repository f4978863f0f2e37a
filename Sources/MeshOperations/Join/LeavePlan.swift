import AdminClient
import Catalog
import EventLoops
import Failover

/// The changes that end replication between regions. None of them deletes a topic or a message, and planning again afterwards
/// yields no changes.
package struct LeavePlan: Sendable {
  /// What one region has not sent to another.
  package struct Backlog: Sendable, Equatable {
    package let from: String
    package let to: String
    package let namespace: NamespaceName
    /// An upper bound; nil if the region does not know.
    package let messages: UInt64?
  }

  package private(set) var changes: [RegionChange] = []
  /// One for each direction of each namespace that stops replicating.
  package private(set) var backlogs: [Backlog] = []
  /// Sentences for the operator.
  package private(set) var notes: [String] = []

  /// Reads the regions and changes nothing.
  /// - Parameters:
  ///   - others: the regions that a region separates from.
  ///   - namespaces: those to stop replicating; empty to separate the regions entirely.
  ///   - countsBacklogs: false leaves the sizes of ``backlogs`` unknown.
  package init(
    reading regions: [RegionClient], others: (String) -> [String], namespaces: [NamespaceName],
    countsBacklogs: Bool = true
  ) async throws {
    var read: [LeavingRegion] = []
    for region in regions {
      read.append(
        try await LeavingRegion(
          reading: region, others: others(region.name), only: namespaces, readsLag: countsBacklogs))
    }
    if let unknown = namespaces.first(where: { name in read.allSatisfy { $0.namespaces[name] == nil } }) {
      throw MeshError("namespace \(unknown) does not exist in \(regions.map(\.name).joined(separator: " or "))")
    }
    try self.init(read, namespaces: namespaces)
  }

  init(_ regions: [LeavingRegion], namespaces: [NamespaceName]) throws {
    for region in regions { try Self.requireNoElections(in: region) }
    let relays: RelayRemoval = try RelayRemoval(separating: regions)
    (changes, notes) = (relays.preparations, relays.notes)
    // Sync ends first, so that the revocations below stay local. Sending ends before access does, so that no link is refused.
    for region in regions { try stopSync(in: region) }
    for region in regions {
      for (name, policies) in region.namespaces.sorted(by: { $0.key < $1.key }) {
        try stopSending(name, policies, in: region)
      }
    }
    changes += relays.changes
    for region in regions {
      for (name, policies) in region.namespaces.sorted(by: { $0.key < $1.key }) {
        try stopRedirecting(name, in: region)
        try removeSharedAddress(name, policies, in: region)
        try revokeGrants(name, policies, in: region)
        try stopSharingCredentials(name, in: region)
        if namespaces.isEmpty { try disallow(name, policies, in: region) }
      }
      if namespaces.isEmpty { try removePeers(of: region) } else { try unshare(namespaces, in: region) }
    }
  }

  /// A witness can keep an outdated vote, so only the regions that have the namespace decide.
  private static func requireNoElections(in region: LeavingRegion) throws(MeshError) {
    for name in region.namespaces.keys.sorted() {
      guard let voter = region.voters[name.description]?.first(where: region.others.contains) else { continue }
      throw MeshError(
        "\(voter) votes in the automatic failover of \(name); nothing was changed. Run first: "
          + "meridian failover auto disable \(name)")
    }
  }

  /// The list without the regions that `region` separates from; nil if it has none of them.
  private func remaining(_ list: [String]?, in region: LeavingRegion) -> [String]? {
    guard let list, list.contains(where: region.others.contains) else { return nil }
    let rest = list.filter { !region.others.contains($0) }
    return rest.isEmpty ? [region.name] : rest
  }

  private mutating func stopSync(in region: LeavingRegion) throws {
    for (name, list) in region.syncRegions.sorted(by: { $0.key < $1.key }) {
      guard let rest = remaining(list, in: region) else { continue }
      if rest.allSatisfy({ $0 == region.name }) {
        try add(region, "stopped policy sync of \(name)", "DELETE", AdminPath.sync(name))
      } else {
        try add(
          region, "changed policy sync of \(name) to \(text(rest))", "PUT", AdminPath.sync(name), ["regions": rest])
      }
    }
  }

  private mutating func stopSending(_ name: NamespaceName, _ policies: NamespacePolicies, in region: LeavingRegion)
    throws
  {
    var destinations = Set(policies.replicationClusters)
    for entry in region.topicPolicies[name] ?? [] {
      // A local list overrides a global one, and is not sent to the other regions.
      let list = entry.local.replicationClusters ?? entry.global.replicationClusters
      guard let rest = remaining(list, in: region) else { continue }
      destinations.formUnion(list ?? [])
      let path = AdminClient.path(of: try TopicName(entry.topic)) + "/replication"
      try add(region, "changed topic \(entry.topic) to \(text(rest))", "POST", path, rest)
    }
    if let rest = remaining(policies.replicationClusters, in: region) {
      // The region would refuse this only after policy sync has been stopped.
      if let quorum = policies.replicationQuorum, Set(rest + [region.name]).count < quorum.regions {
        // Regions that stay together keep their quorum.
        let scope = region.syncRegions[name]?.isEmpty == false && region.others.count > 1 ? " --local" : ""
        throw MeshError(
          """
          namespace \(name) has a replication quorum of \(quorum.regions) regions in \(region.name); nothing was changed. \
          Lower the quorum first, or run in \(region.name): meridian namespaces remove-replication-quorum \(name)\(scope)
          """)
      }
      try add(
        region, "changed namespace \(name) to \(text(rest)) (was \(text(policies.replicationClusters)))", "POST",
        AdminPath.namespace(name, "replication"), rest)
    }
    for other in region.others where destinations.contains(other) {
      var messages: UInt64?
      if let row = region.lag?.namespaces.first(where: { $0.to == other && $0.namespace == name.description }) {
        messages = row.behindMessages
      } else if region.lag?.links.first(where: { $0.to == other })?.behindMessages != nil {
        // The link has counted all of its topics, and none is in this namespace.
        messages = 0
      }
      backlogs.append(Backlog(from: region.name, to: other, namespace: name, messages: messages))
    }
  }

  /// A broker does this itself when its replication clusters change, but the receiver of one-way replication lists none.
  private mutating func stopRedirecting(_ name: NamespaceName, in region: LeavingRegion) throws {
    guard let home = region.homes[name],
      let next = home.separating(region.name, from: Set(region.others), nowMs: WallClock.nowMs())
    else { return }
    try add(
      region, "stopped redirecting the clients of \(name)", "POST", AdminPath.failover(name, "decide"),
      FailoverDecision(next, basedOn: home))
  }

  /// Regions that stay with the active region keep it.
  private mutating func removeSharedAddress(
    _ name: NamespaceName, _ policies: NamespacePolicies, in region: LeavingRegion
  ) throws {
    let isAlone: Bool = remaining(policies.replicationClusters, in: region) == [region.name]
    guard let address = region.sharedAddresses[name],
      isAlone || region.homes[name]?.region.map(region.others.contains) == true
    else { return }
    try add(region, "removed the shared address \(address) of \(name)", "DELETE", AdminPath.failover(name, "address"))
    notes.append(
      "\(region.name) serves its own copy of \(name), and HAProxy can send the clients of \(address) there. "
        + "Reload HAProxy with a file that lists only the regions which they should use.")
  }

  /// `join` grants `produce` to the role of a region with the same CA. Other actions were granted by an operator.
  private mutating func revokeGrants(_ name: NamespaceName, _ policies: NamespacePolicies, in region: LeavingRegion)
    throws
  {
    for other in region.others {
      guard let actions = policies.authPolicies?.namespaceAuth[other], actions.contains("produce") else { continue }
      let (summary, path) = (
        "revoked the produce permission on \(name) from role \(other)", AdminPath.namespace(name, "permissions", other)
      )
      let rest = actions.filter { $0 != "produce" }
      if rest.isEmpty { try add(region, summary, "DELETE", path) } else { try add(region, summary, "POST", path, rest) }
    }
  }

  private mutating func stopSharingCredentials(_ name: NamespaceName, in region: LeavingRegion) throws {
    let issuers: [String] = region.issuers[name] ?? []
    changes += try SharingPlan.removals(of: region.others, among: issuers, for: name, in: region.name)
    notes += issuers.filter(region.others.contains).map {
      "\(region.name) disconnects the clients of \(name) that use credentials of \($0)."
    }
  }

  private mutating func disallow(_ name: NamespaceName, _ policies: NamespacePolicies, in region: LeavingRegion) throws
  {
    guard let rest = remaining(policies.allowedClusters, in: region) else { return }
    try add(
      region, "changed the allowed clusters of \(name) to \(text(rest))", "POST",
      AdminPath.namespace(name, "allowedClusters"), rest)
  }

  private mutating func unshare(_ namespaces: [NamespaceName], in region: LeavingRegion) throws {
    for other in region.others {
      guard var peer = region.peers[other] else { continue }
      peer.namespaces.removeAll(where: namespaces.map(\.description).contains)
      guard peer != region.peers[other] else { continue }
      try add(
        region, "changed the list of namespaces that accept messages from region \(other)", "PUT",
        AdminPath.meridian(["peers", other]), peer)
      changes[changes.count - 1].isDetail = true
    }
  }

  private mutating func removePeers(of region: LeavingRegion) throws {
    for (name, var tenant) in region.tenants.sorted(by: { $0.key < $1.key }) {
      guard let rest = remaining(tenant.allowedClusters, in: region) else { continue }
      tenant.allowedClusters = rest
      try add(region, "changed tenant \(name) to \(text(rest))", "POST", AdminPath.pulsar(["tenants", name]), tenant)
    }
    for other in region.others {
      if region.clusters.contains(other) {
        // The region removes the peer record with the cluster.
        let trust = region.peers[other]?.authorities.isEmpty == false ? " and stopped trusting its CA" : ""
        try add(region, "removed cluster \(other)\(trust)", "DELETE", AdminPath.pulsar(["clusters", other]))
      } else if region.peers[other] != nil {
        try add(region, "removed peer \(other)", "DELETE", AdminPath.meridian(["peers", other]))
      }
    }
  }

  private func text(_ regions: [String]) -> String { regions.joined(separator: ", ") }

  private mutating func add(
    _ region: LeavingRegion, _ summary: String, _ method: String, _ path: String, _ body: (any Encodable)? = nil
  ) throws {
    changes.append(try RegionChange(region.name, summary, method, path, body))
  }
}
