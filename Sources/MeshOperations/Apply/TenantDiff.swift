import Catalog

/// Plans one region's record of a tenant, and its enforced residency rule.
struct TenantDiff {
  let name: String
  /// Those that the region has.
  let namespaces: [NamespaceName]
  let region: RegionSnapshot
  let mesh: MeshDiff

  func addSteps(for wanted: TenantInfo, to plan: inout ApplyPlan) throws {
    let present: TenantInfo? = region.tenants[name]
    var grown: TenantInfo = present ?? TenantInfo()
    grown.allowedClusters += wanted.allowedClusters.filter {
      mesh.knows(region, $0) && !grown.allowedClusters.contains($0)
    }
    grown.adminRoles += wanted.adminRoles.filter { !grown.adminRoles.has($0) }
    if grown != present { plan.add(.tenants, try change("set", from: present, to: grown)) }

    // By itself and early, so that an admin cannot keep its role by making a namespace fail.
    var revoked: TenantInfo = grown
    revoked.adminRoles.removeAll { !wanted.adminRoles.has($0) }
    if revoked != grown { plan.narrow(.tenants, try change("reduce", from: grown, to: revoked)) }

    // A tenant must allow the clusters of the namespaces that stay as they are.
    let used: [String] = namespaces.filter { mesh.view(of: $0) == nil }.flatMap(region.destinations)
    var pruned: TenantInfo = revoked
    pruned.allowedClusters.removeAll { !wanted.allowedClusters.contains($0) && !used.contains($0) && $0 != region.name }
    if pruned != revoked { plan.narrow(.narrowTenants, try change("reduce", from: revoked, to: pruned)) }
    try compareDenyList(&plan)
  }

  private func compareDenyList(_ plan: inout ApplyPlan) throws {
    let label: String = "\(NamespaceSetting.enforcedDeny) of tenant \(name)"
    let present: [String] = region.enforcedDeny[name] ?? []
    guard let given = mesh.spec.enforcedDeny[name]?[region.name] else {
      if !present.isEmpty { plan.keep("\(label) in \(region.name), while the file lacks that key") }
      return
    }
    for warning in mesh.names.warnings(for: given, in: label, denies: true) { plan.report(.warning, warning) }
    let isLast: Bool = namespaces.contains { mesh.view(of: $0)?.dropsDestinations == true }
    for write in DenyListChange(from: present, to: given, in: mesh).writes {
      let summary: String = "set \(label) to \(FlowText.of(write.new)) (was \(FlowText.of(write.old)))"
      let path: String = AdminPath.pulsar(["tenants", name, NamespaceSetting.enforcedDeny])
      plan.add(
        !write.isLifting ? .tenants : isLast ? .liftLastDenials : .liftDenials,
        try RegionChange(region.name, summary, "POST", path, write.new))
      for namespace in namespaces { write.warn(about: namespace, in: region, &plan) }
    }
  }

  private func change(_ verb: String, from old: TenantInfo?, to new: TenantInfo) throws -> RegionChange {
    let summary: String =
      old.map { "\(verb) tenant \(name) to \(Self.text(new)) (was \(Self.text($0)))" }
      ?? "create tenant \(name) with \(Self.text(new))"
    return try RegionChange(
      region.name, summary, old == nil ? "PUT" : "POST", AdminPath.pulsar(["tenants", name]), new)
  }

  private static func text(_ info: TenantInfo) -> String {
    "regions \(FlowText.of(info.allowedClusters))"
      + (info.adminRoles.isEmpty ? "" : " and admin roles \(FlowText.of(info.adminRoles))")
  }
}
