import Bytes
import Catalog
import Inputs
import JSONCoding
import MeshOperations
import YAML

/// Reads the `grants` and `policies` of a namespace into the values of `NamespaceSetting`.
package struct SettingsReader {
  /// The keys below `policies`.
  package static let policyKeys: [String] = (DeclaredPolicy.all.map(\.key) + ["backlogQuota", "properties"]).sorted()

  private static let actions: [String] = ["produce", "consume", "functions", "sources", "sinks", "packages"]
  /// Policies that a key of the namespace sets too.
  private static let shortForms: [(policy: String, key: String)] =
    ["deduplication", "replicationStartAt", "replicateSubscriptions", "replicationQuorum", "replicationBacklogLimit"]
    .map { ($0, $0) } + [
      ("retention", "retentionTime"), ("retention", "retentionSize"), ("replicationStartTime", "replicationStartAt"),
    ]

  let nodes: TopologyNodes
  let linkRoles: [String]

  /// - Parameter values: the keys of a namespace, or of one region's overrides.
  func settings(_ values: [String: YAMLNode]) throws -> NameMap<JSONValue> {
    var settings: NameMap<JSONValue> = [:]
    for (role, node) in try values["grants"].map({ try nodes.entries($0, "grants") }) ?? [] {
      settings["\(PolicySyncKey.grant(role: role))"] = try grant(node, to: role)
    }
    guard let section = values["policies"] else { return settings }
    let policies: [String: YAMLNode] = try nodes.mapping(
      section, "`policies`", allowed: Self.policyKeys, needsValues: true)
    for (policy, key) in Self.shortForms where values[key] != nil {
      if let node = policies[policy] {
        throw nodes.fail(node, "`\(policy)` is also set by `\(key)`; remove one of them")
      }
    }
    for policy in DeclaredPolicy.all {
      guard let node = policies[policy.key] else { continue }
      let given: JSONValue = try PolicyValueReader(nodes: nodes).value(node, of: policy)
      settings[policy.key] = try checked(node, policy.key) { try policy.canonical(given) }
    }
    for (key, field) in OffloadDeclaration.mirrored where OffloadFields(settings[OffloadDeclaration.key])[field] != nil
    {
      if let node = policies[key] { throw nodes.fail(node, "`\(key)` is also set by `\(field)`; remove one of them") }
    }
    if let node = policies["backlogQuota"] { try readQuotas(node, into: &settings) }
    for (name, node) in try policies["properties"].map({ try nodes.entries($0, "properties") }) ?? [] {
      guard !name.isEmpty, !node.isNull else {
        throw nodes.fail(node, "property \(name.shown) needs a name and a value")
      }
      settings["\(PolicySyncKey.property(name))"] = .string(try nodes.value(node, name) { $0 })
    }
    return settings
  }

  private func grant(_ node: YAMLNode, to role: String) throws -> JSONValue {
    guard !linkRoles.contains(role) else {
      throw nodes.fail(node, "role `\(role)` belongs to that region's link, which gets its grants by itself; remove it")
    }
    let words: [String] = node.isNull ? [] : try nodes.words(node, role)
    guard !words.isEmpty, !role.isEmpty else {
      throw nodes.fail(node, "the grant of \(role.shown) needs a role and actions, such as shop: [produce, consume]")
    }
    return try checked(node, role) { try DeclaredPolicy.json(words.map { try WordText.read($0, of: Self.actions) }) }
  }

  private func readQuotas(_ node: YAMLNode, into settings: inout NameMap<JSONValue>) throws {
    let types: [String] = [BacklogQuota.destinationStorage, BacklogQuota.messageAge]
    let quotas: [String: YAMLNode] = try nodes.mapping(node, "`backlogQuota`", allowed: types, needsValues: true)
    for type in types {
      guard let node = quotas[type] else { continue }
      let given: JSONValue = try PolicyValueReader(nodes: nodes).fields(node, of: type)
      settings["\(PolicySyncKey.backlogQuota(type: type))"] = try checked(node, type) {
        let quota: BacklogQuota = try DeclaredPolicy.decode(BacklogQuota.self, given)
        try quota.check(type)
        return try DeclaredPolicy.json(quota)
      }
    }
  }

  private func checked(_ node: YAMLNode, _ key: String, _ read: () throws -> JSONValue) throws -> JSONValue {
    do { return try read() } catch { throw nodes.fail(node, "\(key): \(error)") }
  }
}
