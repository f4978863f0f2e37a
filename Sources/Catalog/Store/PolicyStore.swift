import EventLoops
import MetadataStore
import Telemetry

/// Clusters, tenants, namespaces, topic policies and partitioned topics of a region, kept in its metadata store.
///
/// Changes are optimistic: a closure is applied to the record as it is and again if somebody else was faster. Every
/// record is also held in memory, followed by a watch, so that brokers ask `cached…` from event loops without waiting; a
/// change made through this store is in memory when the call returns. Refusals are `PolicyError`s with Pulsar's statuses.
public final class PolicyStore: Sendable {
  /// The name of the cluster that this store belongs to.
  public let localCluster: String
  package let metadata: any MetadataStore
  /// Stamps the changes of synced namespaces.
  package let syncClock: StoredSyncClock
  /// The number of bundles of a new namespace whose creator specifies none.
  package let defaultBundles: ManagedAtomic<Int> = ManagedAtomic(PolicyStore.defaultNumberOfNamespaceBundles)
  /// Changes with ``cachedPauses``, so that senders can check for a change without the lock.
  package let pauseRevision: ManagedAtomic<Int> = ManagedAtomic(0)
  package let voterGuards: VoterGuards = VoterGuards()
  let logger: Logger

  private struct State: Sendable {
    var clusters = VersionedMap<String, ClusterData>()
    var linkLimits: VersionedMap<String, BandwidthLimit> = VersionedMap()
    var tenants = VersionedMap<String, TenantInfo>()
    var residencyRules: VersionedMap<String, EnforcedResidency> = VersionedMap()
    var namespaces = VersionedMap<NamespaceName, NamespacePolicies>()
    var topicPolicies = VersionedMap<TopicName, TopicPolicyRecord>()
    var partitionedTopics = VersionedMap<TopicName, PartitionedTopicMetadata>()
    var pauses: VersionedMap<String, ReplicationPauses> = VersionedMap()
    var canaries: VersionedMap<String, CanarySelection> = VersionedMap()
    var witnesses: VersionedMap<String, WitnessRecord> = VersionedMap()
    var observers: [Int: AsyncStream<PolicyChange>.Continuation] = [:]
    var nextObserver = 0
    var follower: Task<Void, Never>?
    /// Counts changes.
    var revision: UInt64 = 0
    /// How often the metadata store had been set back when everything was read.
    var restorations = 0
    var isClosed = false

    /// Nil too for a namespace that is being deleted, by itself or with its tenant.
    func policies(of namespace: NamespaceName) -> NamespacePolicies? {
      guard let policies = namespaces[namespace], policies.isBeingDeleted != true,
        tenants[namespace.tenant]?.isBeingDeleted != true
      else { return nil }
      return policies
    }
  }

  private let state = NIOLockedValueBox(State())
  let lastSorted: NIOLockedValueBox<(found: [NamespaceName], sorted: [NamespaceName])> = NIOLockedValueBox(([], []))
  /// The last result of ``replicatedNamespaces()``, which reads the policies of every topic.
  let lastReplicated: NIOLockedValueBox<(revision: UInt64, names: [NamespaceName])?> = NIOLockedValueBox(nil)

  private init(metadata: any MetadataStore, localCluster: String, syncClock: StoredSyncClock, logger: Logger) {
    self.metadata = metadata
    self.syncClock = syncClock
    self.localCluster = localCluster
    self.logger = logger
  }

  /// Reads all records and begins to follow their changes.
  /// - Parameter localCluster: the name of this region's cluster.
  public static func open(metadata: any MetadataStore, localCluster: String, logger: Logger) async throws -> PolicyStore
  {
    let store = PolicyStore(
      metadata: metadata, localCluster: localCluster, syncClock: try await StoredSyncClock(in: metadata), logger: logger
    )
    let events = try await store.watchAndLoad()
    let follower = Task(on: MultiThreadedEventLoopGroup.singleton.next()) { [weak store] in
      var events = events
      while true {
        for await event in events {
          guard let store else { return }
          guard await store.follow(event) else { break }
        }
        // The watch ended: the store was closed, or it lost track and everything must be read again.
        guard let next = await store?.resume() else { return }
        events = next
      }
    }
    store.state.withLockedValue { $0.follower = follower }
    return store
  }

  /// Ends the watch and every stream of changes. The metadata store stays open.
  public func close() {
    let (follower, observers) = state.withLockedValue { state in
      state.isClosed = true
      defer { state.observers = [:] }
      return (state.follower, Array(state.observers.values))
    }
    follower?.cancel()
    for observer in observers { observer.finish() }
  }

