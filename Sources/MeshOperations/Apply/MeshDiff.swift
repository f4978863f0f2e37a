import Catalog

/// Compares a mesh file with what the regions have, apart from joins. A value without I/O.
struct MeshDiff {
  let spec: MeshSpec
  /// Those that answered.
  let regions: [String: RegionSnapshot]

  private var snapshots: [RegionSnapshot] { spec.members.compactMap { regions[$0.name] } }

  func addSteps(to plan: inout ApplyPlan) throws {
    for member in spec.members {
      guard let region = regions[member.name], region.isWitness != member.isWitness else { continue }
      plan.report(
        .critical, "\(member.name) is \(region.isWitness ? "a" : "not a") witness",
        remedy: "Declare it under `\(region.isWitness ? "witness" : "regions")`, or correct its context.")
    }
    guard !plan.hasProblems else { return }
    for region in snapshots where !region.isWitness {
      try compareClusters(in: region, &plan)
      for (name, places) in spec.tenants.sorted(by: { $0.key < $1.key }) {
        if let wanted = places[region.name] { try compareTenant(name, wanted, in: region, &plan) }
      }
    }
    for namespace in spec.namespaces {
      try ReplicationDiff(namespace, mesh: self).addSteps(to: &plan)
      try SettingsDiff(namespace, mesh: self).addSteps(to: &plan)
      ElectionDiff(namespace, mesh: self).addSteps(to: &plan)
    }
    findUndeclaredLinks(&plan)
    try findUndeclaredData(&plan)
  }

  /// Whether `region` has a record of `other` once the links of the plan exist.
  func knows(_ region: RegionSnapshot, _ other: String) -> Bool {
    other == region.name || region.clusters[other] != nil
      || regions[other] != nil && (spec.link(region.name, other) != nil || spec.relaysBetween(region.name, other))
  }

  private func compareClusters(in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    for other in spec.members.map(\.name) where other != region.name && knows(region, other) {
      let link: MeshSpec.Link? = spec.link(region.name, other)
      if link == nil, region.clusters[other] == nil {
        let summary: String = "add cluster \(other), which is reached through relays"
        plan.add(
          .tenants, try RegionChange(region.name, summary, "PUT", AdminPath.pulsar(["clusters", other]), ClusterData()))
      }
      let (wanted, present): (Int64?, Int64?) = (link?.bandwidth[region.name], region.bandwidth[other])
      guard link != nil, wanted != present else { continue }
      let path: String = AdminPath.pulsar(["clusters", other, "replicationBandwidth"])
      if let wanted {
        let summary: String = "limit the link to \(other) to \(wanted) bytes per second"
        plan.add(
          .policies, try RegionChange(region.name, summary, "POST", path, BandwidthLimit(bytesPerSecond: wanted)))
      } else {
        let summary: String = "remove the bandwidth limit of the link to \(other)"
        plan.remove(.policies, try RegionChange(region.name, summary, "DELETE", path))
      }
    }
  }

  private func compareTenant(_ name: String, _ wanted: TenantInfo, in region: RegionSnapshot, _ plan: inout ApplyPlan)
    throws
  {
    let (path, present): (String, TenantInfo?) = (AdminPath.pulsar(["tenants", name]), region.tenants[name])
    func text(_ info: TenantInfo) -> String {
      "regions \(FlowText.of(info.allowedClusters))"
        + (info.adminRoles.isEmpty ? "" : " and admin roles \(FlowText.of(info.adminRoles))")
    }
    var grown: TenantInfo = present ?? TenantInfo()
    grown.allowedClusters += wanted.allowedClusters.filter { knows(region, $0) && !grown.allowedClusters.contains($0) }
    grown.adminRoles += wanted.adminRoles.filter { !grown.adminRoles.contains($0) }
    if grown != present {
      let summary: String =
        present.map { "set tenant \(name) to \(text(grown)) (was \(text($0)))" }
        ?? "create tenant \(name) with \(text(grown))"
      plan.add(.tenants, try RegionChange(region.name, summary, present == nil ? "PUT" : "POST", path, grown))
    }
    // A tenant must allow the clusters of the namespaces that stay as they are.
    let used: [String] = undeclaredNamespaces(in: region).filter { $0.tenant == name }.flatMap(region.destinations)
    var pruned: TenantInfo = grown
    pruned.allowedClusters.removeAll { !wanted.allowedClusters.contains($0) && !used.contains($0) && $0 != region.name }
    pruned.adminRoles.removeAll { !wanted.adminRoles.contains($0) }
    guard pruned != grown else { return }
    let summary: String = "reduce tenant \(name) to \(text(pruned)) (was \(text(grown)))"
    plan.remove(.narrowTenants, try RegionChange(region.name, summary, "POST", path, pruned))
  }

  private func undeclaredNamespaces(in region: RegionSnapshot) -> [NamespaceName] {
    region.namespaces.keys.sorted().filter { name in !spec.namespaces.contains { $0.name == name } }
  }

  private func findUndeclaredLinks(_ plan: inout ApplyPlan) {
    var seen: Set<Set<String>> = []
    for region in snapshots {
      for (other, record) in region.clusters.sorted(by: { $0.key < $1.key })
      where spec.link(region.name, other) == nil && seen.insert([region.name, other]).inserted {
        let what: String = "the link between \(region.name) and \(other)"
        if region.isWitness, regions[other] == nil {
          plan.keep("\(what), because a witness can also vote for regions outside the file")
        } else if spec.relaysBetween(region.name, other) {
          if record.isJoined { plan.keep("\(what), because the two regions share a namespace through relays") }
        } else if let user = user(of: region.name, other) ?? user(of: other, region.name) {
          plan.keep("\(what), because namespace \(user) uses it")
        } else {
          var others: [String: [String]] = [region.name: [other]]
          if regions[other] != nil { others[other] = [region.name] }
          plan.remove(.leaveRegions, "remove \(what)", .leave(nil, others))
        }
      }
    }
  }

  /// A namespace outside the file for which the region needs `other`.
  private func user(of name: String, _ other: String) -> NamespaceName? {
    guard let region = regions[name] else { return nil }
    return undeclaredNamespaces(in: region).first {
      region.destinations(of: $0).contains(other) || region.vote(on: $0)?.policy.voters.contains(other) == true
        || region.peers[other]?.namespaces.contains("\($0)") == true
        || region.namespaces[$0]?.policies.authPolicies?.namespaceAuth[other] != nil
    }
  }

  private func findUndeclaredData(_ plan: inout ApplyPlan) throws {
    var places: [String: [String]] = [:]
    for region in snapshots {
      for name in region.tenants.keys
      where spec.tenants[name]?[region.name] == nil && !RegionSnapshot.builtInTenants.contains(name) {
        places["tenant \(name)", default: []].append(region.name)
      }
      for name in region.namespaces.keys
      where try spec.namespaces.first(where: { $0.name == name })?.copy(in: region.name) == nil
        && !region.isUntouchedDefault(name)
      {
        places["namespace \(name)", default: []].append(region.name)
      }
    }
    for (what, names) in places.sorted(by: { $0.key < $1.key }) {
      plan.keep("\(what) in \(names.joined(separator: ", "))")
    }
  }
}
