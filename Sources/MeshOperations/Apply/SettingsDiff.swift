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
  /// By region.
  private let stored: [String: NameMap<JSONValue>]
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) throws {
    view = NamespaceView(wanted: namespace, mesh: mesh)
    stored = try mesh.regions.mapValues { try $0.settings(of: namespace.name) }
  }

  func addSteps(to plan: inout ApplyPlan) throws {
    for (copy, region) in view.copies {
      let present: NameMap<JSONValue> = stored[region.name] ?? [:]
      try markOverrides(copy, in: region, &plan)
      let all: [NamespaceSetting] = (copy.settings.keys + present.keys).distinctNames.map { NamespaceSetting($0) }
      var unmanaged: Set<String> = []
      // A topic has its exception for as long as a value that it would inherit could expire its messages.
      let (local, global): ([NamespaceSetting], [NamespaceSetting]) = (
        all.filter { $0.section == .topicPolicies }, all.filter { $0.section == .globalTopicPolicies }
      )
      let ordered: [NamespaceSetting] =
        (local + global).filter { copy.settings[$0.key] != nil } + all.filter { $0.topic == nil }
      for setting in ordered + (global + local).filter({ copy.settings[$0.key] == nil })
      where !copy.ignored.contains(setting.key) {
        if copy.settings[setting.key] != nil || copy.manages(setting) {
          try compare(setting, of: copy, with: present, in: region, &plan)
        } else if let key = setting.managingKey, unmanaged.insert(key).inserted {
          plan.keep("\(key) of \(name) in \(region.name), while the file lacks that key")
        }
      }
      if view.isComplete { try compareSync(copy, in: region, &plan) }
      let isNewDestination: Bool = view.copies.contains { view.missingDestinations($0, in: $1).contains(region.name) }
      if isNewDestination, (copy.settings[NamespaceSetting.retention] ?? present[NamespaceSetting.retention]) == nil {
        plan.report(
          .notice, "\(name) has no retention policy, so a region without subscriptions may keep no replicated messages",
          remedy: "Add `retentionTime` to the namespace.")
      }
    }
    if plan.purpose != .rebuild { try requireSameGlobalPolicies(&plan) }
  }

  /// Regions that begin to replicate would take the later of two sets of global topic policies.
  private func requireSameGlobalPolicies(_ plan: inout ApplyPlan) throws {
    var entries: [String: [TopicPolicyEntry]] = [:]
    for (_, region) in view.copies { entries[region.name] = region.namespaces[name]?.topics }
    let added: [String] = view.copies.filter { entries[$0.region.name] != nil }.flatMap {
      view.missingDestinations($0.copy, in: $0.region)
    }
    guard added.contains(where: { entries[$0] != nil }) else { return }
    var undecided: [String] = []
    for conflict in try GlobalPolicyComparison(entries).conflicts {
      let setting: NamespaceSetting = NamespaceSetting(conflict.key, ofTopic: conflict.topic ?? "", isGlobal: true)
      var outcomes: Set<JSONValue> = []
      for copy in view.wanted.copies where entries[copy.region] != nil {
        outcomes.insert(outcome(of: setting, in: copy, prunes: plan.prunes))
      }
      if outcomes.count > 1 { undecided.append(setting.label(in: name)) }
    }
    guard !undecided.isEmpty else { return }
    let regions: String = view.wanted.copies.map(\.region).joined(separator: ",")
    let command: String = "meridian replication enable \(name) --regions \(regions) --from REGION"
    plan.report(
      .critical, "the regions of \(name) have different global topic policies that replication would merge",
      items: undecided, remedy: "Set them in the file, or choose one region's: \(command)")
  }

  private func compare(
    _ setting: NamespaceSetting, of copy: MeshSpec.Copy, with present: NameMap<JSONValue>, in region: RegionSnapshot,
    _ plan: inout ApplyPlan
  ) throws {
    let (key, old): (String, JSONValue?) = (setting.key, present[setting.key])
    let declared: JSONValue? = copy.settings[key]
    let new: JSONValue? = declared == .null ? nil : declared
    let isQuorum: Bool = key == NamespaceSetting.quorum
    // A synced value would overwrite the own value of a region that has not been told of its override.
    let absent: [MeshSpec.Copy] = view.wanted.copies.filter { view.mesh.regions[$0.region] == nil }
    guard !absent.contains(where: { $0.overrides.contains(key) }) else { return }
    guard !RegionListDiff.plans(setting) else {
      return try RegionListDiff(view: view, copy: copy, region: region, present: present).addSteps(
        for: setting, to: &plan)
    }
    guard !Self.areEqual(new, old), view.isComplete || !isQuorum else { return }
    let step: SettingStep = try SettingStep(setting, of: name, in: region, from: old, to: new)
    if plan.purpose == .containers, declared != nil {
      let spreads: Bool = setting.isSynced && region.namespaces[name]?.sync?.regions.isEmpty == false
      if discards(setting, of: copy, in: region) || spreads && discardsAnywhere(setting) { return plan.skip(step.line) }
    }
    guard !NamespaceSetting.safeguards.contains(key) else {
      let label: String = "\(setting.label(in: name)) in \(region.name)"
      guard declared != nil else { return plan.keep("\(label), which only `\(key): off` removes") }
      let loss: String? = setting.weakening(from: old, to: new)
      if let loss { plan.report(.warning, "the \(label) \(loss)") }
      return plan.add(
        key == NamespaceSetting.backup ? .backups : loss == nil ? .protection : .loosenProtection, [step.line],
        step.action)
    }
    // Removing a subscription's roles opens it, so that follows the revocations.
    let isAccess: Bool = setting.isGrant || setting.section == .subscriptionGrants && new == nil
    let phase: ApplyPlan.Phase = isQuorum ? .quorums : isAccess ? .access : .policies
    guard declared != nil else {
      // `mesh up` stores the default of deduplication.
      guard !setting.isImplied(among: present), key != "deduplication" || old != .bool(false) else { return }
      guard
        key != AutoFailoverPolicy.replicateSubscriptions.rawValue || old != .bool(true)
          || view.wanted.elections?.policy == nil
      else { return }
      guard !holdsData(setting) else {
        return plan.keep("\(setting.label(in: name)) in \(region.name), which messages depend on")
      }
      return plan.remove(phase, step.line, step.action)
    }
    plan.add(phase, [step.line], step.action)
    if discards(setting, of: copy, in: region) {
      plan.report(.warning, "with the new \(setting.label(in: name)), brokers can discard stored messages sooner")
    }
  }

  /// Whether the file's value lets a region discard messages that it keeps now.
  private func discards(_ setting: NamespaceSetting, of copy: MeshSpec.Copy, in region: RegionSnapshot) -> Bool {
    guard region.namespaces[name] != nil, let new = copy.settings[setting.key], let present = stored[region.name],
      new != present[setting.key] ?? JSONValue.null
    else { return false }
    let global: JSONValue? = setting.topic.flatMap {
      present[NamespaceSetting(setting.name, ofTopic: "\($0)", isGlobal: true).key]
    }
    let standard: JSONValue? = setting.name == NamespaceSetting.retention ? region.defaults.retention : nil
    let candidates: [JSONValue?] = [present[setting.key], global, present[setting.name], standard]
    let old: JSONValue? = candidates.compactMap { $0 }.first
    return setting.expiresSooner(new, than: old) || setting.weakening(from: old, to: new) != nil
  }

  private func discardsAnywhere(_ setting: NamespaceSetting) -> Bool {
    view.copies.contains { discards(setting, of: $0.copy, in: $0.region) }
  }

  /// Roles are compared by their bytes.
  private static func areEqual(_ one: JSONValue?, _ other: JSONValue?) -> Bool {
    one == other && one?.names.map(Name.init) == other?.names.map(Name.init)
  }

  /// Whether stored messages depend on a setting. All regions count, because policy sync spreads a removal.
  private func holdsData(_ setting: NamespaceSetting) -> Bool {
    if setting.holdsData || view.holders.contains(where: { $0.defaults.discards(without: setting.name) }) {
      return true
    }
    guard let topic = setting.topic else { return false }
    let inherited: [String] = [setting.name, NamespaceSetting(setting.name, ofTopic: "\(topic)", isGlobal: true).key]
    return view.wanted.copies.contains { copy in
      guard let present = stored[copy.region], let own = present[setting.key] else { return false }
      return inherited.contains { key in
        key != setting.key
          && setting.expiresSooner(outcome(of: NamespaceSetting(key), in: copy, prunes: true), than: own)
      }
    }
  }

  /// What a region has after the run; `null` for no value.
  private func outcome(of setting: NamespaceSetting, in copy: MeshSpec.Copy, prunes: Bool) -> JSONValue {
    if let given = copy.settings[setting.key] {
      return setting.isDenyList ? JSONValue(names: view.mesh.names.denying(given.names)) : given
    }
    return prunes && copy.manages(setting) && !holdsData(setting) ? .null : stored[copy.region]?[setting.key] ?? .null
  }

  /// The keys of policy sync that a region overrides. A subscription has one for each role that any region gives it.
  private func overriddenKeys(of copy: MeshSpec.Copy) -> [(setting: NamespaceSetting, key: String)] {
    copy.overrides.map { NamespaceSetting($0) }.filter(\.isSynced).flatMap { setting in
      let values: [JSONValue?] = view.wanted.copies.flatMap {
        [$0.settings[setting.key], stored[$0.region]?[setting.key]]
      }
      return values.flatMap { setting.synced($0).keys }.distinctNames.map { (setting, $0) }
    }
  }

  private func markOverrides(_ copy: MeshSpec.Copy, in region: RegionSnapshot, _ plan: inout ApplyPlan) throws {
    let sync: PolicySyncReport? = region.namespaces[name]?.sync
    guard view.wanted.syncsPolicies ?? (sync?.regions.isEmpty == false) else { return }
    let startsSync: Bool = copy.reached.contains { sync?.regions.contains($0) != true }
    for (setting, key) in overriddenKeys(of: copy)
    where region.namespaces[name]?.overrides(key, of: setting.topic) != true {
      // A region that has its value needs protection only from a change that is about to spread.
      let isChanging: Bool = view.copies.contains { copy, region in
        outcome(of: setting, in: copy, prunes: plan.prunes) != stored[region.name]?[setting.key] ?? .null
      }
      guard isChanging || startsSync && view.wanted.syncsPolicies == true else { continue }
      let topic: String? = setting.topic?.description
      let path: String =
        "\(AdminPath.sync(name))/overrides?key=\(AdminClient.escape(key))"
        + (topic.map { "&topic=\(AdminClient.escape($0))" } ?? "")
      plan.add(.isolation, try RegionChange(region.name, "keep its own \(key) of \(topic ?? "\(name)")", "PUT", path))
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
    let line: String = "\(region.name): sync the policies of \(name) with \(missing.joined(separator: ", "))"
    if plan.purpose == .containers {
      // A new region has the file's values, and sync would bring them to a region in which they were skipped.
      let declared: [NamespaceSetting] = view.wanted.copies.flatMap { $0.settings.keys }.map { NamespaceSetting($0) }
      if declared.contains(where: { $0.isSynced && discardsAnywhere($0) }) { return plan.skip(line) }
    }
    let shared: [ApplyPlan.SharedValue] = overriddenKeys(of: copy).compactMap { setting, key in
      guard let other = view.wanted.copies.first(where: { !$0.overrides.has(setting.key) }) else { return nil }
      let value: JSONValue? = setting.synced(outcome(of: setting, in: other, prunes: plan.prunes))[key]
      return ApplyPlan.SharedValue(topic: setting.topic?.description, key: key, value: value ?? .null)
    }
    plan.add(
      .sync, [line],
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
      let setting: NamespaceSetting = NamespaceSetting(synced: difference.key, topic: difference.topic)
      let open: [JSONValue] = difference.values.compactMap { region, value in
        let isDeclared: Bool = view.wanted.copy(in: region)?.settings[setting.key] != nil
        return isDeclared ? nil : value
      }
      let stored: Set<JSONValue> = Set(open).subtracting([.null])
      let isPruned: Bool = prunes && view.wanted.copies.allSatisfy { $0.manages(setting) } && !holdsData(setting)
      // A region that was synced before has lost the key, or missed it, while it was separated.
      let isDisputed: Bool = reports.contains { $0.report.hasHistory && difference.values[$0.region] == JSONValue.null }
      let canLoseData: Bool = isDisputed && setting.policy?.facts.canLoseData == true
      let discards: Bool = stored.contains { canLoseData || setting.expiresSooner($0, than: nil) }
      return stored.count > 1 || discards && !isPruned && open.contains(.null)
    }
    guard !undecided.isEmpty else { return }
    plan.report(
      .critical, "the regions of \(name) have different values that `syncPolicies` would merge",
      items: undecided.map { [$0.topic, $0.key].compactMap { $0 }.joined(separator: " ") },
      remedy: "Set them in the file, or choose one region's: meridian replication enable \(name) --from REGION")
  }
}
