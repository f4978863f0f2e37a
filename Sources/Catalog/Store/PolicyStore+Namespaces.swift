import EventLoops

extension PolicyStore {
  /// Bundles of a namespace whose creator names no number (`defaultNumberOfNamespaceBundles`).
  public static let defaultNumberOfNamespaceBundles = 4

  /// The policies of a namespace; throws `notFound`.
  public func policies(for namespace: NamespaceName) async throws -> NamespacePolicies {
    guard let policies = try await read(.namespace(namespace), NamespacePolicies.self),
      policies.isBeingDeleted != true, !isBeingDeleted(tenant: namespace.tenant)
    else { throw witnessRefusal.map { PolicyError(code: .namespaceNotFound, $0) } ?? Self.missing(namespace) }
    return policies
  }

  /// Creates a namespace. Replication clusters default to the local cluster, bundles to `defaultBundles`.
  /// Throws `notFound` for the tenant, `conflict` if the namespace exists, and as `validate` does.
  public func createNamespace(_ namespace: NamespaceName, _ policies: NamespacePolicies = .init()) async throws {
    guard namespace != CanaryName.namespace else {
      throw PolicyError(.preconditionFailed, "The namespace name \(namespace) is reserved for link canaries")
    }
    try requireRegion()
    _ = try await tenant(namespace.tenant)
    var policies = policies
    policies.deleted = false
    policies.isBeingDeleted = nil
    // Only a superuser enables sync, and a tenant admin can create namespaces.
    policies.policySync = nil
    // A copy of another namespace's policies must not write into that namespace's backup.
    policies.backup = nil
    policies.seriesEnrolment = nil
    policies.copyRecord = nil
    if policies.replicationClusters.isEmpty {
      policies.replicationClusters = [localCluster]
    } else {
      policies.replicationClusters = unique(policies.replicationClusters)
      try validateReplication(policies, of: namespace)
    }
    try policies.check()
    try requireNoWitness(in: policies.relay)
    let bundles = policies.bundles?.numBundles ?? 0
    if bundles <= 0 {
      policies.bundles = BundlesData(count: defaultBundles.load(ordering: .relaxed))
    } else if bundles > 65_536 {
      throw PolicyError(.badRequest, "Invalid number of bundles \(bundles): must be between 1 and 65536")
    } else if policies.bundles?.boundaries.count != bundles + 1 {
      policies.bundles = BundlesData(count: bundles)
    }
    let created = policies
    try await update(.namespace(namespace), NamespacePolicies.self) { present in
      guard present?.isBeingDeleted != true else {
        throw PolicyError(.conflict, "Namespace \(namespace) is being deleted: try again")
      }
      guard present == nil else { throw PolicyError(.conflict, "Namespace already exists: \(namespace)") }
      return created
    }
  }

  /// Changes the policies of a namespace: `change` gets them as they are, and again if somebody else was faster.
  /// Throws `notFound`, what `change` throws, and `preconditionFailed` for values that make no sense. Returns the policies
  /// as stored.
  @discardableResult
  public func updateNamespace(
    _ namespace: NamespaceName, _ change: (inout NamespacePolicies) throws -> Void
  ) async throws -> NamespacePolicies {
    try await updateNamespace(namespace, PolicyEdit(), change)
  }

  /// Changes the policies of a namespace, and tells policy sync what the change is aimed at.
  @discardableResult
  package func updateNamespace(
    _ namespace: NamespaceName, _ edit: PolicyEdit, _ change: (inout NamespacePolicies) throws -> Void
  ) async throws -> NamespacePolicies {
    var old: NamespacePolicies = NamespacePolicies()
    var new: NamespacePolicies = NamespacePolicies()
    let changed: NamespacePolicies? = try await update(
      .namespace(namespace), NamespacePolicies.self,
      room: edit.room ?? RecordRoom.forChange(from: old, to: new, in: localCluster)
    ) { present in
      guard let present, present.isBeingDeleted != true else { throw Self.missing(namespace) }
      var policies = present
      try change(&policies)
      // The tenant's deletion could never finish.
      if policies.protection != nil, isBeingDeleted(tenant: namespace.tenant) { throw Self.missing(namespace) }
      let removed: Set<String> = Set(present.replicationClusters).subtracting(policies.replicationClusters)
      if let home = policies.home?.separating(localCluster, from: removed, nowMs: syncClock.nowMs) {
        (policies.home, policies.migrated) = (home, false)
        if policies.refill?.purpose == .failover { policies.refill = nil }
      }
      if let home = policies.home, home != present.home, policies.epochTrail?.leading(to: home) == nil {
        policies.epochTrail = EpochTrail.extending(
          present.epochTrail, from: present.home ?? NamespaceHome(), to: home, in: localCluster)
      }
      for region in removed { policies.copyRecord?.forget(region) }
      if let enrolment = policies.seriesEnrolment {
        policies.seriesEnrolment = enrolment.following(present, to: policies, in: localCluster)
      }
      try policies.check(insteadOf: present)
      if policies.relay != present.relay { try requireNoWitness(in: policies.relay) }
      try policies.requireRegionsForQuorum(insteadOf: present, in: localCluster)
      if !edit.mayStopBackup { try policies.requireBackupContinues(after: present, in: localCluster) }
      old = present
      new = policies
      return policies.stamped(after: present, edit, in: localCluster, nowMs: syncClock.nowMs)
    }
    return changed ?? NamespacePolicies()
  }

