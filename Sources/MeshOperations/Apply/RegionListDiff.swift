import Bytes
import Catalog
import JSONCoding

/// Plans the settings that list regions, for one copy of a namespace. Their order decides where messages can go.
struct RegionListDiff {
  let view: NamespaceView
  let copy: MeshSpec.Copy
  let region: RegionSnapshot
  let present: NameMap<JSONValue>

  private var names: RegionNames { view.mesh.names }

  static func plans(_ setting: NamespaceSetting) -> Bool {
    setting.isDenyList || setting.isTopicReplication || setting.key == NamespaceSetting.allowed
  }

  func addSteps(for setting: NamespaceSetting, to plan: inout ApplyPlan) throws {
    let (old, given): ([String], [String]) = (
      present[setting.key]?.names ?? [], copy.settings[setting.key]?.names ?? []
    )
    for warning in names.warnings(for: given, in: setting.label(in: view.name), denies: setting.isDenyList) {
      plan.report(.warning, warning)
    }
    guard !setting.isDenyList else {
      for write in DenyListChange(from: old, to: given, in: view.mesh).writes {
        let phase: ApplyPlan.Phase =
          !write.isLifting ? .policies : view.dropsDestinations ? .liftLastDenials : .liftDenials
        try add(phase, setting, from: write.old, to: write.new, &plan)
        write.warn(about: view.name, in: region, &plan)
      }
      return
    }
    let new: [String] = allowing(given)
    guard new != old, view.isComplete, old.isEmpty || names.areResolved(given) else { return }
    if let topic = setting.topic {
      // Without its own list, a topic follows the namespace's, which must have shrunk by then.
      try add(new.isEmpty ? .narrowReplication : .topicReplication, setting, from: old, to: new, &plan)
      let kept: [String] = destinations(of: topic, after: plan)
      plan.endReplication(of: view.name, from: region.name, to: destinations(of: topic).filter { !kept.contains($0) })
    } else {
      try compareAllowed(setting, from: old, to: new, &plan)
    }
  }

  /// A region refuses a cluster that it has no record of, and cannot send to it anyway.
  private func allowing(_ given: [String]) -> [String] {
    let known: [String] = names.allowing(given).filter {
      view.mesh.knows(region, $0) || !view.mesh.spec.clusterNames.values.contains($0)
    }
    return known.isEmpty && !given.isEmpty ? [region.name] : known
  }

  /// - Parameter plan: nil for the present.
  private func destinations(of topic: TopicName, after plan: ApplyPlan? = nil) -> [String] {
    for isGlobal in [false, true] {
      let setting: NamespaceSetting = NamespaceSetting("replication", ofTopic: "\(topic)", isGlobal: isGlobal)
      var list: [String]? = plan?.prunes == true && copy.manages(setting) ? nil : present[setting.key]?.names
      if plan != nil, let given = copy.settings[setting.key] { list = allowing(given.names) }
      if let list { return isGlobal && !list.contains(region.name) ? [] : list }
    }
    return (plan?.prunes == true ? [] : region.destinations(of: view.name)) + (plan == nil ? [] : copy.destinations)
  }

  /// The list must include the replication clusters at all times, so it grows before them and shrinks after them.
  private func compareAllowed(
    _ setting: NamespaceSetting, from old: [String], to new: [String], _ plan: inout ApplyPlan
  ) throws {
    guard !new.isEmpty else { return try add(.policies, setting, from: old, to: new, &plan) }
    let used: [String] = region.destinations(of: view.name)
    let needed: [String] = [region.name] + copy.destinations + (plan.narrows ? [] : used)
    if let excluded = needed.first(where: { !new.contains($0) }) {
      return plan.report(
        .critical,
        "\(setting.label(in: view.name)) excludes \(excluded), which is a replication cluster in \(region.name)",
        remedy: "Add it to the list, or remove it from the namespace's regions and use --prune.")
    }
    let wide: [String] = (new + used + region.receivers(of: view.name)).distinctNames
    if wide != old { try add(.policies, setting, from: old, to: wide, &plan) }
    if new != wide { try add(.narrowAllowed, setting, from: wide, to: new, &plan) }
  }

  private func add(
    _ phase: ApplyPlan.Phase, _ setting: NamespaceSetting, from old: [String], to new: [String], _ plan: inout ApplyPlan
  ) throws {
    let step: SettingStep = try SettingStep(
      setting, of: view.name, in: region, from: JSONValue(names: old), to: JSONValue(names: new))
    guard copy.settings[setting.key] != nil else { return plan.remove(phase, step.line, step.action) }
    plan.add(phase, [step.line], step.action)
  }
}
