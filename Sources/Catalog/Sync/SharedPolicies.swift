import Bytes

/// A record of policies as policy sync sees it: canonical JSON by ``PolicySyncKey``, without the regional policies.
package protocol SharedPolicies: Sendable, Equatable {
  /// Every key that is set.
  func sharedValues(in cluster: String) -> NameMap<String>
  /// Whether the key is one that regions share in this record.
  func shares(_ key: PolicySyncKey, in cluster: String) -> Bool
  /// Sets or removes a key that the record shares. Throws if the JSON does not have the key's type.
  mutating func setShared(_ key: PolicySyncKey, to json: String?, in cluster: String) throws(PolicyError)
  func check(insteadOf before: Self) throws(PolicyError)
}

extension NamespacePolicies: SharedPolicies {
  /// The policies that are synced as a whole. The others are maps, which are synced by element.
  private static let wholePolicies = NameMap(
    PolicyTable.all.compactMap { field in
      field.facts.isSyncedWhole ? field.facts.namespace.map { ($0.syncName, field) } : nil
    })

  package func sharedValues(in cluster: String) -> NameMap<String> {
    func json(_ field: some PolicyDeclaration) -> String? {
      let value = self[field, in: cluster]
      return value == field.form.read(field.form.empty, cluster) ? nil : value.flatMap(SharedJSON.text)
    }
    var values = NameMap<String>()
    for (name, field) in Self.wholePolicies { values[name] = json(field) }
    for (type, quota) in self.backlogQuotaMap { values.set(.backlogQuota(type: type), quota) }
    for (name, value) in self.properties { values.set(.property(name), value) }
    guard let auth = self.authPolicies else { return values }
    for (role, actions) in auth.namespaceAuth where shares(.grant(role: role), in: cluster) {
      values.set(.grant(role: role), actions.sorted())
    }
    for (topic, grants) in auth.topicAuth {
      for (role, actions) in grants { values.set(.topicGrant(topic: topic, role: role), actions.sorted()) }
    }
    for (name, roles) in auth.subscriptionAuthRoles {
      for role in roles { values.set(.subscriptionGrant(subscription: name, role: role), true) }
    }
    return values
  }

  package func shares(_ key: PolicySyncKey, in cluster: String) -> Bool {
    switch key {
    case .policy(let name): return Self.wholePolicies[name] != nil
    case .grant(let role):
      // A role that is named after a region is that region's link. Each receiver decides for itself whom it admits.
      let regions = self.replicationClusters + (self.policySync?.regions ?? []) + [cluster]
      return !regions.contains { Name($0) == Name(role) }
    case .backlogQuota, .property, .topicGrant, .subscriptionGrant: return true
    }
  }

  package mutating func setShared(_ key: PolicySyncKey, to json: String?, in cluster: String) throws(PolicyError) {
    func set<Field: PolicyDeclaration>(_ field: Field, of policies: inout Self) throws(PolicyError) {
      policies[field, in: cluster] = try SharedJSON.value(Field.Value.self, json, key)
    }
    var auth = self.authPolicies ?? AuthPolicies()
    switch key {
    case .policy(let name): if let field = Self.wholePolicies[name] { try set(field, of: &self) }
    case .backlogQuota(let type): self.backlogQuotaMap[type] = try SharedJSON.value(BacklogQuota.self, json, key)
    case .property(let name): self.properties[name] = try SharedJSON.value(String.self, json, key)
    case .grant(let role): auth.namespaceAuth[role] = try SharedJSON.value([String].self, json, key)
    case .topicGrant(let topic, let role):
      auth.topicAuth[topic, default: [:]][role] = try SharedJSON.value([String].self, json, key)
      if auth.topicAuth[topic]?.isEmpty == true { auth.topicAuth[topic] = nil }
    case .subscriptionGrant(let name, let role):
      var roles = auth.subscriptionAuthRoles[name, default: []].filter { Name($0) != Name(role) }
      if try SharedJSON.value(Bool.self, json, key) == true { roles.append(role) }
      auth.subscriptionAuthRoles[name] = roles.isEmpty ? nil : roles.sorted { Name($0) < Name($1) }
    }
    if key.isGrant { self.authPolicies = auth }
  }

  /// The policies and grants that a new copy of the namespace in the region `target` starts with.
  package func sharedCopy(from source: String, to target: String) -> NamespacePolicies {
    var copy = NamespacePolicies()
    for (text, json) in sharedValues(in: source) {
      guard let key = PolicySyncKey(text), copy.shares(key, in: target) else { continue }
      // The JSON was just made from a value of this type.
      try? copy.setShared(key, to: json, in: target)
    }
    return copy
  }
}

extension TopicPolicies: SharedPolicies {
  private static let wholePolicies = NameMap(
    PolicyTable.all.compactMap { field in
      field.facts.isSyncedWhole ? field.facts.topic.map { ($0.syncName, field) } : nil
    })

  package func sharedValues(in cluster: String) -> NameMap<String> {
    func json(_ field: some PolicyDeclaration) -> String? { self[field].flatMap(SharedJSON.text) }
    var values = NameMap<String>()
    for (name, field) in Self.wholePolicies { values[name] = json(field) }
    for (type, quota) in self.backlogQuotaMap ?? [:] { values.set(.backlogQuota(type: type), quota) }
    for (name, value) in self.properties ?? [:] { values.set(.property(name), value) }
    return values
  }

  package func shares(_ key: PolicySyncKey, in cluster: String) -> Bool {
    guard case .policy(let name) = key else { return !key.isGrant }
    return Self.wholePolicies[name] != nil
  }

  package mutating func setShared(_ key: PolicySyncKey, to json: String?, in cluster: String) throws(PolicyError) {
    func set<Field: PolicyDeclaration>(_ field: Field, of policies: inout Self) throws(PolicyError) {
      policies[field] = try SharedJSON.value(Field.Value.self, json, key)
    }
    switch key {
    case .policy(let name): if let field = Self.wholePolicies[name] { try set(field, of: &self) }
    case .backlogQuota(let type):
      var quotas = self.backlogQuotaMap ?? [:]
      quotas[type] = try SharedJSON.value(BacklogQuota.self, json, key)
      self.backlogQuotaMap = quotas.isEmpty ? nil : quotas
    case .property(let name):
      var properties = self.properties ?? [:]
      properties[name] = try SharedJSON.value(String.self, json, key)
      self.properties = properties.isEmpty ? nil : properties
    case .grant, .topicGrant, .subscriptionGrant: break
    }
  }
}

enum SharedJSON {
  static func text(_ value: some Encodable) -> String? {
    // A value that is stored has been encoded before.
    (try? PolicyJSON.encode(value)).map { String(decoding: $0, as: UTF8.self) }
  }

  static func value<Value: Decodable>(
    _ type: Value.Type, _ json: String?, _ key: PolicySyncKey
  ) throws(PolicyError) -> Value? {
    guard let json else { return nil }
    return try PolicyJSON.decode(type, from: Array(json.utf8), what: "value of \(key)")
  }
}

extension NameMap<String> {
  fileprivate mutating func set(_ key: PolicySyncKey, _ value: some Encodable) {
    self[key.description] = SharedJSON.text(value)
  }
}
