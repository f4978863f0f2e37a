import Election
import EventLoops

/// Applies the ``VoterGuard`` of each namespace with automatic failover to the writes of a ``PolicyStore``. Thread-safe.
package final class VoterGuards: Sendable {
  private let policies: NIOLockedValueBox<[NamespaceName: ElectionPolicy]> = NIOLockedValueBox([:])

  package func follow(_ vote: NamespaceVote?, of namespace: NamespaceName) {
    policies.withLockedValue { $0[namespace] = vote.flatMap { $0.mandate.isDisabled ? nil : $0.mandate.policy } }
  }

  subscript(namespace: NamespaceName) -> VoterGuard? {
    policies.withLockedValue { $0[namespace] }.map { VoterGuard(namespace, $0) }
  }

  private func guards(where isIncluded: (NamespaceName) -> Bool) -> [VoterGuard] {
    policies.withLockedValue { $0 }.filter { isIncluded($0.key) }.sorted { $0.key < $1.key }.map(VoterGuard.init)
  }

  /// - Parameter local: the name of this region.
  func check<Value>(_ new: Value?, insteadOf old: Value?, at key: PolicyKey, in local: String) throws(PolicyError) {
    switch key {
    case .namespace(let name):
      guard let rules = self[name], let old = old as? NamespacePolicies else { return }
      try rules.check(new as? NamespacePolicies, insteadOf: old)
    case .topicPolicies(let topic):
      guard let rules = self[topic.namespace] else { return }
      func clusters(_ record: Value?) -> [String]? {
        (record as? TopicPolicyRecord)?.effective(in: local).replicationClusters
      }
      if clusters(new) != clusters(old) { try rules.requireFit(clusters(new), of: topic) }
    case .tenant(let name):
      guard let old = old as? TenantInfo else { return }
      for rules in guards(where: { $0.tenant == name }) { try rules.check(new as? TenantInfo, insteadOf: old) }
    case .enforcedResidency(let tenant):
      guard let new = new as? EnforcedResidency else { return }
      for rules in guards(where: { $0.tenant == tenant }) {
        try rules.check(new, insteadOf: old as? EnforcedResidency ?? EnforcedResidency())
      }
    case .cluster(let name) where new == nil && old != nil:
      for rules in guards(where: { _ in true }) { try rules.checkDeletion(ofCluster: name) }
    default: break
    }
  }
}

extension PolicyStore {
  /// Only such a region can be elected: a relay cannot tell how the region has voted.
  package func sendsDirectly(_ namespace: NamespaceName, to region: String) -> Bool {
    guard let plan = replicationPlan(in: namespace) else { return false }
    return plan.remoteClusters.contains(region) && !plan.indirectClusters.contains(region)
  }

  /// Throws unless the namespace and its topics have the policies that these elections need.
  package func requireFit(_ namespace: NamespaceName, for policy: ElectionPolicy) async throws {
    let rules: VoterGuard = VoterGuard(namespace, policy)
    let own: NamespacePolicies = try await policies(for: namespace)
    try rules.requireFit(own)
    let enforced: EnforcedResidency = try await enforcedResidency(of: namespace.tenant)
    try rules.requireFit(denied: enforced.applied(to: namespace).union(own.residencyDeny))
    if let region = policy.regions.first(where: { $0 != localCluster && !sendsDirectly(namespace, to: $0) }) {
      throw PolicyError(
        .preconditionFailed,
        "Automatic failover needs \(localCluster) to replicate \(namespace) to \(region) directly, without relays: run "
          + "`meridian join \(localCluster) \(region)` and repeat `meridian replication enable`")
    }
    for (topic, record) in allTopicPolicies().filter({ $0.key.namespace == namespace }).sorted(by: { $0.key < $1.key })
    {
      try rules.requireFit(record.effective(in: localCluster).replicationClusters, of: topic)
    }
  }
}
