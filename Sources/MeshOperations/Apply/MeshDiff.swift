import Catalog
import JSONCoding

/// Compares a mesh file with what the regions have, apart from joins. A value without I/O.
struct MeshDiff {
  let spec: MeshSpec
  /// Those that answered.
  let regions: [String: RegionSnapshot]
  let names: RegionNames
  private let declared: [NamespaceName: MeshSpec.Namespace]
  private let relays: Set<RelayTopology>

  init(spec: MeshSpec, regions: [String: RegionSnapshot]) {
    (self.spec, self.regions, names) = (spec, regions, RegionNames(spec, regions: regions))
    declared = Dictionary(spec.namespaces.map { ($0.name, $0) }) { first, _ in first }
    relays = Set(spec.namespaces.compactMap(\.relay))
  }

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
      plan.scope = .mesh
      try compareClusters(in: region, &plan)
      let byTenant: [String: [NamespaceName]] = Dictionary(grouping: region.namespaces.keys, by: \.tenant)
      for (name, places) in spec.tenants.sorted(by: { $0.key < $1.key }) {
        guard let wanted = places[region.name] else { continue }
        plan.scope = .tenant(name)
        try TenantDiff(name: name, namespaces: byTenant[name]?.sorted() ?? [], region: region, mesh: self).addSteps(
          for: wanted, to: &plan)
      }
      for (name, reason) in region.unreadable.sorted(by: { $0.key < $1.key }) {
        plan.scope = .namespace(name)
        plan.report(.critical, "failed to read \(name) in \(region.name)", items: [reason])
      }
    }
    for namespace in spec.namespaces {
      plan.scope = .namespace(namespace.name)
      try ReplicationDiff(namespace, mesh: self).addSteps(to: &plan)
      try SettingsDiff(namespace, mesh: self).addSteps(to: &plan)
      SharedAddressDiff(namespace, mesh: self).addSteps(to: &plan)
      ElectionDiff(namespace, mesh: self).addSteps(to: &plan)
      MessageIDDiff(namespace, mesh: self).addSteps(to: &plan)
    }
    plan.scope = .mesh
    findUndeclaredLinks(&plan)
    try findUndeclaredData(&plan)
    awaitBacklogs(&plan)
  }

  /// Nil for a namespace outside the file.
  func view(of name: NamespaceName) -> NamespaceView? { declared[name].map { NamespaceView(wanted: $0, mesh: self) } }

  /// The regions that a residency rule of `region` denies, before or after the run.
  func denied(for name: NamespaceName, in region: RegionSnapshot) -> [String] {
    let own: [String] = NamespaceSetting.denyLists.flatMap {
      declared[name]?.copy(in: region.name)?.settings[$0]?.names ?? []
    }
    return region.denied(in: name) + names.denying(own + (spec.enforcedDeny[name.tenant]?[region.name] ?? []))
  }

  private func awaitBacklogs(_ plan: inout ApplyPlan) {
    defer { plan.scope = .mesh }
    for (name, endings) in plan.endings.sorted(by: { $0.key < $1.key }) {
      let directions: Set<RegionJoiner.Direction> = endings.filter {
        regions[$0.from]?.receivers(of: name).contains($0.to) == true
      }
      guard !directions.isEmpty else { continue }
      let list: String = directions.map { "from \($0.from) to \($0.to)" }.sorted().joined(separator: ", ")
      plan.scope = .namespace(name)
      plan.add(
        .awaitBacklogs, ["wait up to \(BacklogWait.limitSeconds) s for the replication backlog of \(name) \(list)"],
        .awaitBacklog(name, directions))
      plan.report(
        .warning, "messages of \(name) that are published during this run may not be replicated \(list)",
        remedy: "To leave none behind, stop the producers first.")
    }
  }

  /// Whether two regions without a link must know each other's names, because relays connect them.
  private func relaysBetween(_ one: String, _ other: String) -> Bool { relays.contains { $0.separates(one, other) } }

  /// Whether `region` has a record of `other` once the links of the plan exist.
  func knows(_ region: RegionSnapshot, _ other: String) -> Bool {
    other == region.name || region.clusters[other] != nil
      || regions[other] != nil && (spec.link(region.name, other) != nil || relaysBetween(region.name, other))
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

  private func undeclaredNamespaces(in region: RegionSnapshot) -> [NamespaceName] {
    region.namespaces.keys.sorted().filter { declared[$0] == nil }
  }

  private func findUndeclaredLinks(_ plan: inout ApplyPlan) {
    var seen: Set<Set<String>> = []
    for region in snapshots {
      for (other, record) in region.clusters.sorted(by: { $0.key < $1.key })
      where spec.link(region.name, other) == nil && seen.insert([region.name, other]).inserted {
        let what: String = "the link between \(region.name) and \(other)"
        if region.isWitness, regions[other] == nil {
          plan.keep("\(what), because a witness can also vote for regions outside the file")
        } else if relaysBetween(region.name, other) {
          if record.isJoined { plan.keep("\(what), because the two regions share a namespace through relays") }
        } else if let user = user(of: region.name, other) ?? user(of: other, region.name) {
          plan.keep("\(what), because namespace \(user) uses it")
        } else {
          var others: [String: [String]] = [region.name: [other]]
          if regions[other] != nil { others[other] = [region.name] }
          plan.remove(.leaveRegions, "remove \(what)", .leave(nil, others))
          for (sender, targets) in others where plan.prunes {
            for (name, _) in regions[sender]?.namespaces ?? [:] {
              plan.endReplication(of: name, from: sender, to: targets)
            }
          }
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
      where try declared[name]?.copy(in: region.name) == nil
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
