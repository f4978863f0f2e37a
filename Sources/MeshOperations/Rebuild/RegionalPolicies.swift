import Bytes
import Catalog
import JSONCoding

/// The part of a mesh file that no other region can give back to a rebuilt one. A value without I/O.
///
/// The file may be stale, so this part holds nothing that spreads to other regions. A new copy gets its own overrides and
/// loses those of its source. Apart from that, it only fills gaps.
struct RegionalPolicies: Sendable {
  enum Stage: Sendable {
    /// Residency, offload and the rest apply from the first message on.
    case beforeMessages(isNew: Bool)
    /// Protection would prevent a `--replace` that the refill asks for.
    /// - Parameter narrows: whether the region stops sending where the file's `sendTo` does not.
    case afterMessages(narrows: Bool)
    /// The allowed clusters can shrink only after the destinations, and another command may have done the refill.
    case beforeOpening(isNew: Bool)

    var isNew: Bool {
      switch self {
      case .beforeMessages(let isNew), .beforeOpening(let isNew): isNew
      case .afterMessages: false
      }
    }
  }

  let spec: MeshSpec
  let region: String

  /// The region's links, without the limits that the other ends have set.
  var links: MeshSpec {
    var part: MeshSpec = members
    part.links = spec.links.filter { $0.one == region || $0.other == region }.map {
      MeshSpec.Link($0.one, $0.other, bandwidth: $0.bandwidth.filter { $0.key == region })
    }
    return part
  }

  private var members: MeshSpec {
    var part: MeshSpec = MeshSpec()
    (part.members, part.clusterNames) = (spec.members, spec.clusterNames)
    return part
  }

  func declared(_ name: NamespaceName) -> MeshSpec.Namespace? { spec.namespaces.first { $0.name == name } }

  /// - Parameter survivors: needed only for a new copy.
  func plan(_ stage: Stage, of name: NamespaceName, in snapshot: RegionSnapshot, survivors: [RegionSnapshot]) throws
    -> ApplyPlan
  {
    if let reason = survivors.compactMap({ $0.unreadable[name] }).first {
      throw MeshError("failed to read \(name) in another region: \(reason)")
    }
    guard snapshot.namespaces[name] != nil else {
      throw MeshError("failed to read \(name) in \(region): \(snapshot.unreadable[name] ?? "it does not exist")")
    }
    var (part, plan): (MeshSpec, ApplyPlan) = (members, ApplyPlan(prunes: false, purpose: .rebuild))
    if snapshot.enforcedDeny[name.tenant]?.isEmpty != false {
      part.enforcedDeny[name.tenant] = spec.enforcedDeny[name.tenant]
    }
    var wanted: MeshSpec.Namespace = MeshSpec.Namespace(name)
    if let all = declared(name), let own = all.copy(in: region) {
      let others: [SurvivorSettings.Survivor] = try survivors.filter { $0.namespaces[name] != nil }.map {
        SurvivorSettings.Survivor(declared: all.copy(in: $0.name), values: try $0.settings(of: name))
      }
      wanted.copies = [try copy(SurvivorSettings(own: own, survivors: others), stage, of: name, in: snapshot)]
    }
    if stage.isNew { try correctAdmins(of: name.tenant, in: snapshot, survivors: survivors, &plan) }
    part.namespaces = [wanted]
    let mesh: MeshDiff = MeshDiff(spec: part, regions: [region: snapshot])
    try TenantDiff(name: name.tenant, namespaces: [], region: snapshot, mesh: mesh).addSteps(
      for: TenantInfo(), to: &plan)
    try SettingsDiff(wanted, mesh: mesh).addSteps(to: &plan)
    if case .afterMessages(narrows: true) = stage { try narrow(name, in: snapshot, &plan) }
    return plan
  }

  /// A refilled namespace replicates to every source. A region that the file's namespace lacks was added later, and stays.
  private func narrow(_ name: NamespaceName, in snapshot: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    guard let own = declared(name)?.copy(in: region) else { return }
    let present: [String] = snapshot.destinations(of: name)
    let dropped: [String] = present.filter { own.reached.contains($0) && !own.destinations.contains($0) }
    guard !dropped.isEmpty else { return }
    let kept: [String] = [region] + present.filter { !dropped.contains($0) }
    if snapshot.namespaces[name]?.policies.replicationQuorum?.regions ?? 0 > kept.count {
      let scope: String = snapshot.namespaces[name]?.sync?.regions.isEmpty == false ? "?local=true" : ""
      let path: String = AdminPath.namespace(name, NamespaceSetting.quorum) + scope
      plan.add(.quorums, try RegionChange(region, "remove \(NamespaceSetting.quorum) of \(name)", "DELETE", path))
    }
    let summary: String = "stop replicating \(name) to \(dropped.joined(separator: ", ")), as the file says"
    plan.add(
      .narrowReplication, try RegionChange(region, summary, "POST", AdminPath.namespace(name, "replication"), kept))
  }

