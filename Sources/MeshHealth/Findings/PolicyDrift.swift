import Catalog

/// The policies of a replicated namespace that differ between its regions.
struct PolicyDrift: Equatable {
  let namespace: String
  /// The groups of keys that differ.
  let groups: [String]
  /// By region.
  let states: [String: NamespaceState]

  static func find(in statuses: [RegionStatus]) -> [PolicyDrift] {
    let names = Set(statuses.flatMap(\.namespaces).map(\.namespace))
    return names.sorted().compactMap { name in
      var states: [String: NamespaceState] = [:]
      for status in statuses { states[status.region] = status.state(of: name).flatMap { $0.exists ? $0 : nil } }
      let groups = Set(states.values.flatMap(\.policies.keys)).filter { group in
        Set(states.values.map { $0.policies[group] }).count > 1
      }
      return groups.isEmpty ? nil : PolicyDrift(namespace: name, groups: groups.sorted(), states: states)
    }
  }

  /// - Parameter values: the policies by region. Exact keys and values are shown if those of all regions are known.
  func description(values: [String: [String: String]]) -> String {
    let regions = states.keys.sorted()
    let keys = Set(values.values.flatMap(\.keys)).filter { key in Set(regions.map { values[$0]?[key] }).count > 1 }
    let hasValues = regions.allSatisfy { values[$0] != nil } && !keys.isEmpty
    return (hasValues ? keys.sorted() : groups).map { key in
      let group = NamespaceState.group(of: key)
      let parts = regions.map { region -> String in
        let state = states[region]
        let value =
          hasValues ? values[region]?[key].map { String($0.prefix(100)) } : state?.policies[key].map { _ in "set" }
        return
          "\(region): \(value ?? "not set")\(state?.overrides.contains(group) == true ? ", overridden locally" : "")"
      }
      return "\(key) differs (\(parts.joined(separator: "; ")))"
    }.joined(separator: ", ")
  }
}

extension NamespaceState {
  /// Sets `policies` and `overrides`. Grants and properties are reduced to one digest each, so that no role names or values
  /// leave the region.
  package mutating func setPolicies(_ values: [String: String], overrides: some Sequence<String>) {
    policies = Dictionary(grouping: values) { Self.group(of: $0.key) }.mapValues { Self.digest(of: $0) }
    self.overrides = Set(overrides.map(Self.group(of:))).sorted()
  }

  /// FNV-1a, because Swift's hashes differ between processes.
  static func digest(of pairs: [(key: String, value: String)]) -> String {
    let bytes: [UInt8] = pairs.sorted { $0.key < $1.key }.flatMap { Array("\($0.key)\0\($0.value)\0".utf8) }
    return String(bytes.reduce(UInt32(0x811c_9dc5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 }, radix: 16)
  }

  static func group(of key: String) -> String { String(key.prefix { $0 != "/" }) }
}

extension NamespacePolicies {
  /// The policies and grants that should be equal in all regions, as canonical JSON by key.
  package func comparableValues(in cluster: String) -> [String: String] {
    Dictionary(sharedValues(in: cluster).map { ($0.key, $0.value) }) { first, _ in first }
  }

  package var overriddenKeys: [String] { self.policySync?.overrides.keys ?? [] }
}