  deinit {
    state.withLockedValue { $0.follower }?.cancel()
  }

  /// Every change from now on, wherever it was made; ends when the store is closed. Several may listen at once.
  public func changes() -> AsyncStream<PolicyChange> {
    let (stream, continuation) = AsyncStream.makeStream(of: PolicyChange.self)
    let id: Int? = state.withLockedValue { state in
      guard !state.isClosed else { return nil }
      state.nextObserver += 1
      state.observers[state.nextObserver] = continuation
      return state.nextObserver
    }
    guard let id else {
      continuation.finish()
      return stream
    }
    continuation.onTermination = { [weak self] _ in
      _ = self?.state.withLockedValue { $0.observers.removeValue(forKey: id) }
    }
    return stream
  }

  // MARK: Reads that never wait

  /// The policies of `namespace` as last seen; nil if it does not exist.
  public func cachedPolicies(for namespace: NamespaceName) -> NamespacePolicies? {
    state.withLockedValue { $0.policies(of: namespace) }
  }

  /// The backup policy as last seen. It still applies while the namespace is being deleted.
  package func backupPolicy(of namespace: NamespaceName) -> BackupPolicy? {
    state.withLockedValue { $0.namespaces[namespace] }?.backup
  }

  /// Every ``backupPolicy(of:)``, in the order of the namespaces.
  package func backupPolicies() -> [(namespace: NamespaceName, policy: BackupPolicy)] {
    allNamespaces().compactMap { name, policies in policies.backup.map { (name, $0) } }.sorted { $0.0 < $1.0 }
  }

  /// What is set on `topic` itself (for a partition: on its partitioned topic), local over global; nil if nothing is.
  public func cachedTopicPolicies(for topic: TopicName) -> TopicPolicies? {
    let own: TopicPolicies? = cachedTopicPolicyRecord(for: topic)?.effective(in: localCluster)
    if restoreOrder(of: topic)?.imports(topic) == true {
      return (own ?? TopicPolicies()).duringRestore(in: localCluster)
    }
    guard topic.isSystemTopic else { return own }
    // A Pulsar cluster would act on the messages of such a topic, so it is never replicated.
    var policies: TopicPolicies = own ?? TopicPolicies()
    policies.replicationClusters = [localCluster]
    return policies
  }

  /// Both scopes of what is set on `topic` itself; nil if nothing is.
  public func cachedTopicPolicyRecord(for topic: TopicName) -> TopicPolicyRecord? {
    let topic = topic.partitionedTopic
    return state.withLockedValue { $0.topicPolicies[topic] }
  }

  /// The partitions of `topic` as last seen; nil if it is not a partitioned topic.
  public func cachedPartitions(of topic: TopicName) -> PartitionedTopicMetadata? {
    state.withLockedValue { $0.partitionedTopics[topic] }.flatMap { $0.deleted ? nil : $0 }
  }

  /// Whether `topic` is being deleted: the partitioned topic that it is or belongs to, its namespace or its tenant.
  public func isBeingDeleted(_ topic: TopicName) -> Bool {
    let whole = topic.partitionedTopic
    return state.withLockedValue { state in
      state.partitionedTopics[whole]?.deleted == true
        || state.namespaces[topic.namespace] != nil && state.policies(of: topic.namespace) == nil
    }
  }

  /// Whether `tenant` is being deleted.
  package func isBeingDeleted(tenant: String) -> Bool {
    state.withLockedValue { $0.tenants[tenant]?.isBeingDeleted == true }
  }

  /// The record of a cluster as last seen; nil if there is none.
  public func cachedCluster(_ name: String) -> ClusterData? {
    state.withLockedValue { $0.clusters[name] }
  }

  /// The bandwidth limit of the link to a cluster as last seen; nil if there is none.
  package func cachedBandwidthLimit(to remote: String) -> BandwidthLimit? {
    state.withLockedValue { $0.linkLimits[remote] }
  }

  /// The record of a tenant as last seen; nil if there is none.
  public func cachedTenant(_ name: String) -> TenantInfo? {
    state.withLockedValue { $0.tenants[name] }.flatMap { $0.isBeingDeleted == true ? nil : $0 }
  }

  /// What superusers allow the messages of a namespace, as last seen.
  public func cachedLimits(for namespace: NamespaceName) -> RegionLimits {
    let (tenant, rules) = state.withLockedValue { ($0.tenants[namespace.tenant], $0.residencyRules[namespace.tenant]) }
    return RegionLimits(allowed: Set(tenant?.allowedClusters ?? []), denied: rules?.applied(to: namespace) ?? [])
  }

