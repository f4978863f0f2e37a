import Bytes
import Catalog
import Inputs
import JSONCoding
import MeshOperations
import YAML

/// Reads the grants and policies of a namespace and its topics into the values of `NamespaceSetting`.
package struct SettingsReader {
  /// The keys below `policies`.
  package static let policyKeys: [String] =
    (DeclaredPolicy.all.map(\.key) + ["backlogQuota", "properties", NamespaceSetting.enforcedDeny]).sorted()
  /// The keys below a topic in `topicPolicies` and `globalTopicPolicies`.
  package static let topicPolicyKeys: [String] = (DeclaredPolicy.ofTopics.map(\.key) + ["backlogQuota"]).sorted()

  private static let actions: [String] = ["produce", "consume", "functions", "sources", "sinks", "packages"]
  /// Policies that a key of the namespace sets too.
  private static let shortForms: [(policy: String, key: String)] =
    ["deduplication", "replicationStartAt", "replicateSubscriptions", "replicationQuorum", "replicationBacklogLimit"]
    .map { ($0, $0) } + [
      ("retention", "retentionTime"), ("retention", "retentionSize"), ("replicationStartTime", "replicationStartAt"),
    ]

  let nodes: TopologyNodes
  let namespace: NamespaceName
  let linkRoles: [String]

  /// - Parameter values: the keys of a namespace, or of one region's overrides.
  func settings(_ values: [String: YAMLNode]) throws -> NameMap<JSONValue> {
    var settings: NameMap<JSONValue> = try topicSettings(values)
    for (role, node) in try values["grants"].map({ try nodes.entries($0, "grants") }) ?? [] {
      guard !linkRoles.contains(role) else {
        throw nodes.fail(
          node, "role `\(role)` belongs to that region's link, which gets its grants by itself; remove it")
      }
      settings["\(PolicySyncKey.grant(role: role))"] = try grant(node, to: role)
    }
    for (name, node) in try entries(of: .subscriptionGrants, values) {
      let roles: [String] = node.isNull ? [] : try nodes.words(node, name)
      guard !roles.isEmpty, !name.isEmpty else {
        throw nodes.fail(node, "subscription \(name.shown) needs a name and roles, such as billing: [accounting]")
      }
      settings[NamespaceSetting(subscription: name).key] = JSONValue(names: roles)
    }
    guard let section = values["policies"] else { return settings }
    let policies: [String: YAMLNode] = try nodes.mapping(
      section, "`policies`", allowed: Self.policyKeys, needsValues: true)
    for (policy, key) in Self.shortForms where values[key] != nil {
      if let node = policies[policy] {
        throw nodes.fail(node, "`\(policy)` is also set by `\(key)`; remove one of them")
      }
    }
    try read(DeclaredPolicy.all, from: policies, into: &settings)
    if let regions = try Self.enforcedDeny(in: policies, nodes) {
      settings[NamespaceSetting.enforcedDeny] = JSONValue(names: regions)
    }
    for (key, field) in OffloadDeclaration.mirrored where OffloadFields(settings[OffloadDeclaration.key])[field] != nil
    {
      if let node = policies[key] { throw nodes.fail(node, "`\(key)` is also set by `\(field)`; remove one of them") }
    }
    for (name, node) in try policies["properties"].map({ try nodes.entries($0, "properties") }) ?? [] {
      guard !node.isNull else {
        throw nodes.fail(node, "property \(name.shown) needs a value")
      }
      settings["\(PolicySyncKey.property(name))"] = .string(try nodes.value(node, name) { $0 })
    }
    return settings
  }

  /// The enforced residency rule among the keys of a tenant or of `policies`.
  static func enforcedDeny(in values: [String: YAMLNode], _ nodes: TopologyNodes) throws -> [String]? {
    guard let node = values[NamespaceSetting.enforcedDeny] else { return nil }
    let regions: [String] = try nodes.words(node, NamespaceSetting.enforcedDeny)
    // An unset template variable in quotes must not lift the rule.
    if let invalid = regions.isEmpty ? node.string : regions.first(where: { !NamespaceName.isValidPart($0) }) {
      throw nodes.fail(
        node,
        "invalid region \(invalid.shown) in `\(NamespaceSetting.enforcedDeny)`; expected a list such as [ap], or []")
    }
    return regions
  }

  private func topicSettings(_ values: [String: YAMLNode]) throws -> NameMap<JSONValue> {
    var settings: NameMap<JSONValue> = [:]
    for (topic, node) in try topics(of: .topicGrants, values) {
      for (role, node) in try nodes.entries(node, topic.localName) {
        settings["\(PolicySyncKey.topicGrant(topic: "\(topic)", role: role))"] = try grant(node, to: role)
      }
    }
    for section in [SettingSection.topicPolicies, .globalTopicPolicies] {
      for (topic, node) in try topics(of: section, values) {
        guard topic.partition == nil else {
          throw nodes.fail(
            node, "a partition has no policies of its own; write \(topic.partitionedTopic.localName.shown)")
        }
        let policies: [String: YAMLNode] = try nodes.mapping(
          node, "topic \(topic.localName.shown)", allowed: Self.topicPolicyKeys, needsValues: true)
        var own: NameMap<JSONValue> = [:]
        try read(DeclaredPolicy.ofTopics, from: policies, into: &own)
        guard own["replication"] != .array([]) else { throw nodes.fail(node, "`replication` must list a region") }
        for (key, value) in own {
          settings[NamespaceSetting(key, ofTopic: "\(topic)", isGlobal: section == .globalTopicPolicies).key] = value
        }
      }
    }
    return settings
  }

  private func entries(of section: SettingSection, _ values: [String: YAMLNode]) throws -> [(String, YAMLNode)] {
    try values[section.rawValue].map { try nodes.entries($0, section.rawValue) } ?? []
  }

  /// A topic has its name within the namespace, or its full name.
  private func topics(of section: SettingSection, _ values: [String: YAMLNode]) throws -> [(TopicName, YAMLNode)] {
    var seen: Set<TopicName> = []
    return try entries(of: section, values).map { name, node in
      let full: String = name.utf8.contains(UInt8(ascii: "/")) ? name : "\(namespace)/\(name)"
      guard let topic = try? TopicName(full), topic.namespace == namespace else {
        throw nodes.fail(
          node, "invalid topic \(name.shown); expected a name such as created or persistent://\(namespace)/created")
      }
      guard seen.insert(topic).inserted else {
        throw nodes.fail(node, "`\(section)` has \(topic) twice; remove one of them")
      }
      return (topic, node)
    }
  }

  private func read(
    _ table: [DeclaredPolicy], from policies: [String: YAMLNode], into settings: inout NameMap<JSONValue>
  ) throws {
    for policy in table {
      guard let node = policies[policy.key] else { continue }
      let given: JSONValue = try PolicyValueReader(nodes: nodes).value(node, of: policy)
      settings[policy.key] = try given == .null ? given : checked(node, policy.key) { try policy.canonical(given) }
    }
    if let node = policies["backlogQuota"] { try readQuotas(node, into: &settings) }
  }

  private func grant(_ node: YAMLNode, to role: String) throws -> JSONValue {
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
