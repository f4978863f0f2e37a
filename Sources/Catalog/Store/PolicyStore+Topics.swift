extension PolicyStore {
  /// What is set on a topic itself, in both scopes; for a partition that of its partitioned topic.
  public func topicPolicies(for topic: TopicName) async throws -> TopicPolicyRecord {
    try await read(.topicPolicies(topic.partitionedTopic), TopicPolicyRecord.self) ?? TopicPolicyRecord()
  }

  /// Changes what is set on a topic itself, in one scope. Throws `notFound` for the namespace, what `change` throws, and
  /// `preconditionFailed` for values that make no sense.
  @discardableResult
  public func updateTopicPolicies(
    _ topic: TopicName, isGlobal: Bool = false, _ change: (inout TopicPolicies) throws -> Void
  ) async throws -> TopicPolicyRecord {
    try await updateTopicPolicies(topic, isGlobal: isGlobal, PolicyEdit(), change)
  }

  /// Changes what is set on a topic itself, and tells policy sync what the change is aimed at.
  @discardableResult
  package func updateTopicPolicies(
    _ topic: TopicName, isGlobal: Bool, _ edit: PolicyEdit, _ change: (inout TopicPolicies) throws -> Void
  ) async throws -> TopicPolicyRecord {
    let topic = topic.partitionedTopic
    guard cachedPolicies(for: topic.namespace) != nil else { throw Self.missing(topic.namespace) }
    let changed = try await update(.topicPolicies(topic), TopicPolicyRecord.self) { present in
      var record = present ?? TopicPolicyRecord()
      let before = isGlobal ? record.global : record.local
      var policies = before
      try change(&policies)
      try policies.check(insteadOf: before)
      if isGlobal {
        record.setGlobal(policies, in: localCluster)
      } else {
        setLocal(policies, of: &record, in: topic.namespace, edit)
      }
      if policies.offloadPolicies != nil { record.formerOffload = nil }
      return record.isEmpty ? nil : record
    }
    return changed ?? TopicPolicyRecord()
  }

  /// Takes back everything set on a topic itself, for all regions too; no error if nothing is.
  public func clearTopicPolicies(_ topic: TopicName) async throws {
    try await update(.topicPolicies(topic.partitionedTopic), TopicPolicyRecord.self, room: .reserve) { present in
      guard var record = present else { return nil }
      setLocal(TopicPolicies(), of: &record, in: topic.namespace, PolicyEdit())
      record.setGlobal(TopicPolicies(), in: localCluster)
      record.refused = nil
      record.formerOffload = nil
      return record.isEmpty ? nil : record
    }
  }

  /// Forgets what is set on a topic that is being deleted here, with `keepingGlobal` only what holds in this region; no error
  /// if nothing is. In a synced namespace the policies stay: the topic may live on in other regions, and return from there.
  public func deleteTopicPolicies(_ topic: TopicName, keepingGlobal: Bool = false) async throws {
    guard cachedPolicies(for: topic.namespace)?.isSynced != true else { return }
    try await update(.topicPolicies(topic.partitionedTopic), TopicPolicyRecord.self) { present in
      guard keepingGlobal, var record = present else { return nil }
      record.local = TopicPolicies()
      return record.isEmpty ? nil : record
    }
  }

  /// Revokes the grants on a deleted topic, so that a later topic of that name does not inherit them. In a synced namespace
  /// that would revoke them in all regions, so they stay unless the topic was deleted everywhere.
  package func revokeGrants(onDeleted topic: TopicName, isEverywhere: Bool) async throws {
    guard let policies = cachedPolicies(for: topic.namespace), isEverywhere || !policies.isSynced,
      policies.authPolicies?.grantedNames(within: topic).isEmpty == false
    else { return }
    try await updateNamespace(topic.namespace) { policies in
      for name in policies.authPolicies?.grantedNames(within: topic) ?? [] {
        policies.authPolicies?.topicAuth[name] = nil
      }
    }
  }

  private func setLocal(
    _ policies: TopicPolicies, of record: inout TopicPolicyRecord, in namespace: NamespaceName, _ edit: PolicyEdit
  ) {
    guard record.sync != nil || edit.isLocal || cachedPolicies(for: namespace)?.stampsChanges == true else {
      return record.local = policies
    }
    var synced = record.synced(in: localCluster)
    synced.change(to: policies, edit, nowMs: syncClock.nowMs)
    record.take(synced)
  }

  /// The partitions of a topic; nil if it is not a partitioned topic, or is being deleted.
  public func partitions(of topic: TopicName) async throws -> PartitionedTopicMetadata? {
    try await read(.partitionedTopic(topic), PartitionedTopicMetadata.self).flatMap { $0.deleted ? nil : $0 }
  }

  /// Records a partitioned topic; throws `conflict` if there is one. Whether a plain topic of the name exists is the caller's
  /// to check.
  public func createPartitionedTopic(_ topic: TopicName, _ metadata: PartitionedTopicMetadata) async throws {
    guard metadata.partitions > 0 else {
      throw PolicyError(.preconditionFailed, "Number of partitions should be more than 0")
    }
    guard topic.partition == nil else {
      throw PolicyError(.preconditionFailed, "Partitioned Topic Name should not contain '-partition-': \(topic)")
    }
    try PolicyCheck.properties(metadata.properties ?? [:])
    try await update(.partitionedTopic(topic), PartitionedTopicMetadata.self) { present in
      guard present?.deleted != true else {
        throw PolicyError(.conflict, "Topic \(topic) is being deleted: try again")
      }
      guard present == nil else { throw PolicyError(.conflict, "This topic already exists: \(topic)") }
      return metadata
    }
    if cachedPolicies(for: topic.namespace)?.stampsChanges == true { try await moveProperties(of: topic) }
  }

  /// Changes the record of a partitioned topic; throws `notFound`.
  @discardableResult
  public func updatePartitionedTopic(
    _ topic: TopicName, _ change: (inout PartitionedTopicMetadata) throws -> Void
  ) async throws -> PartitionedTopicMetadata {
    let changed = try await update(.partitionedTopic(topic), PartitionedTopicMetadata.self) { present in
      guard var metadata = present, !metadata.deleted else {
        throw PolicyError(code: .topicNotFound, "Partitioned topic does not exist: \(topic)")
      }
      let before = metadata.properties
      try change(&metadata)
      if metadata.properties != before { try PolicyCheck.properties(metadata.properties ?? [:]) }
      return metadata
    }
    return changed ?? PartitionedTopicMetadata(partitions: 0)
  }

  /// Removes the record of a partitioned topic; no error if there is none.
  public func removePartitionedTopic(_ topic: TopicName) async throws {
    try await update(.partitionedTopic(topic), PartitionedTopicMetadata.self) { _ in nil }
  }
}
