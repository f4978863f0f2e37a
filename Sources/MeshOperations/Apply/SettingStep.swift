import Catalog
import JSONCoding

/// The line and the calls of a step that changes one setting in one region.
struct SettingStep {
  let line: String
  let action: ApplyPlan.Action

  /// Nil and `null` both stand for no value.
  init(
    _ setting: NamespaceSetting, of name: NamespaceName, in region: RegionSnapshot, from old: JSONValue?,
    to new: JSONValue?
  ) throws {
    let (old, new): (JSONValue?, JSONValue?) = (old == .null ? nil : old, new == .null ? nil : new)
    let label: String = setting.label(in: name)
    let summary: String = new.map { "set \(label) to \(FlowText.of($0))" } ?? "remove \(label)"
    line = "\(region.name): \(summary)" + (old.map { " (was \(FlowText.of($0)))" } ?? "")
    var body: JSONValue? = new
    if setting.name == OffloadDeclaration.key, let new {
      body = OffloadDeclaration.body(new, keepingCredentialsOf: region.offloadPolicy(at: setting, of: name))
    }
    action = try SettingRequests(setting: setting, namespace: name, region: region.name).action(from: old, to: body)
  }
}