  /// The region's replication pauses as last seen. A change is reported as one of the local cluster.
  package var cachedPauses: ReplicationPauses {
    state.withLockedValue { $0.pauses[localCluster] } ?? ReplicationPauses(of: localCluster)
  }

  /// The links whose canary is enabled, as last seen.
  package var cachedCanaries: CanarySelection {
    state.withLockedValue { $0.canaries[localCluster] } ?? CanarySelection()
  }

  /// Names of all clusters, in order. Other witnesses are left out, because tools offer this list as places for messages.
  public func clusters() -> [String] {
    state.withLockedValue { state in
      state.clusters.present.map(\.key).filter { $0 == localCluster || state.witnesses[$0] == nil }
    }.sorted()
  }

  /// Names of the witnesses that have a cluster record, in order. A witness lists itself.
  package func witnesses() -> [String] {
    state.withLockedValue { state in state.witnesses.present.map(\.key).filter { state.clusters[$0] != nil } }.sorted()
  }

  /// Whether a cluster, which may be the local one, is a witness, as last seen.
  package func isWitness(_ name: String) -> Bool { state.withLockedValue { $0.witnesses[name] != nil } }

  /// Names of all tenants, in order.
  public func tenants() -> [String] {
    allTenants().filter { $0.value.isBeingDeleted != true }.map(\.key).sorted()
  }

  /// All namespaces, or those of one tenant, in order.
  public func namespaces(of tenant: String? = nil) -> [NamespaceName] {
    let names: [NamespaceName] = state.withLockedValue { state in
      state.namespaces.present.map(\.key).filter {
        (tenant == nil || $0.tenant == tenant) && state.policies(of: $0) != nil
      }
    }
    guard tenant == nil else { return names.sorted() }
    // Periodic work asks several times a second, and sorting is most of the cost.
    return lastSorted.withLockedValue { last in
      if last.found != names { last = (names, names.sorted()) }
      return last.sorted
    }
  }

  /// The namespaces of a tenant, those that are being deleted too.
  package func storedNamespaces(of tenant: String) -> [NamespaceName] {
    allNamespaces().map(\.key).filter { $0.tenant == tenant }.sorted()
  }

  /// The partitioned topics of a namespace, in order.
  public func partitionedTopics(in namespace: NamespaceName, domain: TopicDomain) -> [TopicName] {
    state.withLockedValue { $0.partitionedTopics.present }
      .filter { $0.key.namespace == namespace && $0.key.domain == domain && !$0.value.deleted }.map(\.key).sorted()
  }

  /// The partitioned topics of several namespaces, in order.
  package func partitionedTopics(in namespaces: Set<NamespaceName>) -> [TopicName] {
    state.withLockedValue { $0.partitionedTopics.present }
      .filter { namespaces.contains($0.key.namespace) && !$0.value.deleted }.map(\.key).sorted()
  }

  /// What is marked as deleted and not removed yet.
  package func deletions() -> [Deletion] {
    let (tenants, namespaces, topics) = state.withLockedValue {
      ($0.tenants.present, $0.namespaces.present, $0.partitionedTopics.present)
    }
    var deletions: [Deletion] = []
    for (name, info) in tenants where info.isBeingDeleted == true { deletions.append(.tenant(name)) }
    for (name, policies) in namespaces where policies.isBeingDeleted == true { deletions.append(.namespace(name)) }
    for (name, metadata) in topics where metadata.deleted { deletions.append(.partitionedTopic(name)) }
    return deletions
  }

  func allNamespaces() -> [(key: NamespaceName, value: NamespacePolicies)] {
    state.withLockedValue { $0.namespaces.present }
  }

  package func allTopicPolicies() -> [(key: TopicName, value: TopicPolicyRecord)] {
    state.withLockedValue { $0.topicPolicies.present }
  }

  /// Another number with every change that was seen.
  public var revision: UInt64 { state.withLockedValue { $0.revision } }

  func allTenants() -> [(key: String, value: TenantInfo)] {
    state.withLockedValue { $0.tenants.present }
  }

  // MARK: Changes

