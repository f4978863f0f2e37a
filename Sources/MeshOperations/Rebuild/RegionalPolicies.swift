import Bytes
import Catalog
import JSONCoding

/// The part of a mesh file that no other region can give back to a rebuilt one. A value without I/O.
///
/// The file may be stale, so this part holds no grant and nothing that spreads to other regions. Apart from the overrides
/// of a new copy, it only fills gaps.
struct RegionalPolicies: Sendable {
  enum Stage: Sendable {
    /// Residency, offload and the rest apply from the first message on.
    case beforeMessages(isNew: Bool)
    /// Protection would prevent a `--replace` that the refill asks for.
    /// - Parameter narrows: whether the region stops sending where the file's `sendTo` does not.
    case afterMessages(narrows: Bool)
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

  func plan(_ stage: Stage, of name: NamespaceName, in snapshot: RegionSnapshot) throws -> ApplyPlan {
    guard snapshot.namespaces[name] != nil else {
      throw MeshError("failed to read \(name) in \(region): \(snapshot.unreadable[name] ?? "it does not exist")")
    }
    var (part, plan): (MeshSpec, ApplyPlan) = (members, ApplyPlan(prunes: false, purpose: .rebuild))
    if snapshot.enforcedDeny[name.tenant]?.isEmpty != false {
      part.enforcedDeny[name.tenant] = spec.enforcedDeny[name.tenant]
    }
    var wanted: MeshSpec.Namespace = MeshSpec.Namespace(name)
    if let declared = spec.namespaces.first(where: { $0.name == name })?.copy(in: region) {
      wanted.copies = [copy(declared, stage, present: try snapshot.settings(of: name))]
    }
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
    guard let declared = spec.namespaces.first(where: { $0.name == name }), let own = declared.copy(in: region) else {
      return
    }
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

  private func copy(_ declared: MeshSpec.Copy, _ stage: Stage, present: NameMap<JSONValue>) -> MeshSpec.Copy {
    var copy: MeshSpec.Copy = MeshSpec.Copy(in: region)
    for key in declared.settings.keys where !declared.ignored.contains(key) {
      let setting: NamespaceSetting = NamespaceSetting(key)
      guard setting.section == .policies || setting.section == .topicPolicies else { continue }
      let isSafeguard: Bool = NamespaceSetting.safeguards.contains(key)
      // The refill takes these lists from a source, which knows better than the file where messages go now.
      let isCopied: Bool = setting.isSynced || setting.isTopicReplication || key == NamespaceSetting.allowed
      let isGap: Bool = !isCopied && (present[key] == nil || setting.isImplied(among: present))
      let isWanted: Bool =
        switch stage {
        case .beforeMessages(let isNew): !isSafeguard && (isGap || isNew && declared.overrides.has(key))
        case .afterMessages: isSafeguard && isGap
        }
      if isWanted { copy.settings[key] = declared.settings[key] }
    }
    copy.overrides = declared.overrides.filter { copy.settings[$0] != nil }
    copy.ignored = present.keys.filter { copy.settings[$0] == nil }
    return copy
  }
}
