import Catalog
import EventLoops
import Ownership
import Schemas
import Telemetry
import Topics

/// Deletes topics, namespaces and tenants in this region: each is intact or gone at every moment. Thread-safe.
public final class TopicDeleter: Sendable {
  /// What a topic is when it is deleted.
  enum TopicEnd {
    /// Whatever an operator gives up.
    case forced
    /// Without clients and backlog.
    case unused
    /// What policies have deleted by itself, with its subscriptions if they say so.
    case forsaken
  }

  /// How long a topic keeps clients out for a broker that may have died meanwhile.
  private static let reservationTime = TimeAmount.seconds(60)

  /// Pause between two looks for deletions that were cut short.
  private static let deletionInterval = Duration.seconds(30)

  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let indexer: IdleIndexer
  private let topics: TopicProvider
  package let localDeletions: LocalDeletions
  private let standbyGuard: StandbyDeletionGuard
  private let deletions: Deletions<Deletion> = Deletions()
  private let attachment: NIOLockedValueBox<Attachment> = NIOLockedValueBox(Attachment())

  private struct Attachment {
    weak var witness: (any DeletionWitness)?
  }

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, resolver: PolicyResolver,
    peers: PeerClient, catalog: TopicCatalog, indexer: IdleIndexer, topics: TopicProvider, turns: TurnReceiver
  ) {
    localDeletions = LocalDeletions(context: context, turns: turns)
    topics.beforeCreation.withLockedValue { [localDeletions] in
      $0 = { [weak localDeletions] in try await localDeletions?.willCreate($0) }
    }
    standbyGuard = StandbyDeletionGuard(context: context, turns: turns)
    (self.context, self.directory) = (context, directory)
    (self.idleTopics, self.resolver, self.peers) = (idleTopics, resolver, peers)
    (self.catalog, self.indexer, self.topics) = (catalog, indexer, topics)
  }

  /// Deletes a topic with everything in it. Without `force`, connected clients, a backlog and replication are
  /// reasons to refuse.
  public func deleteTopic(_ name: TopicName, force: Bool) async throws {
    if try await peers.passOn(.delete(force: force), for: name) { return }
    try await deleteTopic(name, force ? .forced : .unused)
  }

  func deleteTopic(_ name: TopicName, _ end: TopicEnd) async throws {
    if let whole = try await resolver.partitionedMetadata(of: name), whole.partitions > 0 {
      throw BrokerError(.conflict, "\(name) is partitioned: delete the partitioned topic")
    }
    try context.policies.requireNoRestore(of: name)
    guard try await catalog.exists(name) else { throw BrokerError.topicNotFound(name) }
    guard name.isPersistent else {
      if end != .forced, case .nonPersistent(let topic)? = directory.loaded(name) {
        try await topic.requireDeletable()
      }
      await directory.remove(name) { await $0.close() }
      return try await removeRecords(of: name, end)
    }
    try await context.policies.requireUnprotected(name.namespace, to: "delete topic \(name)")
    if end != .forsaken {
      try await standbyGuard.check(name, parts: [name])
      try await localDeletions.noteInSeries([name])
    }
    if end != .forced {
      // Checked and closed in one: nobody can publish in between. Nothing that may fail comes behind that but the removal,
      // after which a topic that is still there is loaded anew.
      try await topics.existingTopic(name).onLoop { topic in
        if end == .forsaken { try topic.usage.requireForsaken() } else { try topic.usage.requireDeletable() }
        topic.beginClosing(.subscriptionDeleted)
      }
    }
    if end == .forced, await topics.loadedTopic(name)?.perform({ $0.localCounters.messages }) != 0 {
      try await localDeletions.record([name])
    }
    try await removeTopic(name)
    try await removeRecords(of: name, end)
  }

  private func removeRecords(of name: TopicName, _ end: TopicEnd) async throws {
    guard name.partition == nil else { return }
    try await removeSchemas(of: name)
    // Other regions may use it still, and would not tell again what holds everywhere.
    await context.logger.attempt("delete the policies of \(name)") {
      try await context.policies.deleteTopicPolicies(name, keepingGlobal: end == .forsaken)
    }
  }

  /// A non-persistent topic shares the schemas of the persistent one with its name, whose stored messages need them.
  private func removeSchemas(of name: TopicName) async throws {
    if !name.isPersistent {
      let stored: TopicName = try TopicName(domain: .persistent, namespace: name.namespace, localName: name.localName)
      guard try await !catalog.exists(stored), try await context.policies.storedPartitions(of: stored) == nil else {
        return
      }
    }
    try await context.schemas.remove(name)
  }

  /// Deletes a partitioned topic with all its partitions. Without `force`, connected clients, a backlog and replication
  /// are reasons to refuse. If it fails half way, the topic is gone all the same, and the rest is removed later.
  public func deletePartitionedTopic(_ name: TopicName, force: Bool) async throws {
    guard let count = try await context.policies.storedPartitions(of: name) else {
      throw BrokerError.topicNotFound(name)
    }
    if !context.policies.isBeingDeleted(name) {
      try await context.policies.requireUnprotected(name.namespace, to: "delete topic \(name)")
      try await standbyGuard.check(name, parts: (0..<count).map { name.partition($0) })
    }
    try context.policies.requireNoRestore(of: name)
    if force {
      try await localDeletions.noteInSeries((0..<count).map { name.partition($0) })
      try await localDeletions.record((0..<count).map { name.partition($0) })
    }
    guard !force, let whole = try await resolver.partitionedMetadata(of: name) else {
      return try await delete(.partitionedTopic(name))
    }
    var reserved: [TopicName] = []
    do {
      for index in 0..<whole.partitions {
        try await reserve(name.partition(index))
        reserved.append(name.partition(index))
      }
      try await localDeletions.noteInSeries((0..<count).map { name.partition($0) })
      try await context.policies.mark(.partitionedTopic(name))
    } catch {
      await release(reserved)
      throw error
    }
    try await delete(.partitionedTopic(name))
  }

  /// Deletes a namespace with everything in it; without `force` only if it has no topics but system topics. Throws
  /// ``PolicyError``, or ``BrokerError`` if the configuration does not allow it.
  public func deleteNamespace(_ namespace: NamespaceName, force: Bool) async throws {
    try await context.policies.requireUnprotected(namespace, to: "delete namespace \(namespace)")
    guard !force || context.configuration.forceDeleteNamespaceAllowed else {
      throw BrokerError(.notAllowed, "Broker doesn't allow forced deletion of namespaces (forceDeleteNamespaceAllowed)")
    }
    if !force, context.policies.cachedPolicies(for: namespace) != nil {
      let partitioned = TopicDomain.allCases.flatMap { context.policies.partitionedTopics(in: namespace, domain: $0) }
      let topics = try await catalog.listTopics(in: namespace)
      if let example = (topics + partitioned).first(where: { !$0.isSystemTopic }) {
        throw PolicyError(
          code: .notEmpty, "Cannot delete non-empty namespace \(namespace): it still contains \(example)")
      }
    }
    try await delete(.namespace(namespace))
  }

  /// Deletes a tenant; without `force` only if it has no namespaces. Throws ``PolicyError``.
  public func deleteTenant(_ tenant: String, force: Bool) async throws {
    for namespace in context.policies.storedNamespaces(of: tenant) {
      try await context.policies.requireUnprotected(namespace, to: "delete tenant \(tenant)")
    }
    guard !force || context.configuration.forceDeleteTenantAllowed else {
      throw BrokerError(.notAllowed, "Broker doesn't allow forced deletion of tenants (forceDeleteTenantAllowed)")
    }
    guard force || context.policies.isBeingDeleted(tenant: tenant) else {
      return try await context.policies.deleteTenant(tenant)
    }
    try await delete(.tenant(tenant))
  }

  func finishMarkedDeletions() async {
    while !Task.isCancelled {
      for deletion in context.policies.deletions() where context.ownership?.isLeader != false {
        do {
          try await finish(deletion)
        } catch {
          context.logger.warning(
            "failed to finish a deletion; retrying later", metadata: ["of": "\(deletion)", "reason": "\(error)"])
        }
      }
      await pauseUnlessCancelled(for: Self.deletionInterval)
    }
  }

  /// The leader alone removes: a second, slower broker might take what has been created again under the name.
  private func delete(_ deletion: Deletion) async throws {
    try await context.policies.mark(deletion)
    guard let ownership = context.ownership, !ownership.isLeader else { return try await finish(deletion) }
    guard let leader = ownership.watch.map.leader else {
      throw BrokerError.notReady("The region's brokers are electing a leader; the new leader will finish the deletion")
    }
    _ = try await peers.ask(leader, .finish(deletion: deletion)) as Bool
  }

  /// Returns a check to run before every step of a deletion: a leader that has stalled must not continue.
  func leadershipCheck() -> @Sendable () throws -> Void {
    let session = context.ownership?.session
    return { [context] in
      guard context.ownership?.isLeader == false || context.ownership?.session != session else { return }
      throw BrokerError.notReady("Another broker is now the region's leader and will finish the deletion")
    }
  }

  func finish(_ deletion: Deletion) async throws {
    try await deletions.run(deletion, on: context.group.next()) { [self] in
      let check = leadershipCheck()
      guard try await context.policies.isMarked(deletion) else { return }
      switch deletion {
      case .partitionedTopic(let topic): try await removePartitionedTopic(topic, check)
      case .namespace(let namespace): try await removeNamespace(namespace, check)
      case .tenant(let tenant):
        for namespace in context.policies.storedNamespaces(of: tenant) {
          try check()
          try await delete(.namespace(namespace))
        }
        try check()
        try await context.policies.deleteTenant(tenant)
      }
    }
  }

  private func removePartitionedTopic(_ name: TopicName, _ check: () throws -> Void) async throws {
    let count = try await context.policies.storedPartitions(of: name) ?? 0
    let partitions = (0..<count).map { name.partition($0) }
    await sendClientsAway(from: partitions)
    for partition in partitions {
      try check()
      try await removeTopic(partition)
    }
    try check()
    try await removeSchemas(of: name)
    try check()
    // A deletion in all regions removes the policies itself.
    if try await context.loader.deletions.refresh(name)?.nextLocal == nil {
      try await context.policies.deleteTopicPolicies(name)
    }
    try check()
    try await context.policies.removePartitionedTopic(name)
  }

  private func removeNamespace(_ namespace: NamespaceName, _ check: () throws -> Void) async throws {
    for case .partitionedTopic(let topic) in context.policies.deletions() where topic.namespace == namespace {
      // Somebody may be at it already.
      try? await finish(.partitionedTopic(topic))
    }
    let loaded = try await directory.names(in: namespace) + peers.loadedElsewhere(in: namespace)
    await sendClientsAway(from: loaded)
    for name in loaded {
      try check()
      try await removeTopic(name)
    }
    for name in try await catalog.storedTopics(in: namespace) {
      try check()
      try await removeTopic(name)
    }
    try await witness(in: namespace)?.willDelete(namespace)
    for root in SchemaStore.roots + [
      SavedSubscriptions.root, SchemaHandover.root, IdlePageRange.root, AbortStore.root, LocalDeletions.root,
      LocalDeletions.seriesRoot, SharedRestore.root,
    ] {
      for key in try await context.metadata.keys(prefix: "\(root)\(namespace)/") {
        try check()
        try await context.metadata.delete(key)
      }
    }
    context.schemas.forget(namespace)
    try check()
    try await context.policies.deleteNamespace(namespace)
  }

  /// Nobody writes to one topic while another one is removed, which may take long or fail.
  private func sendClientsAway(from names: [TopicName]) async {
    for case .persistent(let topic)? in names.map({ directory.loaded($0) }) {
      await topic.perform { topic in
        topic.lifecycle.isDeleted = true
        topic.beginClosing(.subscriptionDeleted)
      }
    }
  }

  /// Removes a topic whose end is decided, in whatever state it is: what it stored is not looked at.
  func removeTopic(_ name: TopicName) async throws {
    if try await peers.passOn(.remove, for: name) { return }
    if name.isPersistent { try await witness(in: name.namespace)?.willDelete(name) }
    let failure = NIOLockedValueBox<(any Error)?>(nil)
    await directory.withdraw(name) { [self] loaded in
      defer { if failure.withLockedValue({ $0 == nil }) { idleTopics.forget(name) } }
      do {
        switch loaded {
        case .nonPersistent(let topic)?: await topic.close()
        case .persistent(let topic)?: try await topic.delete()
        case nil: break
        }
      } catch {
        context.logger.debug(
          "failed to delete a loaded topic; deleting its stored data directly instead",
          metadata: ["topic": "\(name)", "reason": "\(error)"])
      }
      guard name.isPersistent else { return }
      do {
        // Before the topic can be loaded again, this broker must know whose streams to refuse.
        try await context.loader.deletions.refresh(name)
        try await context.ownership?.confirm(name)
        try await context.loader.remove(name, on: context.group.next())
      } catch {
        failure.withLockedValue { $0 = error }
      }
    }
    if let error = failure.withLockedValue({ $0 }) {
      idleTopics.forget(name)
      indexer.discover(name)
      throw error
    }
  }

  package func attach(_ witness: any DeletionWitness) { attachment.withLockedValue { $0.witness = witness } }

  private func witness(in namespace: NamespaceName) -> (any DeletionWitness)? {
    context.policies.backupPolicy(of: namespace) == nil ? nil : attachment.withLockedValue { $0.witness }
  }

  /// For a deletion that removes the schemas before the topic.
  func awaitBackup(of name: TopicName) async throws {
    guard let witness = witness(in: name.namespace), try await !peers.passOn(.awaitBackup, for: name) else { return }
    try await witness.willDelete(name)
  }

  /// Keeps clients out of a topic that nobody uses. Throws if somebody does.
  func reserve(_ name: TopicName, ignoringReplication: Bool = false) async throws {
    guard try await !peers.passOn(ignoringReplication ? .reserveIgnoringReplication : .reserve, for: name),
      try await catalog.exists(name)
    else { return }
    switch try await topics.topic(name, createIfMissing: false) {
    case .nonPersistent(let topic): try await topic.requireDeletable()
    case .persistent(let topic):
      try await topic.onLoop { topic in
        // A deletion in all regions cannot see their backlogs, so any subscription stops it.
        if ignoringReplication { try topic.usage.requireNoClients() } else { try topic.usage.requireDeletable() }
        topic.lifecycle.isReserved = true
      }
    }
  }

  /// Reserves a topic for another broker, for a limited time.
  func reserveForPeer(_ name: TopicName, ignoringReplication: Bool) async throws {
    try await reserve(name, ignoringReplication: ignoringReplication)
    let topic = topics.loadedTopic(name)
    topic?.eventLoop.scheduleTask(in: Self.reservationTime) { [weak topic] in topic?.lifecycle.isReserved = false }
  }

  func release(_ names: [TopicName]) async {
    for name in names {
      await context.logger.attempt("reopen \(name)") {
        if try await !peers.passOn(.release, for: name) {
          await topics.loadedTopic(name)?.perform { $0.lifecycle.isReserved = false }
        }
      }
    }
  }
}