  /// Lets `transform` decide over the record at `key` (nil: absent; returning nil removes it) until nobody else was faster.
  /// - Parameter room: how far the record may grow. It is evaluated after `transform`, and only for a large record.
  @discardableResult
  package func update<Value: Codable & Sendable>(
    _ key: PolicyKey, _ type: Value.Type, room: @autoclosure () -> RecordRoom = RecordRoom.ordinary,
    _ transform: (Value?) throws -> Value?
  ) async throws -> Value? {
    var result: Value?
    var before: MetadataVersion?
    do {
      let record = try await metadata.update(key.path) { present in
        before = present?.version
        let value = try present.map { try decoded(Value.self, from: $0) }
        result = try transform(value)
        try voterGuards.check(result, insteadOf: value, at: key, in: localCluster)
        guard let changed = result else { return nil }
        let bytes: [UInt8] = try PolicyJSON.encodeStored(changed)
        try RecordRoom.check(bytes, insteadOf: present?.value.count ?? 0, at: key, room: { room() })
        return bytes
      }
      if let record {
        absorb(record)
      } else if let before {
        remove(key, version: before)
      }
      return result
    } catch let error as MetadataError {
      throw PolicyError(.internalError, error.description)
    }
  }

  package func read<Value: Codable>(_ key: PolicyKey, _ type: Value.Type) async throws -> Value? {
    do {
      guard let record = try await metadata.get(key.path) else { return nil }
      let value: Value = try decoded(Value.self, from: record)
      absorb(record, as: value as? NamespacePolicies)
      return value
    } catch let error as MetadataError {
      throw PolicyError(.internalError, error.description)
    }
  }

  private func decoded<Value: Decodable>(_ type: Value.Type, from record: MetadataRecord) throws -> Value {
    let value: Value = try PolicyJSON.decodeStored(type, from: record.value, at: record.key)
    guard let topic = value as? TopicPolicyRecord else { return value }
    return (topic.vetted(in: localCluster) as? Value) ?? value
  }

  // MARK: Following

  private func watchAndLoad() async throws -> AsyncStream<MetadataEvent> {
    state.withLockedValue { $0.restorations = metadata.restorations }
    let events = try await metadata.watch(prefix: PolicyKey.root)
    for record in try await metadata.list(prefix: PolicyKey.root) { absorb(record) }
    return events
  }

  private func resume() async -> AsyncStream<MetadataEvent>? {
    var interval = Duration.milliseconds(100)
    while !Task.isCancelled, !state.withLockedValue({ $0.isClosed }) {
      do {
        let events = try await metadata.watch(prefix: PolicyKey.root)
        let records = try await metadata.list(prefix: PolicyKey.root)
        forgetVersionsIfRestored()
        for record in records { absorb(record) }
        try await forgetAllBut(records)
        return events
      } catch MetadataError.closed {
        return nil
      } catch {
        logger.warning("failed to watch policy changes; retrying: \(error)")
        await pauseUnlessCancelled(for: interval)
        interval = min(interval * 2, .seconds(10))
      }
    }
    return nil
  }

  private func forgetVersionsIfRestored() {
    let restorations = metadata.restorations
    state.withLockedValue { state in
      guard state.restorations != restorations else { return }
      state.restorations = restorations
      state.clusters.forgetVersions()
      state.linkLimits.forgetVersions()
      state.tenants.forgetVersions()
      state.residencyRules.forgetVersions()
      state.namespaces.forgetVersions()
      state.topicPolicies.forgetVersions()
      state.partitionedTopics.forgetVersions()
      state.pauses.forgetVersions()
      state.canaries.forgetVersions()
      state.witnesses.forgetVersions()
    }
  }

  /// Returns false if the change was missed: then everything must be read again.
  private func follow(_ event: MetadataEvent) async -> Bool {
    guard let key = PolicyKey(path: event.key) else { return true }
    switch event.kind {
    case .delete:
      remove(key, version: event.version)
    case .put:
      do {
        // Absent: a removal followed, and its event will come.
        if let record = try await metadata.get(event.key) { absorb(record) }
      } catch {
        logger.warning("failed to read changed record \(event.key): \(error)")
        return false
      }
    }
    return true
  }

