import Bytes
import EventLoops
import Inputs

/// Reads and changes the policy sync of a region's namespaces. Changes by operators are stamped where they are made, in
/// ``PolicyStore``; this is everything else.
package struct PolicySyncStore: Sendable {
  /// What a merge did to one namespace or topic.
  package typealias Outcome = (applied: [PolicyEntry], rejected: [(key: String, reason: String)], skipped: [String])

  private let store: PolicyStore
  private var cluster: String { store.localCluster }

  package init(_ store: PolicyStore) { self.store = store }

  // MARK: Reading

  /// The other regions that a namespace is synced with; empty while sync is off.
  package func peers(of namespace: NamespaceName) -> [String] {
    store.cachedPolicies(for: namespace).map { peers(of: namespace, $0) } ?? []
  }

  /// Changes whenever this region may have lost entries of the namespace, so that the others send all of theirs again.
  package func epoch(of namespace: NamespaceName) -> Int64 {
    (store.cachedPolicies(for: namespace)?.policySync?.epoch ?? 0) &+ Int64(store.metadata.restorations)
  }

  /// The topics of a namespace that have a record of policies, in order.
  package func topics(in namespace: NamespaceName) -> [TopicName] {
    store.allTopicPolicies().map(\.key).filter { $0.namespace == namespace }.sorted()
  }

  /// The entries of a topic, or of the namespace itself, as last seen.
  package func entries(of namespace: NamespaceName, topic: TopicName?) -> [PolicyEntry] {
    guard let topic else { return store.cachedPolicies(for: namespace)?.synced(in: cluster).entries ?? [] }
    return store.cachedTopicPolicyRecord(for: topic)?.synced(in: cluster).entries ?? []
  }

  /// The shared values and the overridden keys of each topic that has any.
  package func topicValues(in namespace: NamespaceName) -> [(TopicName, NameMap<String>, overrides: [String])] {
    Set(topics(in: namespace) + partitionedTopics(in: namespace)).sorted().compactMap { topic in
      var record = store.cachedTopicPolicyRecord(for: topic) ?? TopicPolicyRecord()
      record.takeProperties(store.cachedPartitions(of: topic)?.properties)
      let synced = record.synced(in: cluster)
      let (values, overrides) = (synced.sharedValues, synced.state.overrides.keys)
      return values.isEmpty && overrides.isEmpty ? nil : (topic, values, overrides)
    }
  }

  // MARK: Switching it on and off

  /// Turns sync on between these regions, or changes them.
  ///
  /// - Parameters:
  ///   - values: if given, what the shared values of the namespace become.
  ///   - topics: if given, the same for its topics; the shared values of all other topics are removed.
  ///   - localRoles: roles whose grants on the namespace are overridden, because links authenticate with them.
  package func enable(
    _ namespace: NamespaceName, regions: [String], values: NameMap<String>? = nil,
    topics: [TopicName: NameMap<String>]? = nil, localRoles: [String] = []
  ) async throws {
    let regions = store.unique(regions)
    guard regions.contains(cluster), regions.count > 1 else {
      throw PolicyError(
        .preconditionFailed, "Policy sync requires this region (\(cluster)) and at least one other region")
    }
    _ = try await store.policies(for: namespace)
    try store.validate(clusters: regions, of: namespace)
    // Topics first: no entry may leave this region before it has the values that the operator chose.
    for topic in partitionedTopics(in: namespace) { try await store.moveProperties(of: topic) }
    if let topics {
      for topic in Set(self.topics(in: namespace) + topics.keys).sorted() {
        try await update(topic, room: .superuser) { try $0.adopt(topics[topic] ?? [:], nowMs: store.syncClock.nowMs) }
      }
    }
    let epoch = Int64(Chance.number(in: UInt64(1)...(1 << 52)))
    try await store.update(.namespace(namespace), NamespacePolicies.self, room: .superuser) { present in
      guard var policies = present, policies.isBeingDeleted != true else { throw PolicyStore.missing(namespace) }
      var state = policies.policySync ?? PolicySyncState()
      if state.regions != regions { (state.regions, state.epoch) = (regions, epoch) }
      policies.policySync = state
      var synced = policies.synced(in: cluster)
      for key in localRoles.map({ PolicySyncKey.grant(role: $0) }) where policies.shares(key, in: cluster) {
        try synced.override(key.description)
      }
      if let values { try synced.adopt(values, nowMs: store.syncClock.nowMs) }
      return NamespacePolicies(synced)
    }
  }

  /// Turns sync off. The policies stay as they are, and so do the stamps, for the time when it is enabled again.
  package func disable(_ namespace: NamespaceName) async throws {
    try await store.updateNamespace(namespace) { $0.policySync?.regions = [] }
  }

  /// Makes one key of the namespace or of a topic local to this region, or shared again.
  package func setOverride(_ isOn: Bool, key: String, of namespace: NamespaceName, topic: TopicName?) async throws {
    _ = try await store.policies(for: namespace)
    guard let topic else {
      return try await update(namespace) { try isOn ? $0.override(key) : $0.endOverride(key) }
    }
    try await update(topic.partitionedTopic) { try isOn ? $0.override(key) : $0.endOverride(key) }
  }

  // MARK: From other regions

  /// Throws unless a superuser has enabled sync of the namespace with that region.
  package func requireEnabled(_ namespace: NamespaceName, with region: String) throws(PolicyError) {
    guard peers(of: namespace).contains(region) else { throw notEnabled(namespace, region) }
  }

  /// Takes the entries of another region that are newer than this region's. A full record takes only removals, so that a
  /// revocation does not wait for room.
  package func merge(
    _ entries: [PolicyEntry], of namespace: NamespaceName, topic: TopicName?, from region: String
  ) async throws -> Outcome {
    do {
      return try await take(entries, of: namespace, topic: topic, from: region, room: .synced)
    } catch let error as PolicyError where error.kind == .preconditionFailed {
      let known: [PolicyEntry] = self.entries(of: namespace, topic: topic)
      let present: Set<Name> = Set(known.filter { $0.value != nil }.map { Name($0.key) })
      func isRemoval(_ entry: PolicyEntry) -> Bool { entry.value == nil && present.contains(Name(entry.key)) }
      var outcome: Outcome = try await take(
        entries.filter(isRemoval), of: namespace, topic: topic, from: region, room: .removal)
      for entry in entries where !isRemoval(entry) { outcome.rejected.append((key: entry.key, reason: error.reason)) }
      return outcome
    }
  }

  private func take(
    _ entries: [PolicyEntry], of namespace: NamespaceName, topic: TopicName?, from region: String, room: RecordRoom
  ) async throws -> Outcome {
    try requireEnabled(namespace, with: region)
    let nowMs: Int64 = WallClock.nowMs()
    var (valid, invalid): ([PolicyEntry], [(key: String, reason: String)]) = ([], [])
    for entry in entries {
      let reason: String? =
        entry.hasValidTimes(nowMs: nowMs)
        ? refusal(of: entry, in: namespace, topic: topic)
        : "Policy sync entry \(entry.key.shown) has an invalid timestamp"
      if let reason { invalid.append((key: entry.key, reason: reason)) } else { valid.append(entry) }
    }
    var outcome: Outcome = ([], [], [])
    func merge<Policies>(into record: inout SyncedRecord<Policies>) {
      let merged = record.merge(valid)
      outcome = (merged.applied, merged.rejected + invalid, merged.skipped)
    }
    // Every broker of every other region sends each change. The cache answers the repeats without a write.
    if let topic {
      var cached = (store.cachedTopicPolicyRecord(for: topic) ?? TopicPolicyRecord()).synced(in: cluster)
      merge(into: &cached)
      if !outcome.applied.isEmpty { try await update(topic, room: room) { merge(into: &$0) } }
    } else if var cached = store.cachedPolicies(for: namespace)?.synced(in: cluster) {
      merge(into: &cached)
      guard !outcome.applied.isEmpty else { return outcome }
      try await update(namespace, room: room) { record in
        guard peers(of: namespace, record.policies).contains(region) else { throw notEnabled(namespace, region) }
        merge(into: &record)
      }
    } else {
      throw notEnabled(namespace, region)
    }
    return outcome
  }

  // MARK: Inside

  /// Judged one by one, so that an entry that would break automatic failover or stop a backup does not keep out the others.
  /// An entry does not show whether a superuser made it.
  private func refusal(of entry: PolicyEntry, in namespace: NamespaceName, topic: TopicName?) -> String? {
    guard topic == nil, let old = store.cachedPolicies(for: namespace),
      entry.key == "replicationQuorum" || entry.key == "residencyDeny"
    else { return nil }
    var merged: SyncedRecord<NamespacePolicies> = old.synced(in: cluster)
    _ = merged.merge([entry])
    let new = NamespacePolicies(merged)
    do {
      try store.voterGuards[namespace]?.check(new, insteadOf: old)
      try new.requireBackupContinues(after: old, in: cluster)
    } catch { return error.reason }
    return nil
  }

  private func peers(of namespace: NamespaceName, _ policies: NamespacePolicies) -> [String] {
    guard let regions = policies.policySync?.regions, !regions.isEmpty else { return [] }
    let allowed = store.cachedTenant(namespace.tenant)?.allowedClusters ?? []
    return regions.filter { $0 != cluster && (allowed.isEmpty || allowed.contains($0)) }
  }

  private func notEnabled(_ namespace: NamespaceName, _ region: String) -> PolicyError {
    PolicyError(
      .forbidden,
      "Policy sync of \(namespace) with \(region) is not enabled in region \(cluster); run `meridian replication enable`"
    )
  }

  private func partitionedTopics(in namespace: NamespaceName) -> [TopicName] {
    TopicDomain.allCases.flatMap { store.partitionedTopics(in: namespace, domain: $0) }
  }

  private func update(
    _ namespace: NamespaceName, room: RecordRoom = .ordinary,
    _ change: (inout SyncedRecord<NamespacePolicies>) throws -> Void
  ) async throws {
    try await store.update(.namespace(namespace), NamespacePolicies.self, room: room) { present in
      guard let present, present.isBeingDeleted != true else { throw PolicyStore.missing(namespace) }
      var synced = present.synced(in: cluster)
      try change(&synced)
      let changed = NamespacePolicies(synced)
      try changed.requireBackupContinues(after: present, in: cluster)
      return changed
    }
  }

  private func update(
    _ topic: TopicName, room: RecordRoom = .ordinary, _ change: (inout SyncedRecord<TopicPolicies>) throws -> Void
  ) async throws {
    try await store.update(.topicPolicies(topic), TopicPolicyRecord.self, room: room) { present in
      var record = present ?? TopicPolicyRecord()
      var synced = record.synced(in: cluster)
      try change(&synced)
      record.take(synced)
      return record.isEmpty ? nil : record
    }
  }
}
