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
    case afterMessages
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
    return plan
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