  private func absorb(_ record: MetadataRecord, as decoded: NamespacePolicies? = nil) {
    guard let key = PolicyKey(path: record.key) else { return }
    do {
      func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        try PolicyJSON.decodeStored(type, from: record.value, at: record.key)
      }
      switch key {
      case .cluster(let name):
        let value = try decode(ClusterData.self)
        publish(key) { $0.clusters.apply(name, value, version: record.version) }
      case .linkBandwidth(let name):
        let value: BandwidthLimit = try decode(BandwidthLimit.self)
        publish(key) { $0.linkLimits.apply(name, value, version: record.version) }
      case .tenant(let name):
        let value = try decode(TenantInfo.self)
        publish(key) { $0.tenants.apply(name, value, version: record.version) }
      case .enforcedResidency(let tenant):
        let value = try decode(EnforcedResidency.self)
        publish(key) { $0.residencyRules.apply(tenant, value, version: record.version) }
      case .namespace(let name):
        let value = try decoded ?? decode(NamespacePolicies.self)
        publish(key) { $0.namespaces.apply(name, value, version: record.version) }
      case .topicPolicies(let name):
        let stored: TopicPolicyRecord = try decode(TopicPolicyRecord.self)
        let value: TopicPolicyRecord = stored.vetted(in: localCluster)
        if value.global != stored.global {
          logger.warning(
            "ignoring a global offload policy that another region may have set; offloading now follows this region's policies",
            metadata: ["topic": "\(name)", "region": "\(stored.globalStamp?.region ?? "")"])
        }
        publish(key) { $0.topicPolicies.apply(name, value, version: record.version) }
      case .partitionedTopic(let name):
        let value = try decode(PartitionedTopicMetadata.self)
        publish(key) { $0.partitionedTopics.apply(name, value, version: record.version) }
      case .canaries(let source):
        let value: CanarySelection = try decode(CanarySelection.self)
        publish(key) { $0.canaries.apply(source, value, version: record.version) }
      case .witness(let name):
        let value: WitnessRecord = try decode(WitnessRecord.self)
        publish(key) { $0.witnesses.apply(name, value, version: record.version) }
      case .pauses(let source):
        let value: ReplicationPauses = try decode(ReplicationPauses.self)
        publish(key) { $0.pauses.apply(source, value, version: record.version) }
      }
    } catch {
      logger.error("ignoring unreadable record: \(error)")
    }
  }

  private func remove(_ key: PolicyKey, version: MetadataVersion) {
    publish(key) { state in
      switch key {
      case .cluster(let name): state.clusters.apply(name, nil, version: version)
      case .linkBandwidth(let name): state.linkLimits.apply(name, nil, version: version)
      case .tenant(let name): state.tenants.apply(name, nil, version: version)
      case .enforcedResidency(let tenant): state.residencyRules.apply(tenant, nil, version: version)
      case .namespace(let name): state.namespaces.apply(name, nil, version: version)
      case .topicPolicies(let name): state.topicPolicies.apply(name, nil, version: version)
      case .partitionedTopic(let name): state.partitionedTopics.apply(name, nil, version: version)
      case .canaries(let source): state.canaries.apply(source, nil, version: version)
      case .witness(let name): state.witnesses.apply(name, nil, version: version)
      case .pauses(let source): state.pauses.apply(source, nil, version: version)
      }
    }
  }

  private func publish(_ key: PolicyKey, _ change: (inout State) -> Bool) {
    let observers = state.withLockedValue { state -> [AsyncStream<PolicyChange>.Continuation] in
      guard change(&state) else { return [] }
      state.revision += 1
      if case .pauses = key { _ = pauseRevision.loadThenWrappingIncrement(ordering: .relaxed) }
      return Array(state.observers.values)
    }
    for observer in observers { observer.yield(key.change) }
  }

  /// The pages of a list are not one snapshot, so each key that it lacks is read again: it may have been re-created meanwhile.
  private func forgetAllBut(_ records: [MetadataRecord]) async throws {
    let listed: Set<PolicyKey> = Set(records.compactMap { PolicyKey(path: $0.key) })
    let newest: MetadataVersion = records.map(\.version).max() ?? MetadataVersion(rawValue: 0)
    let missing: [(key: PolicyKey, version: MetadataVersion)] = cachedVersions().filter { !listed.contains($0.key) }
    for (key, version) in missing.sorted(by: { $0.key.path < $1.key.path }) {
      if let record = try await metadata.get(key.path) {
        absorb(record)
      } else {
        // Both versions were given before this read, so a later record has a higher one.
        remove(key, version: max(version, newest))
      }
    }
  }

  private func cachedVersions() -> [(key: PolicyKey, version: MetadataVersion)] {
    state.withLockedValue { state in
      var all: [(key: PolicyKey, version: MetadataVersion)] = state.clusters.versions(as: PolicyKey.cluster)
      all += state.linkLimits.versions(as: PolicyKey.linkBandwidth)
      all += state.tenants.versions(as: PolicyKey.tenant)
      all += state.residencyRules.versions(as: PolicyKey.enforcedResidency)
      all += state.namespaces.versions(as: PolicyKey.namespace)
      all += state.topicPolicies.versions(as: PolicyKey.topicPolicies)
      all += state.partitionedTopics.versions(as: PolicyKey.partitionedTopic)
      all += state.pauses.versions(as: PolicyKey.pauses)
      all += state.canaries.versions(as: PolicyKey.canaries)
      all += state.witnesses.versions(as: PolicyKey.witness)
      return all
    }
  }
}
