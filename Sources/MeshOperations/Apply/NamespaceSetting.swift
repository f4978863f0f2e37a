import AdminClient
import Bytes
import Catalog
import JSONCoding

/// One value of a namespace that a mesh file can set: a policy, a backlog quota, a property or a role's grant. Its key
/// is the one that policy sync uses.
package struct NamespaceSetting {
  package static let quorum: String = "replicationQuorum"
  package static let retention: String = "retention"

  let key: String
  private let kind: PolicySyncKey?

  init(_ key: String) { (self.key, kind) = (key, PolicySyncKey(key)) }

  var isGrant: Bool { kind?.isGrant == true }
  var isSynced: Bool { policy?.facts.isRegional != true }
  /// Stored messages would expire, or could no longer be read.
  var holdsData: Bool { key == Self.retention || key == OffloadDeclaration.key }

  private var policy: DeclaredPolicy? { DeclaredPolicy.named(key) }

  /// - Parameter linkRoles: their grants belong to the links.
  static func values(of policies: NamespacePolicies, in cluster: String, linkRoles: Set<String>) throws
    -> NameMap<JSONValue>
  {
    var values: NameMap<JSONValue> = [:]
    for policy in DeclaredPolicy.all { values[policy.key] = try policy.read(policies, cluster) }
    values[OffloadDeclaration.key] = policies.offloadPolicies.map(OffloadDeclaration.declared)
    for (type, quota) in policies.backlogQuotaMap {
      values["\(PolicySyncKey.backlogQuota(type: type))"] = try DeclaredPolicy.json(quota)
    }
    for (name, text) in policies.properties { values["\(PolicySyncKey.property(name))"] = .string(text) }
    for (role, actions) in policies.authPolicies?.namespaceAuth ?? [:] where !linkRoles.contains(role) {
      values["\(PolicySyncKey.grant(role: role))"] = try DeclaredPolicy.json(actions)
    }
    return values
  }

  /// Whether the value says nothing of its own, so that a file need not mention it.
  func isImplied(among values: NameMap<JSONValue>) -> Bool {
    if let field = OffloadDeclaration.mirrored.first(where: { $0.key == key })?.field,
      OffloadFields(values[OffloadDeclaration.key])[field] != nil
    {
      return true
    }
    return values[key] == policy?.shownIfUnset || values[key] == .array([])
  }

  /// Whether brokers may discard stored messages sooner with `new` than with `old`.
  func expiresSooner(_ new: JSONValue?, than old: JSONValue?) -> Bool {
    func number(_ value: JSONValue?, _ field: String? = nil) -> Int64? {
      if let field, case .object(let fields)? = value { return number(fields[field]) }
      if case .integer(let number)? = value { return number }
      return nil
    }
    switch key {
    case Self.retention:
      return ["retentionTimeInMinutes", "retentionSizeInMB"].contains { field in
        let (after, before): (Int64, Int64) = (number(new, field) ?? 0, number(old, field) ?? 0)
        return after >= 0 && (before < 0 || after < before)
      }
    case "messageTTL", "subscriptionExpirationTime":
      let (after, before): (Int64, Int64) = (number(new) ?? 0, number(old) ?? 0)
      return after > 0 && (before == 0 || after < before)
    default:
      guard case .object(let fields)? = new else { return false }
      return fields["action"] == .string("drop") || fields["deleteWhileInactive"] == .bool(true)
        || fields["policy"] == .string(BacklogQuota.Policy.consumerBacklogEviction.rawValue)
    }
  }

  /// - Parameter value: nil removes the setting.
  func change(to value: JSONValue?, of namespace: NamespaceName, in region: String, _ summary: String) throws
    -> RegionChange
  {
    let base: String = AdminPath.namespace(namespace)
    let path: String
    switch kind {
    case .backlogQuota(let type): path = "\(base)/backlogQuota?backlogQuotaType=\(AdminClient.escape(type))"
    case .grant(let role): path = AdminPath.namespace(namespace, "permissions", role)
    case .property(let name):
      guard let value else {
        return try RegionChange(region, summary, "DELETE", AdminPath.namespace(namespace, "property", name))
      }
      return try RegionChange(region, summary, "PUT", "\(base)/properties", [name: value])
    default: path = (policy?.path ?? [key]).reduce(base) { AdminClient.path($0, $1) }
    }
    return try RegionChange(region, summary, value == nil ? "DELETE" : "POST", path, value)
  }
}
