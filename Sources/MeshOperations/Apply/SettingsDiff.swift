import AdminAPI
import AdminClient
import Bytes
import Catalog
import JSONCoding
import MeshHealth

/// Plans the policies, grants and policy sync of a namespace.
///
/// Every region is written directly, even if sync would bring it the value. The values are equal, so the order in which
/// sync delivers them does not matter, and the next plan does not have to wait for it.
struct SettingsDiff {
  private let view: NamespaceView
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) { view = NamespaceView(wanted: namespace, mesh: mesh) }

  func addSteps(to plan: inout ApplyPlan) throws {
    for (copy, region) in view.copies {
      let present: NameMap<JSONValue> = try region.settings(of: name)
      try markOverrides(copy, in: region, &plan)
      for key in Set(copy.settings.keys + present.keys).sorted() where !copy.ignored.contains(key) {
        try compare(NamespaceSetting(key), copy.settings[key], with: present, in: region, &plan)
      }
      if view.isComplete { try compareSync(copy, in: region, &plan) }
      let isNewDestination: Bool = view.copies.contains { view.missingDestinations($0, in: $1).contains(region.name) }
      if isNewDestination, (copy.settings[NamespaceSetting.retention] ?? present[NamespaceSetting.retention]) == nil {
        plan.report(
          .notice, "\(name) has no retention policy, so a region without subscriptions may keep no replicated messages",
          remedy: "Add `retentionTime` to the namespace.")
      }
    }
  }

  private func compare(
    _ setting: NamespaceSetting, _ declared: JSONValue?, with present: NameMap<JSONValue>, in region: RegionSnapshot,
    _ plan: inout ApplyPlan
  ) throws {
    let (key, old): (String, JSONValue?) = (setting.key, present[setting.key])
    let new: JSONValue? = declared == .null ? nil : declared
    let isQuorum: Bool = key == NamespaceSetting.quorum
    guard new != old, view.isComplete || !isQuorum else { return }
    // A synced value would overwrite the own value of a region that has not been told of its override.
    let absent: [MeshSpec.Copy] = view.wanted.copies.filter { view.mesh.regions[$0.region] == nil }
    guard !absent.contains(where: { $0.overrides.contains(key) }) else { return }
    let was: String = old.map { " (was \(FlowText.of($0)))" } ?? ""
    let summary: String = new.map { "set \(key) of \(name) to \(FlowText.of($0))" } ?? "remove \(key) of \(name)"
    var body: JSONValue? = new
    if key == OffloadDeclaration.key, let new {
      body = OffloadDeclaration.body(new, keepingCredentialsOf: region.namespaces[name]?.policies.offloadPolicies)
    }
    let change: RegionChange = try setting.change(to: body, of: name, in: region.name, summary + was)
    let phase: ApplyPlan.Phase = isQuorum ? .quorums : setting.isGrant ? .access : .policies
    guard declared != nil else {
      // `mesh up` stores the default of deduplication.
      guard !setting.isImplied(among: present), key != "deduplication" || old != .bool(false) else { return }
      guard
        key != AutoFailoverPolicy.replicateSubscriptions.rawValue || old != .bool(true)
          || view.wanted.elections?.policy == nil
      else { return }
      guard !view.holdsData(key) else {
        return plan.keep("\(key) of \(name) in \(region.name), which messages depend on")
      }
      return plan.remove(phase, change)
    }
    plan.add(phase, change)
    let inForce: JSONValue? = old ?? (key == NamespaceSetting.retention ? region.defaults.retention : nil)
    if region.namespaces[name] != nil, setting.expiresSooner(new, than: inForce) {
      plan.report(.warning, "with the new \(key) of \(name), brokers can discard stored messages sooner")
    }
  }

  private func markOverrides(_ copy: MeshSpec.Copy, in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    let sync: PolicySyncReport? = region.namespaces[name]?.sync
    guard view.wanted.syncsPolicies ?? (sync?.regions.isEmpty == false) else { return }
    let startsSync: Bool = copy.reached.contains { sync?.regions.contains($0) != true }
    for key in copy.overrides where NamespaceSetting(key).isSynced && sync?.overrides.contains(key) != true {
      // A region that has its value needs protection only from a change that is about to spread.
      let isChanging: Bool = try view.copies.contains { copy, region in
        let present: JSONValue? = try region.settings(of: name)[key]
        return copy.settings[key].map { $0 != present ?? .null } ?? (plan.prunes && present != nil)
      }
      guard isChanging || startsSync && view.wanted.syncsPolicies == true else { continue }
      let path: String = "\(AdminPath.sync(name))/overrides?key=\(AdminClient.escape(key))"
      plan.add(.isolation, try RegionChange(region.name, "keep its own \(key) of \(name)", "PUT", path))
    }
  }

  private func compareSync(_ copy: MeshSpec.Copy, in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    let present: [String] = region.namespaces[name]?.sync?.regions ?? []
    guard view.wanted.syncsPolicies == true, !copy.reached.isEmpty else {
      guard !present.isEmpty else { return }
      let change: RegionChange = try RegionChange(
        region.name, "stop the policy sync of \(name)", "DELETE", AdminPath.sync(name))
      return view.wanted.syncsPolicies == false ? plan.add(.isolation, change) : plan.remove(.isolation, change)
    }
    let missing: [String] = copy.reached.filter { !present.contains($0) }
    guard !missing.isEmpty else { return }
    var shared: NameMap<JSONValue> = [:]
    for key in copy.overrides where NamespaceSetting(key).isSynced {
      guard let other = view.copies.first(where: { !$0.copy.overrides.contains(key) }) else { continue }
      let isPruned: Bool = plan.prunes && !view.holdsData(key)
      shared[key] = try other.copy.settings[key] ?? (isPruned ? nil : other.region.settings(of: name)[key]) ?? .null
    }
    plan.add(
      .sync, ["\(region.name): sync the policies of \(name) with \(missing.joined(separator: ", "))"],
      .sync(name, in: region.name, regions: Set(present + missing + [region.name]).sorted(), shared: shared))
    requireAgreement(&plan)
  }

  /// Sync would pick one of two values that the file does not decide, or spread one that discards messages.
  private func requireAgreement(_ plan: inout ApplyPlan) {
    let reports: [(region: String, report: PolicySyncReport)] = view.copies.compactMap { _, region in
      region.namespaces[name]?.sync.map { (region.name, $0) }
    }
    let prunes: Bool = plan.prunes
    let undecided: [PolicyComparison.Difference] = PolicyComparison(reports).differences.filter { difference in
      let open: [JSONValue] = difference.values.compactMap { region, value in
        let isDeclared: Bool = difference.topic == nil && view.wanted.copy(in: region)?.settings[difference.key] != nil
        return isDeclared ? nil : value
      }
      let stored: Set<JSONValue> = Set(open).subtracting([.null])
      let isPruned: Bool = difference.topic == nil && prunes && !view.holdsData(difference.key)
      let discards: Bool = stored.contains { NamespaceSetting(difference.key).expiresSooner($0, than: nil) }
      return stored.count > 1 || discards && !isPruned && open.contains(.null)
    }
    guard !undecided.isEmpty else { return }
    plan.report(
      .critical, "the regions of \(name) have different values that `syncPolicies` would merge",
      items: undecided.map { [$0.topic, $0.key].compactMap { $0 }.joined(separator: " ") },
      remedy: "Set them in the file, or choose one region's: meridian replication enable \(name) --from REGION")
  }
}
