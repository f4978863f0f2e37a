import Election

/// Refuses the changes of policies that would break the automatic failover of a namespace.
package struct VoterGuard: Sendable {
  private let namespace: NamespaceName
  private let policy: ElectionPolicy

  package init(_ namespace: NamespaceName, _ policy: ElectionPolicy) {
    (self.namespace, self.policy) = (namespace, policy)
  }

  private var regions: Set<String> { Set(policy.regions) }
  private var names: String { policy.regions.joined(separator: ", ") }

  /// Throws unless elections can be enabled with these policies.
  package func requireFit(_ policies: NamespacePolicies) throws(PolicyError) {
    guard Set(policies.replicationClusters) == regions else {
      throw PolicyError(
        .preconditionFailed,
        "Automatic failover needs namespace \(namespace) to be replicated to exactly \(names), but its replication "
          + "clusters are \(policies.replicationClusters.joined(separator: ", ")): run `meridian replication enable`")
    }
    guard policy.allowsLoss || policies.replicationQuorum?.maxLagMs == 0 else {
      throw PolicyError(
        .preconditionFailed,
        "Namespace \(namespace) has no synchronous replication quorum, so a failover can lose messages: run "
          + "`meridian namespaces set-replication-quorum \(namespace) --regions 2`, or add --allow-loss")
    }
  }

  /// Throws if residency rules deny a region that can be elected. A witness gets no messages, so they may deny it.
  func requireFit(denied: Set<String>) throws(PolicyError) {
    guard let region = policy.regions.first(where: denied.contains) else { return }
    throw PolicyError(
      .preconditionFailed,
      "Automatic failover needs namespace \(namespace) to be replicated to \(region), but a residency rule denies "
        + "that region: remove the rule")
  }

  /// Throws if a topic's own list of clusters keeps its messages from a region that can be elected.
  package func requireFit(_ clusters: [String]?, of topic: TopicName) throws(PolicyError) {
    guard !policy.allowsLoss, !topic.isSystemTopic, let clusters, !clusters.isEmpty, Set(clusters) != regions else {
      return
    }
    throw PolicyError(
      .preconditionFailed,
      "With automatic failover, topic \(topic) must be replicated to exactly \(names): remove its own replication "
        + "clusters, or run `meridian failover auto enable \(namespace)` with --allow-loss")
  }

  /// - Parameter new: nil to remove the namespace.
  package func check(_ new: NamespacePolicies?, insteadOf old: NamespacePolicies) throws(PolicyError) {
    guard old.isBeingDeleted != true else { return }
    guard let new, new.isBeingDeleted != true else { throw refusal("delete it") }
    let clusters: Set<String> = Set(new.replicationClusters)
    guard clusters == Set(old.replicationClusters) || clusters == regions else {
      throw refusal("change its replication clusters")
    }
    try checkDenial(of: Set(new.residencyDeny).subtracting(old.residencyDeny))
    guard policy.allowsLoss || old.replicationQuorum?.maxLagMs != 0 || new.replicationQuorum?.maxLagMs == 0 else {
      throw PolicyError(
        .preconditionFailed,
        "Namespace \(namespace) has automatic failover, which could lose messages without a synchronous replication "
          + "quorum: first run `meridian failover auto enable \(namespace)` with --allow-loss")
    }
  }

  /// - Parameter new: nil to remove the namespace's tenant.
  package func check(_ new: TenantInfo?, insteadOf old: TenantInfo) throws(PolicyError) {
    guard old.isBeingDeleted != true else { return }
    guard let new, new.isBeingDeleted != true else { throw refusal("delete its tenant") }
    func allows(_ tenant: TenantInfo, _ region: String) -> Bool {
      tenant.allowedClusters.isEmpty || tenant.allowedClusters.contains(region)
    }
    if let region = policy.regions.first(where: { allows(old, $0) && !allows(new, $0) }) {
      throw refusal("remove \(region) from the clusters of its tenant")
    }
  }

  func check(_ new: EnforcedResidency, insteadOf old: EnforcedResidency) throws(PolicyError) {
    try checkDenial(of: new.applied(to: namespace).subtracting(old.applied(to: namespace)))
  }

  private func checkDenial(of added: Set<String>) throws(PolicyError) {
    if let region = policy.regions.first(where: added.contains) { throw refusal("keep its messages out of \(region)") }
  }

  package func checkDeletion(ofCluster name: String) throws(PolicyError) {
    if policy.voters.contains(name) { throw refusal("remove its voter \(name)") }
  }

  private func refusal(_ change: String) -> PolicyError {
    PolicyError(
      .preconditionFailed,
      "Namespace \(namespace) has automatic failover: to \(change), first run "
        + "`meridian failover auto disable \(namespace)`")
  }
}
