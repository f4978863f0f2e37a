import Inputs
import YAML

/// Reads the `settings` of a topology file: keys of the broker's configuration, with their values as texts.
struct BrokerSettingsReader {
  let nodes: TopologyNodes
  /// Nil if the settings are not used, so that only their form is checked.
  let rules: SettingsRules?

  /// Checks the top-level settings, including those that every region overrides.
  func check(common: YAMLNode?) throws { _ = try read(entries(common), for: nil) }

  /// The settings of a region or the witness. Its own override the common ones.
  func settings(of region: Topology.Region, own: YAMLNode?, common: YAMLNode?) throws -> [String: String] {
    let overriding: [(String, YAMLNode)] = try entries(own)
    let inherited: [(String, YAMLNode)] = try entries(common).filter { entry in
      !overriding.contains { $0.0 == entry.0 }
    }
    let settings: [String: String] = try read(inherited + overriding, for: region)
    guard let rules, let place = own ?? common, !settings.isEmpty else { return settings }
    var whole: [String: String] = settings
    if region.brokers > 0 { whole["numberOfBookies"] = "\(region.bookies)" }
    do {
      try rules.validate(whole, region.isWitness)
    } catch {
      throw nodes.fail(place, "invalid settings of \(region.isWitness ? "witness" : "region") \(region.name): \(error)")
    }
    return settings
  }

  private func entries(_ node: YAMLNode?) throws -> [(String, YAMLNode)] {
    try node.map { try nodes.entries($0, "settings") } ?? []
  }

  private func read(_ entries: [(String, YAMLNode)], for region: Topology.Region?) throws -> [String: String] {
    var settings: [String: String] = [:]
    for (key, node) in entries {
      let value: String = try text(of: node, key: key)
      settings[key] = value
      guard let rules else { continue }
      if let remedy = ManagedSettings.remedy(for: key, in: region) {
        throw nodes.fail(node, "\(key.shown) is managed by `mesh up`; \(remedy)")
      }
      do { try rules.check(key, value, region?.isWitness ?? false) } catch { throw nodes.fail(node, "\(error)") }
    }
    return settings
  }

  /// The errors omit the value, which may be a secret.
  private func text(of node: YAMLNode, key: String) throws -> String {
    guard !node.isNull else {
      throw nodes.fail(node, "\(key.shown) in `settings` has no value; give it one, or write \"\" to use the default")
    }
    let items: [String] = try (node.sequence ?? [node]).map { item in
      guard let text = item.string, !item.isNull else {
        throw nodes.fail(node, "\(key.shown) must be a single value or a list of values")
      }
      return String(text.trimmed)
    }
    guard !items.contains(where: { $0.hasControlCharacters }) else {
      throw nodes.fail(node, "the value of \(key.shown) contains a line break or another control character; remove it")
    }
    return items.joined(separator: ",")
  }
}
