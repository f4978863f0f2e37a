import Catalog

/// Plans where a namespace exists and where its messages go. A region never leaves its own replication clusters.
struct ReplicationDiff {
  private let view: NamespaceView
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) { view = NamespaceView(wanted: namespace, mesh: mesh) }

  func addSteps(to plan: inout ApplyPlan) throws {
    for (copy, region) in view.copies {
      if region.namespaces[name] == nil {
        let body: [String: [String]] = ["replication_clusters": [region.name]]
        plan.add(
          .namespaces, try RegionChange(region.name, "create namespace \(name)", "PUT", AdminPath.namespace(name), body)
        )
      }
      if plan.purpose != .rebuild, let change = try standbyStart(of: copy, in: region) { plan.add(.namespaces, change) }
    }
    guard view.isComplete else { return }
    if plan.purpose != .rebuild { warnOfRemovedSenders(&plan) }
    var started: Set<RegionJoiner.Direction> = []
    for (copy, region) in view.copies {
      try admitSenders(in: region, &plan)
      try compareRelays(in: region, &plan)
      for target in try compareDestinations(copy, in: region, &plan)
      where view.mesh.spec.link(region.name, target) != nil {
        started.insert(RegionJoiner.Direction(from: region.name, to: target))
      }
    }
    if !started.isEmpty, plan.purpose != .localMesh {
      plan.add(.awaitLinks, ["wait for the links of \(name)"], .awaitLinks(name, started))
    }
    try compareCredentials(&plan)
    try separateFormerRegions(&plan)
  }

  /// A region follows the failovers only through those that it both sends to and receives from.
  private func standbyStart(of copy: MeshSpec.Copy, in region: RegionSnapshot) throws -> RegionChange? {
    guard region.trust != nil else { return nil }
    let homes: [NamespaceHome] = view.copies.filter {
      copy.destinations.contains($0.region.name) && $0.copy.destinations.contains(region.name)
    }.compactMap { $0.region.namespaces[name]?.home }
    return try StandbyStart(of: name, among: homes)?.change(
      in: region.name, whichHas: region.namespaces[name]?.home, denying: view.mesh.denied(for: name, in: region))
  }

  /// It cannot refuse, because an interrupted run for a rebuilt destination looks the same.
  private func warnOfRemovedSenders(_ plan: inout ApplyPlan) {
    for (_, sender) in view.copies {
      var refusing: [String] = []
      for (_, other) in view.copies where sender.destinations(of: name).contains(other.name) {
        guard let policies = other.namespaces[name]?.policies, let trusted = other.trust?.trusted,
          let inUse = sender.trust?.inUse,
          RemovedSender.isRefused(
            sender.name, in: name, policies, peer: other.peers[sender.name],
            needsAdmission: other.needsGrants || (!inUse.isEmpty && !inUse.contains(where: trusted.contains)))
        else { continue }
        refusing.append(other.name)
      }
      guard !refusing.isEmpty else { continue }
      let removed = RemovedSender(region: sender.name, namespace: name, destinations: refusing)
      plan.report(.warning, removed.problem, remedy: removed.remedy)
    }
  }

  /// Returns the regions that it starts sending to.
  private func compareDestinations(_ copy: MeshSpec.Copy, in region: RegionSnapshot, _ plan: inout ApplyPlan) throws
    -> [String]
  {
    let policies: NamespacePolicies = region.namespaces[name]?.policies ?? NamespacePolicies()
    let path: String = AdminPath.namespace(name, "replication")
    let missing: [String] = view.missingDestinations(copy, in: region)
    let grown: [String] = [region.name] + region.destinations(of: name) + missing
    if !missing.isEmpty {
      let summary: String = "replicate \(name) to \(missing.joined(separator: ", "))"
      plan.add(.replication, try RegionChange(region.name, summary, "POST", path, grown))
    }
    if plan.purpose != .rebuild, view.home?.region == nil, !region.destinations(of: name).isEmpty {
      for added in missing where view.wanted.copies.count(where: { $0.destinations.contains(added) }) > 1 {
        plan.report(.warning, KeyOrderWarning.finding(adding: added, to: name).text)
      }
    }
    if copy.settings[NamespaceSetting.allowed] == nil, !policies.allowedClusters.isEmpty,
      let denied = missing.first(where: { !policies.allowedClusters.contains($0) })
    {
      plan.report(
        .critical, "the allowed clusters of \(name) in \(region.name) exclude \(denied)",
        remedy: "Declare `allowedClusters` under the namespace's `policies`.")
    }
    // With pruning, the regions that leave the namespace altogether are gone before this step.
    let isLocal: Bool = plan.purpose == .localMesh
    let oneWay: [String] = view.extraDestinations(copy, in: region).filter {
      isLocal || view.wanted.regions.contains($0)
    }
    if !oneWay.isEmpty {
      let summary: String = "stop replicating \(name) to \(oneWay.joined(separator: ", "))"
      plan.narrow(
        .narrowReplication, try RegionChange(region.name, summary, "POST", path, [region.name] + copy.destinations))
      checkStop(toward: oneWay, &plan)
      if plan.prunes { plan.endReplication(of: name, from: region.name, to: oneWay) }
    }
    return missing.filter { !view.mesh.denied(for: name, in: region).contains($0) }
  }

  /// Does for a link what `meridian join --namespace` does, so a later join has nothing to add.
  private func admitSenders(in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    for (copy, sender) in view.copies where view.mesh.spec.link(sender.name, region.name) != nil {
      // Relay neighbors and synced regions also talk against the direction of the messages.
      let sends: Bool = copy.destinations.contains(region.name) || view.wanted.relays == true
      let actions: [String] = region.namespaces[name]?.policies.authPolicies?.namespaceAuth[sender.name] ?? []
      guard sends || view.wanted.syncsPolicies == true, !actions.contains("produce") else { continue }
      let trusted: [String]? = region.trust?.trusted
      let hasOwnCA: Bool = trusted.flatMap { sender.trust?.inUse.contains(where: $0.contains) } == false
      let peer: PeerRegion? = region.peers[sender.name]
      if hasOwnCA || peer?.authorities.isEmpty == false, peer?.namespaces.contains("\(name)") != true {
        plan.add(
          .access, ["\(region.name): accept \(name) from \(sender.name)"],
          .admit(name, from: sender.name, in: region.name))
      }
      guard sends, region.needsGrants, !hasOwnCA else { continue }
      plan.add(
        .access,
        try RegionChange(
          region.name, "let the link of \(sender.name) produce to \(name)", "POST",
          AdminPath.namespace(name, "permissions", sender.name), actions + ["produce"]))
    }
  }

  private func compareRelays(in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    let present: RelayTopology? = region.namespaces[name]?.policies.relay
    // Automatic failover has turned them on.
    if view.wanted.relays == nil, let election = view.wanted.elections?.policy, election.witness == nil,
      present?.regionNames == election.regions.sorted(), present?.links.values.allSatisfy({ $0.count == 2 }) == true
    {
      return
    }
    var relay: RelayTopology? = view.wanted.relay
    relay?.maxRetainedBytes = present?.maxRetainedBytes
    guard relay?.links.mapValues(Set.init) != present?.links.mapValues(Set.init) else { return }
    var change: RegionChange = try RegionChange(region.name, relay: relay, of: name)
    change.summary = relay.map { "relay \(name) over \($0.linkList)" } ?? "turn off the relays of \(name)"
    if let relay, present?.regionNames.allSatisfy(relay.contains) != false { return plan.add(.access, change) }
    // Without the relays, the messages for a region that they lead to would pile up.
    let isUnused: Bool = region.destinations(of: name).allSatisfy { present?.separates(region.name, $0) != true }
    if view.wanted.relays == false, isUnused { return plan.add(.narrowRelays, change) }
    guard view.wanted.relays != nil else { return plan.remove(.narrowRelays, change) }
    plan.narrow(.narrowRelays, change)
    guard !plan.narrows else { return }
    plan.report(
      .critical, "the relays of \(name) lead to regions that the file no longer connects",
      remedy: "Add --prune to stop replicating to them.")
  }

  private func compareCredentials(_ plan: inout ApplyPlan) throws {
    guard view.wanted.sharesCredentials == true else {
      for (_, region) in view.copies {
        for issuer in region.namespaces[name]?.issuers.keys.sorted() ?? [] where view.wanted.regions.contains(issuer) {
          let change: RegionChange = try RegionChange(
            region.name, "stop accepting the credentials of \(issuer) for \(name)", "DELETE",
            AdminPath.credentials(name, issuer))
          if view.wanted.sharesCredentials == nil { plan.remove(.access, change) } else { plan.add(.access, change) }
        }
      }
      return
    }
    var regions: [RegionCredentials] = []
    for (_, region) in view.copies {
      guard let offer = region.offer else {
        return plan.report(.critical, "\(region.name) cannot share credentials", remedy: "Upgrade it first.")
      }
      regions.append(
        RegionCredentials(name: region.name, offer: offer, accepted: region.namespaces[name]?.issuers ?? [:]))
    }
    do {
      let sharing: SharingPlan = try SharingPlan(enabling: name, in: regions)
      for change in sharing.changes { plan.add(.access, change) }
      for note in sharing.notes where !sharing.changes.isEmpty { plan.report(.notice, String(note.dropLast())) }
    } catch let error as MeshError {
      plan.report(.critical, "`shareCredentials` cannot be applied", items: error.lines)
    }
  }

  private func separateFormerRegions(_ plan: inout ApplyPlan) throws {
    var others: [String: [String]] = [:]
    for region in view.holders {
      let present: RegionSnapshot.Namespace? = region.namespaces[name]
      let ties: Set<String> = Set(region.destinations(of: name) + (present?.sync?.regions ?? []))
        .union(present?.issuers.keys.map { $0 } ?? [])
      // Regions that the file does not give the namespace may go on sharing one of that name.
      let isDeclared: Bool = view.wanted.regions.contains(region.name)
      for other in ties.sorted() where view.wanted.regions.contains(other) != isDeclared {
        for (one, two) in [(region.name, other), (other, region.name)]
        where view.mesh.regions[one] != nil && others[one]?.contains(two) != true {
          others[one, default: []].append(two)
        }
      }
    }
    let former: [String] = Set(others.keys).union(others.values.joined()).subtracting(view.wanted.regions).sorted()
    guard !former.isEmpty else { return }
    for region in view.holders where former.contains(region.name) {
      try releaseQuorum(of: region, leaving: others[region.name] ?? [], &plan)
    }
    plan.remove(
      .leaveNamespaces, "stop replicating \(name) with \(former.joined(separator: ", "))",
      .leave(name, others))
    checkStop(toward: former, &plan)
    for (sender, targets) in others where plan.prunes { plan.endReplication(of: name, from: sender, to: targets) }
  }

  /// A region that leaves cannot keep a quorum that needs the others. The removal is local, so that they keep theirs.
  private func releaseQuorum(of region: RegionSnapshot, leaving others: [String], _ plan: inout ApplyPlan) throws {
    guard let present = region.namespaces[name], let quorum = present.policies.replicationQuorum,
      quorum.regions > 1 + region.destinations(of: name).count(where: { !others.contains($0) })
    else { return }
    let scope: String = present.sync?.regions.isEmpty == false ? "?local=true" : ""
    let path: String = AdminPath.namespace(name, NamespaceSetting.quorum) + scope
    plan.remove(.quorums, try RegionChange(region.name, "remove \(NamespaceSetting.quorum) of \(name)", "DELETE", path))
  }

  private func checkStop(toward targets: [String], _ plan: inout ApplyPlan) {
    guard plan.prunes else { return }
    view.requireNoFailover(&plan)
    if let active = view.home?.region, targets.contains(active) {
      plan.report(
        .critical, "the file cuts \(name) off from its active region \(active)",
        remedy: "First move the clients: meridian failover run \(name) --to REGION")
    }
  }
}
