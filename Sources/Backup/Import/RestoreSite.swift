import Broker
import Catalog
import EventLoops
import Schemas
import Telemetry
import TopicLog

/// A region's side of a restore into one namespace. Any broker can do its steps, and each can be repeated.
package struct RestoreSite: Sendable {
  private let broker: Broker
  private let namespace: NamespaceName
  private var host: RestoreHost { RestoreHost(broker) }
  private var shared: SharedRestore { SharedRestore(namespace, in: broker) }
  private var store: PolicyStore { broker.policies }

  package init(_ namespace: NamespaceName, in broker: Broker) { (self.namespace, self.broker) = (namespace, broker) }

  /// A full batch can end with a message of the maximum size. A subscription with many holes is large too.
  package var maximumRequestBytes: Int { min(broker.configuration.maxMessageSize, 1 << 31) + 32 << 20 }

  package func unfinished() async throws -> RestoreOrder? { try await storedPolicies()?.restore }

  /// - Parameter asksPeers: false if only the free space is needed.
  package func outlook(asksPeers: Bool) async -> RestoreOutlook {
    let policies: NamespacePolicies? = store.cachedPolicies(for: namespace)
    return RestoreOutlook(
      roomBytes: broker.freeBytes(for: namespace),
      earlierReleases: asksPeers && policies?.replicationQuorum != nil ? await shared.earlierReleases() : [],
      sharesIDs: policies?.home?.series != nil, peerRoomBytes: asksPeers ? await shared.freeBytes() : nil)
  }

  // MARK: Beginning

  package func check(_ start: RestoreStart) async throws {
    let order: RestoreOrder = start.order
    try validate(order)
    let policies: NamespacePolicies? = try await storedPolicies()
    try requireWritable(policies ?? start.policies ?? NamespacePolicies())
    if let present: RestoreOrder = policies?.restore { return try requireSame(order, as: present) }
    guard let topics: [TopicName] = order.topics else {
      guard policies != nil else { return }
      throw BrokerError(
        .conflict, "Namespace \(namespace) already exists: restore into another namespace, or restore single topics")
    }
    guard policies != nil else { throw BrokerError.namespaceNotFound(namespace) }
    _ = try await topics.concurrentMap(atOnce: 16) {
      try await host.requireAbsent($0)
      try await requireAbsentElsewhere($0)
    }
  }

  package func begin(_ start: RestoreStart) async throws {
    // Another region may know that the restore has ended.
    if try await unfinished()?.importer != nil { try await shared.exchange() }
    try await check(start)
    var order: RestoreOrder = start.order
    (order.stage, order.startedAtMs) = (order.topics == nil ? .importing : .reserving, WallClock.nowMs())
    (order.importer, order.isReplicating) = (nil, nil)
    if let present = try await unfinished(), present.importer ?? store.localCluster != store.localCluster {
      (order.importer, order.stage, order.startedAtMs) = (
        store.localCluster, .importing, max(order.startedAtMs, present.startedAtMs &+ 1)
      )
      try await shared.end(present, isOpened: false, successor: order)
    } else if order.topics != nil {
      if store.cachedPolicies(for: namespace)?.replicationQuorum != nil, await shared.earlierReleases().isEmpty {
        order.importer = store.localCluster
      }
      let stored: NamespacePolicies = try await store.updateNamespace(namespace) {
        if let present: RestoreOrder = $0.restore { try requireSame(order, as: present) } else { $0.restore = order }
      }
      if let reservation: RestoreOrder = stored.restore, reservation.stage == .reserving {
        try await host.confirm(reservation, in: namespace)
      }
    } else if try await unfinished() == nil {
      try await createNamespace(start.policies ?? NamespacePolicies(), closedBy: order)
    }
    try await host.applyPolicies(of: namespace)
    if order.importer != nil { try await shared.exchange() }
  }

  private func createNamespace(_ saved: NamespacePolicies, closedBy order: RestoreOrder) async throws {
    var policies: NamespacePolicies = saved
    // These describe the region that was backed up.
    (policies.home, policies.epochTrail, policies.clientMove) = (nil, nil, nil)
    (policies.refill, policies.refilled, policies.relay, policies.replicationQuorum) = (nil, nil, nil, nil)
    (policies.backup, policies.protection, policies.migrated, policies.replicationClusters) = (nil, nil, false, [])
    policies.restore = order
    do {
      try await store.createTenant(namespace.tenant, TenantInfo(allowedClusters: [store.localCluster]))
    } catch let error as PolicyError where error.kind == .conflict {}
    try await store.createNamespace(namespace, policies)
  }

  private func validate(_ order: RestoreOrder) throws {
    guard (1...65_536).contains(order.id.utf8.count), order.source.utf8.count <= 4096,
      (0..<(1 << 47)).contains(order.atMs)
    else { throw BrokerError.badRequest("Invalid restore order: expected an ID, a URL and a time") }
    guard order.topics?.count ?? 0 <= RestoreOrder.maximumListedTopics else {
      throw BrokerError.badRequest(
        "At most \(RestoreOrder.maximumListedTopics) topics can be restored into an existing namespace")
    }
    for topic in order.topics ?? [] { try requireWhole(topic, of: order) }
  }

  private func requireWhole(_ topic: TopicName, of order: RestoreOrder) throws {
    guard topic.namespace == namespace, topic.partition == nil, order.covers(topic) else {
      throw BrokerError.badRequest(
        "Invalid topic \(topic): expected a persistent topic of this restore into \(namespace), not a partition or system topic"
      )
    }
  }

  private func requireSame(_ order: RestoreOrder, as present: RestoreOrder) throws {
    guard present.stage != .abandoning else {
      throw BrokerError(
        .conflict,
        "A restore into \(namespace) is partly abandoned: run `meridian backup abandon-restore \(namespace)`")
    }
    guard (present.id, present.atMs) == (order.id, order.atMs), present.topics == order.topics else {
      throw BrokerError(
        .conflict, "Another restore into \(namespace) is unfinished: \(RestoreOrder.advice(in: namespace))")
    }
  }

  private func requireWritable(_ policies: NamespacePolicies) throws {
    let local: String = store.localCluster
    guard !ReplicationPlan(namespace: policies, limits: store.cachedLimits(for: namespace), local: local).isLocalDenied
    else {
      throw BrokerError(
        .preconditionFailed,
        "A residency rule keeps namespace \(namespace) out of \(local): remove the rule, or choose another namespace with --into"
      )
    }
    guard store.cachedPolicies(for: namespace) != nil else { return }
    if let refill: RefillOrder = policies.refill { throw BrokerError(.conflict, refill.conflict(in: namespace)) }
    if let active: String = policies.home?.transition?.to ?? policies.home?.region, active != local {
      throw BrokerError(
        .preconditionFailed,
        "Namespace \(namespace) is active in \(active): restore in that region"
          + (policies.restore != nil && policies.restore?.importer == nil
            ? ", after `meridian backup abandon-restore \(namespace) --context \(local)`" : ""))
    }
  }

  /// A region that still has the topic would get its messages a second time.
  private func requireAbsentElsewhere(_ topic: TopicName) async throws {
    for region in store.replicationPlan(of: topic)?.remoteClusters.sorted() ?? [] {
      for log in [topic, topic.partition(0)] {
        let exists: Bool
        do { exists = try await host.exists(log, in: region) } catch {
          throw BrokerError(
            .preconditionFailed,
            "Failed to check that region \(region) does not have \(topic) (\(error)): "
              + "try again, or restore into another namespace")
        }
        if exists { throw host.conflict(with: topic, in: region) }
      }
    }
  }

  // MARK: Importing

  package func create(_ topic: RestoredTopic, startedAtMs: Int64) async throws {
    let name: TopicName = topic.name
    try await requireWhole(name, of: order(startedAtMs: startedAtMs))
    let limit: Int = broker.configuration.maxNumPartitionsPerPartitionedTopic
    guard topic.partitions >= 0, topic.partitions <= limit else {
      throw BrokerError.badRequest(
        "Topic \(name) has \(topic.partitions) partitions: expected 0 to maxNumPartitionsPerPartitionedTopic (\(limit))"
      )
    }
    let stored: Int? = try await broker.catalog.exists(name) ? 0 : store.storedPartitions(of: name)
    guard stored ?? topic.partitions == topic.partitions else {
      throw BrokerError(
        .conflict, "Topic \(name) has \(stored ?? 0) partitions, but the backup has \(topic.partitions)")
    }
    try await storeSchemas(topic.schemaHistory(), of: name)
    if topic.partitions > 0, stored == nil {
      do {
        try await store.createPartitionedTopic(name, PartitionedTopicMetadata(partitions: topic.partitions))
      } catch let error as PolicyError where error.kind == .conflict {
        throw BrokerError.notReady("Another request is creating topic \(name): try again")
      }
    }
    _ = try await topic.logs.concurrentMap(atOnce: 16) {
      try await TopicLog.createEmpty(name: $0.storagePath, in: host.metadata)
    }
    if let policies: TopicPolicies = topic.policies, !policies.isEmpty {
      try await store.updateTopicPolicies(name) { $0 = policies.merged(over: $0) }
    }
    if !topic.properties.isEmpty { try await store.updateProperties(of: name) { $0 = topic.properties } }
  }

  /// A merge gives a number with several meanings the aliases that it had.
  private func storeSchemas(_ history: [SchemaRecord], of name: TopicName) async throws {
    guard !history.isEmpty else { return }
    let meanings: [SchemaSet.Meaning] = history.map(\.meaning)
    var dated: [SchemaRecord] = history
    // A region that has deleted the topic ignores a history that has not changed since.
    if store.cachedPolicies(for: namespace)?.restore?.topics != nil {
      dated[dated.count - 1].timestampMs = WallClock.nowMs()
    }
    _ = try await host.schemas.merge(meanings, dated, into: name, changedAtMs: nil, strategy: .alwaysCompatible)
    guard Set(try await host.schemas.stored(name).history.map(\.meaning)) == Set(meanings) else {
      throw BrokerError(.conflict, "The stored schemas of \(name) differ from those in the backup")
    }
  }

  /// Only in the log's owner.
  package func log(_ name: TopicName, startedAtMs: Int64) async throws -> LogImport {
    let order: RestoreOrder = try await order(startedAtMs: startedAtMs)
    try requireWhole(name.partitionedTopic, of: order)
    return LogImport(try await host.topic(name), for: order, in: broker)
  }

  // MARK: Ending

  /// - Parameter logs: how many the restore has finished. If the order is gone, they show that it was not abandoned.
  /// - Returns: with an obstacle, the topics are still closed, and the call must be repeated.
  package func open(_ order: RestoreOrder, logs: Int) async throws -> RestoreDelivery {
    try validate(order)
    guard let policies: NamespacePolicies = try await storedPolicies() else { throw Self.notInProgress(in: namespace) }
    let names: [TopicName] = try await host.storedLogs(of: order, in: namespace)
    let stored: Int = names.count
    var delivery = RestoreDelivery()
    if policies.restore == nil {
      guard stored >= logs else { throw Self.notInProgress(in: namespace) }
      if order.importer != nil, try await !shared.wasOpened(order.tag) { throw Self.notInProgress(in: namespace) }
    } else if let present = policies.restore, present.tag == order.tag, present.admitsReplication,
      present.importer == store.localCluster
    {
      try requireWritable(policies)
      delivery = try await deliver(names, of: present)
      guard delivery.obstacle == nil else { return delivery }
    } else {
      try await store.updateNamespace(namespace) {
        guard $0.restore != nil else { throw BrokerError.notReady("Another request has ended the restore: try again") }
        guard $0.restore?.tag == order.tag, $0.restore?.stage == .importing else {
          throw Self.notInProgress(in: namespace)
        }
        guard stored == logs else {
          throw BrokerError(
            .conflict,
            "The restore has \(stored) topics and partitions instead of \(logs): \(RestoreOrder.advice(in: namespace))")
        }
        try requireWritable($0)
        if $0.restore?.importer == nil { $0.restore = nil } else { $0.restore?.isReplicating = true }
      }
      if policies.restore?.importer == nil {
        broker.logger.info("restore finished", metadata: ["namespace": "\(namespace)", "topics": "\(logs)"])
      } else {
        delivery.obstacle = "replication is starting"
      }
    }
    try await host.applyPolicies(of: namespace)
    return delivery
  }

  /// Another region opens first, so that no winner of an election discards what clients have published since.
  private func deliver(_ logs: [TopicName], of order: RestoreOrder) async throws -> RestoreDelivery {
    var delivery: RestoreDelivery = try await RestoreDelivery(of: logs, in: namespace, by: broker)
    guard delivery.obstacle == nil else { return delivery }
    let problems: [String] = try await shared.exchange(opening: order)
    if try await problems.isEmpty || delivery.isAlone ? true : shared.wasOpened(order.tag) {
      try await shared.end(order, isOpened: true)
      guard try await shared.wasOpened(order.tag) else { throw Self.notInProgress(in: namespace) }
    } else {
      delivery.obstacle = problems.joined(separator: "; ")
    }
    return delivery
  }

  package func abandon(startedAtMs: Int64) async throws {
    guard try await storedPolicies() != nil else { return }
    if let order = try await unfinished(), order.startedAtMs == startedAtMs, order.importer != nil {
      // The active region may have opened the topics.
      if try await !shared.exchange().isEmpty, let active = store.cachedPolicies(for: namespace)?.home?.region,
        active != store.localCluster
      {
        throw BrokerError(
          .preconditionFailed, "Namespace \(namespace) is active in \(active): abandon the restore there")
      }
      try await shared.end(order, isOpened: false)
      try await shared.exchange()
      if try await shared.wasOpened(order.tag) { throw Self.notInProgress(in: namespace) }
      for topic in order.topics ?? [] { try await store.deleteTopicPolicies(topic, keepingGlobal: true) }
      return
    }
    let policies: NamespacePolicies = try await store.updateNamespace(namespace) {
      guard $0.restore?.startedAtMs == startedAtMs else { return }
      if $0.restore?.stage == .reserving { $0.restore = nil } else { $0.restore?.stage = .abandoning }
    }
    guard let order: RestoreOrder = policies.restore, order.startedAtMs == startedAtMs else { return }
    guard try await host.removeTopics(of: order, in: namespace) else { return }
    if order.topics == nil, policies.protection == nil, try await unfinished() == order {
      try await broker.deleter.deleteNamespace(namespace, force: broker.configuration.forceDeleteNamespaceAllowed)
    } else {
      try await store.updateNamespace(namespace) { if $0.restore == order { $0.restore = nil } }
    }
    broker.logger.warning("restore abandoned", metadata: ["namespace": "\(namespace)"])
  }

  // MARK: Reading

  static func notInProgress(in namespace: NamespaceName) -> BrokerError {
    BrokerError(.preconditionFailed, "The restore into \(namespace) is no longer in progress")
  }

  private func order(startedAtMs: Int64) async throws -> RestoreOrder {
    guard let policies: NamespacePolicies = try await storedPolicies(), let order: RestoreOrder = policies.restore,
      order.startedAtMs == startedAtMs, order.stage == .importing
    else { throw Self.notInProgress(in: namespace) }
    try requireWritable(policies)
    return order
  }

  private func storedPolicies() async throws -> NamespacePolicies? {
    do { return try await store.policies(for: namespace) } catch let error as PolicyError where error.kind == .notFound
    {
      return nil
    }
  }
}
