import Bytes
import Catalog
import JSONCoding

extension RegionSnapshot {
  /// Their grants on namespaces belong to the links.
  var linkRoles: Set<String> { Set(clusters.keys).union(replicatorRoles + [name]) }

  /// What a namespace and its topics have, by the keys of ``NamespaceSetting``.
  func settings(of namespace: NamespaceName) throws -> NameMap<JSONValue> {
    guard let stored = namespaces[namespace] else { return [:] }
    let policies: NamespacePolicies = stored.policies
    var values: NameMap<JSONValue> = try Self.values(policies.offloadPolicies, policies.backlogQuotaMap)
    for policy in DeclaredPolicy.all where values[policy.key] == nil {
      values[policy.key] = try policy.read(policies, name)
    }
    if !stored.enforcedDeny.isEmpty { values[NamespaceSetting.enforcedDeny] = JSONValue(names: stored.enforcedDeny) }
    for (name, text) in policies.properties { values["\(PolicySyncKey.property(name))"] = .string(text) }
    try addGrants(policies.authPolicies ?? AuthPolicies(), to: &values)
    for entry in stored.topics {
      for (own, isGlobal) in [(entry.local, false), (entry.global, true)] where !own.isEmpty {
        var found: NameMap<JSONValue> = try Self.values(own.offloadPolicies, own.backlogQuotaMap ?? [:])
        for policy in DeclaredPolicy.ofTopics where found[policy.key] == nil {
          found[policy.key] = try policy.readTopic(own)
        }
        for (key, value) in found {
          values[NamespaceSetting(key, ofTopic: entry.topic, isGlobal: isGlobal).key] = value
        }
      }
    }
    return values
  }

  /// With the masks of its credentials.
  func offloadPolicy(at setting: NamespaceSetting, of namespace: NamespaceName) -> JSONValue? {
    guard let topic = setting.topic else { return namespaces[namespace]?.policies.offloadPolicies }
    let entry: TopicPolicyEntry? = namespaces[namespace]?.topics.first { Name($0.topic) == Name("\(topic)") }
    return (setting.section == .topicPolicies ? entry?.local : entry?.global)?.offloadPolicies
  }

  /// The regions that any topic of the namespace sends to. Those that a rule withholds its messages from are left out.
  func receivers(of namespace: NamespaceName) -> Set<String> {
    guard let stored = namespaces[namespace] else { return [] }
    let own: [String] = stored.topics.flatMap { $0.local.replicationClusters ?? $0.global.replicationClusters ?? [] }
    let limits: [[String]] = [tenants[namespace.tenant]?.allowedClusters ?? [], stored.policies.allowedClusters]
    return Set(destinations(of: namespace) + own).subtracting(denied(in: namespace) + [name]).filter { other in
      limits.allSatisfy { $0.isEmpty || $0.contains(other) }
    }
  }

  /// The regions that any residency rule denies.
  func denied(in namespace: NamespaceName) -> [String] {
    enforcedDeny[namespace.tenant, default: []]
      + (namespaces[namespace].map { $0.enforcedDeny + $0.policies.residencyDeny } ?? [])
  }

  private func addGrants(_ grants: AuthPolicies, to values: inout NameMap<JSONValue>) throws {
    let links: Set<String> = linkRoles
    for (role, actions) in grants.namespaceAuth where !links.contains(role) {
      values["\(PolicySyncKey.grant(role: role))"] = try DeclaredPolicy.json(actions)
    }
    for (topic, roles) in grants.topicAuth {
      for (role, actions) in roles {
        values["\(PolicySyncKey.topicGrant(topic: topic, role: role))"] = try DeclaredPolicy.json(actions)
      }
    }
    for (name, roles) in grants.subscriptionAuthRoles where !roles.isEmpty {
      values[NamespaceSetting(subscription: name).key] = JSONValue(names: roles)
    }
  }

  private static func values(_ offload: JSONValue?, _ quotas: [String: BacklogQuota]) throws -> NameMap<JSONValue> {
    var values: NameMap<JSONValue> = [:]
    values[OffloadDeclaration.key] = offload.map(OffloadDeclaration.declared)
    for (type, quota) in quotas { values["\(PolicySyncKey.backlogQuota(type: type))"] = try DeclaredPolicy.json(quota) }
    return values
  }
}
