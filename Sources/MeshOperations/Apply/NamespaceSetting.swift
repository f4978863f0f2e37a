import Bytes
import Catalog
import JSONCoding

/// One value that a mesh file can set in a namespace or on one of its topics: a policy, a backlog quota, a property, a
/// role's grant, or the roles of a subscription.
package struct NamespaceSetting: Sendable {
  enum Kind: Sendable {
    case own(PolicySyncKey)
    /// All roles are one value, because a subscription without roles is open to every consumer.
    case subscription(String)
    case topic(TopicName, isGlobal: Bool, PolicySyncKey)
  }

  package static let quorum: String = "replicationQuorum"
  package static let retention: String = "retention"
  package static let enforcedDeny: String = "enforcedResidencyDeny"
  package static let protection: String = "protection"
  package static let backup: String = "backup"
  /// The policies that undo mistakes. Omitting one from a file can be such a mistake, so only `off` removes it.
  package static let safeguards: [String] = [protection, backup]
  static let denyLists: [String] = ["residencyDeny", enforcedDeny]
  static let allowed: String = "allowedClusters"
  static let subscriptionRates: String = "dispatchRateBySubscription"
  /// Files that were written before these keys existed must not prune them.
  private static let managedByOwnKey: [String] = [
    allowed, enforcedDeny, "lagTarget", "singleNamespaceTransactions", "allowAutoUpdateSchemaWithReplicator",
  ]

  /// For the namespace's own values, the key that policy sync uses.
  package let key: String
  let kind: Kind

  init(_ key: String) {
    self.key = key
    // A topic's name has no control characters, so a tab ends it.
    let parts: [String] = key.utf8.split(separator: 9, maxSplits: 2, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    let section: SettingSection? = parts.count == 3 ? SettingSection(rawValue: parts[0]) : nil
    if section == .subscriptionGrants {
      kind = .subscription(parts[2])
    } else if let section, let topic = try? TopicName(parts[1]), let inner = PolicySyncKey(parts[2]) {
      kind = .topic(topic, isGlobal: section == .globalTopicPolicies, inner)
    } else {
      kind = .own(PolicySyncKey(key) ?? .policy(key))
    }
  }

  package init(subscription: String) { self.init("\(SettingSection.subscriptionGrants)\t\t\(subscription)") }

  /// - Parameter topic: its full name.
  package init(_ key: String, ofTopic topic: String, isGlobal: Bool = false) {
    self.init("\(isGlobal ? SettingSection.globalTopicPolicies : .topicPolicies)\t\(topic)\t\(key)")
  }

  /// The setting that a key of policy sync is part of.
  init(synced key: String, topic: String?) {
    if let topic {
      self.init(key, ofTopic: topic)
    } else if case .subscriptionGrant(let name, _)? = PolicySyncKey(key) {
      self.init(subscription: name)
    } else {
      self.init(key)
    }
  }

  var section: SettingSection {
    switch kind {
    case .own(.grant): .grants
    case .own(.topicGrant): .topicGrants
    case .own: .policies
    case .subscription: .subscriptionGrants
    case .topic(_, let isGlobal, _): isGlobal ? .globalTopicPolicies : .topicPolicies
    }
  }

  /// The topic that it is a policy of.
  var topic: TopicName? { if case .topic(let topic, _, _) = kind { topic } else { nil } }
  /// The key without its topic.
  var name: String { if case .topic(_, _, let inner) = kind { "\(inner)" } else { key } }
  var isGrant: Bool { section == .grants || section == .topicGrants }
  var isDenyList: Bool { Self.denyLists.contains(key) }
  var isTopicReplication: Bool { topic != nil && name == "replication" }
  var isSynced: Bool { policy?.facts.isRegional != true && key != Self.enforcedDeny && section != .globalTopicPolicies }
  /// Stored messages would expire, or could no longer be read.
  var holdsData: Bool { name == Self.retention || name == OffloadDeclaration.key }

  var policy: DeclaredPolicy? {
    let name: String = name
    return topic == nil ? DeclaredPolicy.named(name) : DeclaredPolicy.ofTopics.first { $0.key == name }
  }

  /// The key that the file must have before `--prune` removes this setting; nil if it needs none.
  var managingKey: String? {
    Self.managedByOwnKey.contains(key) ? key : section.isAlwaysManaged ? nil : section.rawValue
  }

  /// What plans call it.
  func label(in namespace: NamespaceName) -> String {
    switch kind {
    case .own(.topicGrant(let topic, let role)): "grant/\(role) of \(topic)"
    case .own: "\(key) of \(namespace)"
    case .subscription(let name): "the roles of subscription \(FlowText.of(name)) of \(namespace)"
    case .topic(let topic, let isGlobal, _): "\(isGlobal ? "global " : "")\(name) of \(topic)"
    }
  }

  /// A value as policy sync holds it, in the record of the namespace or of ``topic``.
  func synced(_ value: JSONValue?) -> NameMap<JSONValue> {
    guard case .subscription(let subscription) = kind else { return [name: value ?? .null] }
    let roles: [String] = value?.names ?? []
    return NameMap(
      roles.map { ("\(PolicySyncKey.subscriptionGrant(subscription: subscription, role: $0))", .bool(true)) })
  }

  /// Whether the value says nothing of its own, so that a file need not mention it.
  func isImplied(among values: NameMap<JSONValue>) -> Bool {
    guard topic == nil else { return false }
    if let field = OffloadDeclaration.mirrored.first(where: { $0.key == key })?.field,
      OffloadFields(values[OffloadDeclaration.key])[field] != nil
    {
      return true
    }
    return values[key] == policy?.shownIfUnset || values[key] == .array([])
  }

  /// What is lost if a safeguard changes from `old` to `new`; nil if nothing is.
  func weakening(from old: JSONValue?, to new: JSONValue?) -> String? {
    let field: String = key == Self.backup ? "keepMs" : "keepSeconds"
    guard Self.safeguards.contains(key), case .integer(let before)? = old?.namedValues[field] else { return nil }
    guard case .integer(let after)? = new?.namedValues[field] else {
      return key == Self.backup ? "ends" : "ends, and the data that only it has kept is trimmed"
    }
    return after < before ? "keeps data for a shorter time, and older data is deleted" : nil
  }

  /// Whether brokers may discard stored messages sooner with `new` than with `old`.
  func expiresSooner(_ new: JSONValue?, than old: JSONValue?) -> Bool {
    func number(_ value: JSONValue?, _ field: String? = nil) -> Int64? {
      if let field, case .object(let fields)? = value { return number(fields[field]) }
      if case .integer(let number)? = value { return number }
      return nil
    }
    switch name {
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
}
