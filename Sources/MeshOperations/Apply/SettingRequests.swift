import AdminClient
import Bytes
import Catalog
import JSONCoding

/// The calls of the admin API that change one setting in one region.
struct SettingRequests {
  let setting: NamespaceSetting
  let namespace: NamespaceName
  let region: String

  /// - Parameter new: nil removes the setting.
  func action(from old: JSONValue?, to new: JSONValue?) throws -> ApplyPlan.Action {
    switch setting.kind {
    case .own(.topicGrant(let topic, let role)):
      let path: String? = (try? TopicName(topic)).flatMap {
        $0.namespace == namespace ? AdminClient.path(AdminClient.path(of: $0), "permissions", role) : nil
      }
      if let new, let path { return .requests([try call(path, new)]) }
      // Pulsar's route also revokes the grants on partitions, and can fail if policy sync was faster.
      return .preferring(try unset(setting.key), otherwise: try path.map { try call($0, nil) })
    case .own(let key): return .requests([try change(key, to: new)])
    case .subscription(let name):
      guard new == nil else {
        return .requests([try call(AdminPath.namespace(namespace, "permissions", "subscription", name), new)])
      }
      return .requests(
        try (old?.names ?? []).map { try change(.subscriptionGrant(subscription: name, role: $0), to: nil) })
    case .topic(let topic, let isGlobal, let key):
      let (base, query): (String, String) = (AdminClient.path(of: topic), "?isGlobal=\(isGlobal)")
      if case .backlogQuota(let type) = key {
        return .requests([try call("\(base)/backlogQuota\(query)&backlogQuotaType=\(AdminClient.escape(type))", new)])
      }
      guard setting.name == NamespaceSetting.subscriptionRates else {
        return .requests([try call("\(base)/\(key)\(query)", new)])
      }
      let names: [String] = [old, new].flatMap { $0?.namedValues.keys ?? [] }.distinctNames
      return .requests(
        try names.map { try call(AdminClient.path(base, $0, "dispatchRate") + query, new?.namedValues[$0]) })
    }
  }

  private func change(_ key: PolicySyncKey, to value: JSONValue?) throws -> RegionChange {
    let base: String = AdminPath.namespace(namespace)
    let parts: [String]
    switch key {
    case .backlogQuota(let type):
      guard [BacklogQuota.destinationStorage, BacklogQuota.messageAge].contains(type) else {
        return try unset("\(key)")
      }
      return try call("\(base)/backlogQuota?backlogQuotaType=\(type)", value)
    case .grant(let role): parts = ["permissions", role]
    case .subscriptionGrant(let name, let role): parts = ["permissions", name, role]
    case .property(let name):
      if let value { return try RegionChange(region, "", "PUT", "\(base)/properties", [name: value]) }
      parts = ["property", name]
    case .policy(NamespaceSetting.allowed): return try call("\(base)/\(key)", value ?? .array([]))
    default: parts = setting.policy?.path ?? [setting.key]
    }
    let fitsPath: Bool = parts.allSatisfy { !["", ".", ".."].contains($0) && $0.utf8.count <= 1024 }
    return try value != nil || fitsPath ? call(parts.reduce(base) { AdminClient.path($0, $1) }, value) : unset("\(key)")
  }

  private func call(_ path: String, _ value: JSONValue?) throws -> RegionChange {
    try RegionChange(region, "", value == nil ? "DELETE" : "POST", path, value)
  }

  private func unset(_ key: String) throws -> RegionChange {
    try RegionChange(
      region, "", "POST", AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "unset"]), key)
  }
}