  /// Replaces the replication clusters; statuses as Pulsar's `set-clusters`.
  public func setReplicationClusters(_ namespace: NamespaceName, _ clusters: [String]) async throws {
    try await updateNamespace(namespace) { policies in
      policies.replicationClusters = unique(clusters)
      try validateReplication(policies, of: namespace)
    }
  }

  /// Replaces the allowed clusters; unless empty, they must contain the replication clusters of the namespace
  /// (`badRequest`) and of its topics (`conflict`).
  public func setAllowedClusters(_ namespace: NamespaceName, _ clusters: [String], mayStopBackup: Bool = false)
    async throws
  {
    var edit = PolicyEdit()
    edit.mayStopBackup = mayStopBackup
    try await updateNamespace(namespace, edit) { policies in
      let before = exchange(&policies.allowedClusters, with: unique(clusters))
      try requireNoWitness(among: clusters)
      for cluster in policies.allowedClusters where cachedCluster(cluster) == nil {
        throw PolicyError(.forbidden, "Invalid cluster id: \(cluster)")
      }
      try validateReplication(policies, of: namespace)
      try requireTopicsWithin(clusters, insteadOf: before, of: "namespace") { $0 == namespace }
    }
  }

  /// Deletes a namespace with its topic policies and partitioned-topic records; throws `notFound`. Topics are the caller's.
  public func deleteNamespace(_ namespace: NamespaceName) async throws {
    guard try await read(.namespace(namespace), NamespacePolicies.self) != nil else { throw Self.missing(namespace) }
    try await SharedIssuerStore(metadata).removeAll(in: namespace)
    // The namespace goes last: a crash in between leaves something that can be deleted again.
    for prefix in [PolicyKey.topicPolicies, PolicyKey.partitionedTopics, PolicyKey.resourceQuotas] {
      for path in try await metadata.keys(prefix: "\(prefix)\(namespace)/") {
        switch PolicyKey(path: path) {
        case .topicPolicies(let topic): try await update(.topicPolicies(topic), TopicPolicyRecord.self) { _ in nil }
        case .partitionedTopic(let topic): try await removePartitionedTopic(topic)
        default: try await metadata.delete(path)
        }
      }
    }
    try await update(.namespace(namespace), NamespacePolicies.self) { present in
      guard present != nil else { throw Self.missing(namespace) }
      return nil
    }
  }

  /// Whether `policies` may replicate as they say: known clusters (403), allowed to the tenant (403) and by the namespace
  /// (400), no cluster beside its peer (409), not empty (412).
  func validateReplication(_ policies: NamespacePolicies, of namespace: NamespaceName) throws(PolicyError) {
    let clusters = policies.replicationClusters
    guard !clusters.isEmpty else {
      throw PolicyError(.preconditionFailed, "ClusterIds should not be null or empty")
    }
    try validate(clusters: clusters, of: namespace)
    if !policies.allowedClusters.isEmpty {
      for cluster in clusters where !policies.allowedClusters.contains(cluster) {
        throw PolicyError(
          .badRequest, "Cluster [\(cluster)] is not in the list of allowed clusters of namespace \(namespace)")
      }
    }
  }

  /// As `validateReplication`, for a list of clusters that may stand on a namespace or on one of its topics.
  public func validate(clusters: [String], of namespace: NamespaceName) throws(PolicyError) {
    try requireNoWitness(among: clusters)
    let tenant = cachedTenant(namespace.tenant)
    for cluster in clusters {
      guard let data = cachedCluster(cluster) else {
        throw PolicyError(.forbidden, "Invalid cluster id: \(cluster); create the cluster first")
      }
      if let tenant, !tenant.allowedClusters.isEmpty, !tenant.allowedClusters.contains(cluster) {
        throw PolicyError(
          .forbidden, "Cluster [\(cluster)] is not in the list of allowed clusters of tenant [\(namespace.tenant)]")
      }
      if let peer = data.peerClusterNames?.first(where: { clusters.contains($0) }) {
        throw PolicyError(
          .conflict, "\(cluster)'s peer-cluster \(peer) can't be part of replication clusters \(clusters)")
      }
    }
  }

  static func missing(_ namespace: NamespaceName) -> PolicyError {
    PolicyError(code: .namespaceNotFound, "Namespace does not exist: \(namespace)")
  }

  /// The namespaces of which a topic may go to another region, in order.
  package func replicatedNamespaces() -> [NamespaceName] {
    let revision: UInt64 = revision
    if let last = lastReplicated.withLockedValue({ $0 }), last.revision == revision { return last.names }
    let names: [NamespaceName] = findReplicatedNamespaces()
    lastReplicated.withLockedValue { $0 = (revision, names) }
    return names
  }

  private func findReplicatedNamespaces() -> [NamespaceName] {
    let byTopics = Set(
      allTopicPolicies().lazy.filter { self.replicationPlan(of: $0.key)?.remoteClusters.isEmpty == false }.map(
        \.key.namespace))
    return namespaces().filter { name in
      byTopics.contains(name) || cachedPolicies(for: name)?.replicationClusters.contains { $0 != localCluster } == true
    }
  }
}
