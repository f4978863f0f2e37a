import Bytes
import Catalog

/// Decides whether a role has a permission, by Pulsar's rules. A value without I/O.
struct Authorizer {
  let settings: AccessConfiguration
  /// The records of what the permission is about; nil if there are none.
  let tenant: TenantInfo?
  let namespace: NamespacePolicies?

  func allows(_ role: String, _ permission: Permission) -> Bool {
    if settings.superUsers.has(role) { return true }
    let isAdmin = tenant?.adminRoles.has(role) == true
    func isGranted(_ action: String) -> Bool { self.isGranted(action, to: role, on: permission.topic) }
    switch permission.action {
    case .probe, .enter: return true
    case .scrape: return !settings.restrictsMetrics || settings.observers.has(role)
    case .observe: return settings.observers.has(role)
    case .operate: return false
    case .administer: return isAdmin
    case .manageFunctions: return isAdmin || isGranted("functions")
    case .manageSources: return isAdmin || isGranted("sources")
    case .manageSinks: return isAdmin || isGranted("sinks")
    case .lookUp: return isAdmin || isGranted("produce") || isGranted("consume")
    case .produce, .replicate: return isAdmin || isGranted("produce")
    case .consume: return isAdmin || isGranted("consume") && permission.subscription.map { mayUse($0, role) } != false
    }
  }

  private func isGranted(_ action: String, to role: String, on topic: TopicName?) -> Bool {
    guard let auth = namespace?.authPolicies else { return false }
    let ofTopic = [topic, topic?.partitionedTopic].compactMap { $0.flatMap { auth.topicAuth[$0.description] } }
    return ([auth.namespaceAuth] + ofTopic).contains { grants in
      grants[role]?.contains(action) == true
        || settings.allowsWildcards && grants.contains { Self.matches($0.key, role) && $0.value.contains(action) }
    }
  }

  private func mayUse(_ subscription: String, _ role: String) -> Bool {
    // Who moves a replicator's cursor takes messages from another region.
    guard !subscription.utf8.starts(with: "pulsar.repl".utf8) else { return false }
    if let roles = namespace?.authPolicies?.subscriptionAuthRoles[subscription], !roles.isEmpty, !roles.has(role) {
      return false
    }
    return namespace?.subscriptionAuthMode?.lowercased() != "prefix" || subscription.utf8.starts(with: role.utf8)
  }

  /// A star counts at the beginning or the end only.
  private static func matches(_ pattern: String, _ role: String) -> Bool {
    let (pattern, role, star) = (pattern.utf8, role.utf8, UInt8(ascii: "*"))
    return pattern.last == star && role.starts(with: pattern.dropLast())
      || pattern.first == star && role.suffix(pattern.count - 1).elementsEqual(pattern.dropFirst())
  }
}