  /// What `meridian mesh apply --prune` would change in the settings, destinations and tenant of one region's copy.
  func differences(of name: NamespaceName, in snapshot: RegionSnapshot) throws -> [String] {
    guard snapshot.namespaces[name] != nil, var wanted = declared(name), let own = wanted.copy(in: snapshot.name) else {
      return []
    }
    wanted.copies = [own]
    var (part, plan): (MeshSpec, ApplyPlan) = (members, ApplyPlan(prunes: false, purpose: .rebuild))
    (part.namespaces, part.enforcedDeny) = ([wanted], spec.enforcedDeny)
    let mesh: MeshDiff = MeshDiff(spec: part, regions: [snapshot.name: snapshot])
    if let tenant = spec.tenants[name.tenant]?[snapshot.name] {
      try TenantDiff(name: name.tenant, namespaces: [], region: snapshot, mesh: mesh).addSteps(for: tenant, to: &plan)
    }
    try SettingsDiff(wanted, mesh: mesh).addSteps(to: &plan)
    var lines: [String] = plan.steps + plan.prunable + plan.findings.filter { $0.severity == .critical }.map(\.text)
    let (old, new): ([String], [String]) = (snapshot.destinations(of: name).sorted(), own.destinations.sorted())
    if old != new {
      lines.append("\(snapshot.name): replicate \(name) to \(FlowText.of(new)) (was \(FlowText.of(old)))")
    }
    return lines
  }

  /// A refill creates a tenant with the admins of its source, and gives none to a tenant that every region starts with.
  private func correctAdmins(
    of tenant: String, in snapshot: RegionSnapshot, survivors: [RegionSnapshot], _ plan: inout ApplyPlan
  ) throws {
    guard let places = spec.tenants[tenant], let stated = places[region]?.adminRoles,
      var info = snapshot.tenants[tenant]
    else { return }
    var others: [(stated: [String], present: [String])] = []
    for survivor in survivors {
      guard let present = survivor.tenants[tenant] else { continue }
      others.append((stated: places[survivor.name]?.adminRoles ?? stated, present: present.adminRoles))
    }
    let old: [String] = info.adminRoles.distinctNames
    let isInitial: Bool = old.isEmpty && RegionSnapshot.builtInTenants.contains(tenant)
    guard !others.isEmpty, isInitial || others.contains(where: { $0.present.distinctNames == old }) else { return }
    info.adminRoles = SurvivorSettings.adminRoles(stated: stated, others: others)
    guard info.adminRoles.distinctNames != old else { return }
    let summary: String = "set the admin roles of tenant \(tenant) to \(FlowText.of(info.adminRoles))"
    plan.add(.tenants, try RegionChange(region, summary, "POST", AdminPath.pulsar(["tenants", tenant]), info))
  }

  private func copy(_ known: SurvivorSettings, _ stage: Stage, of name: NamespaceName, in snapshot: RegionSnapshot)
    throws -> MeshSpec.Copy
  {
    let (declared, present): (MeshSpec.Copy, NameMap<JSONValue>) = (known.own, try snapshot.settings(of: name))
    let isSyncing: Bool = snapshot.namespaces[name]?.sync?.regions.isEmpty == false
    let keys: [String] = declared.settings.keys + known.survivors.flatMap { $0.declared?.overrides ?? [] }
    var copy: MeshSpec.Copy = MeshSpec.Copy(in: region)
    for key in keys.distinctNames where !declared.ignored.contains(key) {
      let setting: NamespaceSetting = NamespaceSetting(key)
      guard setting.section != .globalTopicPolicies else { continue }
      let isSafeguard: Bool = NamespaceSetting.safeguards.contains(key)
      // The refill takes these lists from a source, which knows better than the file where messages go now.
      let isCopied: Bool = setting.isSynced || setting.isTopicReplication || key == NamespaceSetting.allowed
      let isGap: Bool = !isCopied && (present[key] == nil || setting.isImplied(among: present))
      var value: JSONValue?
      if case .afterMessages = stage {
        if isSafeguard, isGap { value = declared.settings[key] }
      } else if isSafeguard {
        continue
      } else if isGap || stage.isNew && declared.overrides.has(key) {
        value = declared.settings[key]
      } else if stage.isNew, isCopied, !(isSyncing && setting.isSynced) {
        value = known.correction(of: setting, from: present[key] ?? JSONValue.null)
      }
      if let value, fits(value, as: key, stage, destinations: snapshot.destinations(of: name)) {
        copy.settings[key] = value
      }
    }
    copy.overrides = declared.overrides.filter { copy.settings[$0] != nil }
    copy.ignored = present.keys.filter { copy.settings[$0] == nil }
    return copy
  }

  /// A region refuses a quorum or allowed clusters that contradict its destinations.
  private func fits(_ value: JSONValue, as key: String, _ stage: Stage, destinations: [String]) -> Bool {
    if key == NamespaceSetting.quorum, case .integer(let needed)? = value.namedValues["regions"] {
      return needed <= Int64(destinations.count + 1)
    }
    guard key == NamespaceSetting.allowed, case .beforeMessages = stage else { return true }
    let allowed: [String] = value.names.map { spec.clusterNames[$0] ?? $0 }
    return allowed.isEmpty || destinations.allSatisfy { allowed.contains($0) }
  }
}
