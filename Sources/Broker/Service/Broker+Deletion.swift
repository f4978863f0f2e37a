import Topics
import Catalog
import EventLoops
import MetadataStore
import Telemetry
import TopicLog

/// Deleting partitioned topics, namespaces and tenants: each is whole or gone at every moment.
extension Broker {
  /// Pause between two looks for deletions that were cut short.
  private static let deletionInterval = Duration.seconds(30)

  /// Deletes a partitioned topic with all its partitions. Without `force`, connected clients, a backlog and replication
  /// are reasons to refuse. If it fails half way, the topic is gone all the same, and the rest is removed later.
  public func deletePartitionedTopic(_ name: TopicName, force: Bool) async throws {
    guard try await policies.storedPartitions(of: name) != nil else { throw BrokerError.topicNotFound(name) }
    guard !force, let whole = try await partitionedMetadata(of: name) else {
      return try await delete(.partitionedTopic(name))
    }
    var reserved: [TopicName] = []
    do {
      for index in 0..<whole.partitions {
        try await reserve(name.partition(index))
        reserved.append(name.partition(index))
      }
      try await policies.mark(.partitionedTopic(name))
    } catch {
      await release(reserved)
      throw error
    }
    try await delete(.partitionedTopic(name))
  }

  /// Deletes a namespace with everything in it; without `force` only if it has no topics but system topics. Throws
  /// ``PolicyError``, or ``BrokerError`` if the configuration does not allow it.
  public func deleteNamespace(_ namespace: NamespaceName, force: Bool) async throws {
    guard !force || configuration.forceDeleteNamespaceAllowed else {
      throw BrokerError(.notAllowed, "Broker doesn't allow forced deletion of namespaces (forceDeleteNamespaceAllowed)")
    }
    if !force, policies.cachedPolicies(for: namespace) != nil {
      let partitioned = TopicDomain.allCases.flatMap { policies.partitionedTopics(in: namespace, domain: $0) }
      let topics = try await listTopics(in: namespace)
      if let example = (topics + partitioned).first(where: { !$0.localName.hasPrefix("__") }) {
        throw PolicyError(
          code: .notEmpty, "Cannot delete non-empty namespace \(namespace): it still contains \(example)")
      }
    }
    try await delete(.namespace(namespace))
  }

  /// Deletes a tenant; without `force` only if it has no namespaces. Throws ``PolicyError``.
  public func deleteTenant(_ tenant: String, force: Bool) async throws {
    guard !force || configuration.forceDeleteTenantAllowed else {
      throw BrokerError(.notAllowed, "Broker doesn't allow forced deletion of tenants (forceDeleteTenantAllowed)")
    }
    guard force || policies.isBeingDeleted(tenant: tenant) else { return try await policies.deleteTenant(tenant) }
    try await delete(.tenant(tenant))
  }

  /// Goes on with deletions that a crash or a failure cut short, until cancelled.
  func keepDeleting() async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await GlobalDeletionCourier(broker: self).run() }
      if ownership != nil { group.addTask { await self.followGlobalDeletions() } }
      await finishMarkedDeletions()
    }
  }

  private func followGlobalDeletions() async {
    while !Task.isCancelled {
      await logger.attempt("watch topic deletions", level: .debug) { try await loader.deletions.follow() }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  private func finishMarkedDeletions() async {
    while !Task.isCancelled {
      for deletion in policies.deletions() where ownership?.isLeader != false {
        do {
          try await finish(deletion)
        } catch {
          logger.warning(
            "failed to finish a deletion; retrying later", metadata: ["of": "\(deletion)", "reason": "\(error)"])
        }
      }
      await pauseUnlessCancelled(for: Self.deletionInterval)
    }
  }

  /// Throws while a topic, or what it is a part of, is being deleted: nobody may bring it back meanwhile.
  func requireNotBeingDeleted(_ name: TopicName) throws(BrokerError) {
    if policies.isBeingDeleted(name) { throw .notReady("Topic \(name) is being deleted: try again") }
  }

  // MARK: Carrying out

  /// The leader alone removes: a second, slower broker might take what has been created again under the name.
  private func delete(_ deletion: Deletion) async throws {
    try await policies.mark(deletion)
    guard let ownership, !ownership.isLeader else { return try await finish(deletion) }
    guard let leader = ownership.watch.map.leader else {
      throw BrokerError.notReady("The region's brokers are electing a leader; the new leader will finish the deletion")
    }
    _ = try await ask(leader, .finish(deletion: deletion)) as Bool
  }

  /// Returns a check to run before every step of a deletion: a leader that has stalled must not continue.
  func leadershipCheck() -> @Sendable () throws -> Void {
    let session = ownership?.session
    return { [ownership] in
      guard ownership?.isLeader == false || ownership?.session != session else { return }
      throw BrokerError.notReady("Another broker is now the region's leader and will finish the deletion")
    }
  }

  func finish(_ deletion: Deletion) async throws {
    try await deletions.run(.marked(deletion), on: group.next()) { [self] in
      let check = leadershipCheck()
      guard try await policies.isMarked(deletion) else { return }
      switch deletion {
      case .partitionedTopic(let topic): try await removePartitionedTopic(topic, check)
      case .namespace(let namespace): try await removeNamespace(namespace, check)
      case .tenant(let tenant):
        for namespace in policies.storedNamespaces(of: tenant) {
          try check()
          try await delete(.namespace(namespace))
        }
        try check()
        try await policies.deleteTenant(tenant)
      }
    }
  }

  private func removePartitionedTopic(_ name: TopicName, _ check: () throws -> Void) async throws {
    let count = try await policies.storedPartitions(of: name) ?? 0
    let partitions = (0..<count).map { name.partition($0) }
    await sendClientsAway(from: partitions)
    for partition in partitions {
      try check()
      try await removeTopic(partition)
    }
    try check()
    try await schemas.delete(name, force: true)
    try check()
    // A deletion in all regions removes the policies itself.
    if try await loader.deletions.refresh(name)?.nextLocal == nil { try await policies.deleteTopicPolicies(name) }
    try check()
    try await policies.removePartitionedTopic(name)
  }

  private func removeNamespace(_ namespace: NamespaceName, _ check: () throws -> Void) async throws {
    for case .partitionedTopic(let topic) in policies.deletions() where topic.namespace == namespace {
      // Somebody may be at it already.
      try? await finish(.partitionedTopic(topic))
    }
    let loaded = try await directory.names(in: namespace) + loadedElsewhere(in: namespace)
    await sendClientsAway(from: loaded)
    for name in loaded {
      try check()
      try await removeTopic(name)
    }
    for name in try await storedTopics(in: namespace) {
      try check()
      try await removeTopic(name)
    }
    for root in ["/schemas/", SavedSubscriptions.root] {
      for key in try await metadata.keys(prefix: "\(root)\(namespace)/") {
        try check()
        try await metadata.delete(key)
      }
    }
    try check()
    try await policies.deleteNamespace(namespace)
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
    if try await passOn(.remove, for: name) { return }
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
        logger.debug(
          "failed to delete a loaded topic; deleting its stored data directly instead",
          metadata: ["topic": "\(name)", "reason": "\(error)"])
      }
      guard name.isPersistent else { return }
      do {
        // Before the topic can be loaded again, this broker must know whose streams to refuse.
        try await loader.deletions.refresh(name)
        try await ownership?.confirm(name)
        try await loader.remove(name, on: group.next())
      } catch {
        failure.withLockedValue { $0 = error }
      }
    }
    if let error = failure.withLockedValue({ $0 }) {
      idleTopics.forget(name)
      discover(name)
      throw error
    }
  }

  // MARK: Nobody comes in between

  /// Keeps clients out of a topic that nobody uses. Throws if somebody does.
  func reserve(_ name: TopicName, ignoringReplication: Bool = false) async throws {
    guard try await !passOn(ignoringReplication ? .reserveIgnoringReplication : .reserve, for: name),
      try await exists(name)
    else { return }
    switch try await topic(name, createIfMissing: false) {
    case .nonPersistent(let topic): try await topic.requireDeletable()
    case .persistent(let topic):
      try await topic.onLoop { topic in
        // A deletion in all regions cannot see their backlogs, so any subscription stops it.
        if ignoringReplication { try topic.requireNoClients() } else { try topic.requireDeletable() }
        topic.lifecycle.isReserved = true
      }
    }
  }

  func release(_ names: [TopicName]) async {
    for name in names {
      await logger.attempt("reopen \(name)") {
        if try await !passOn(.release, for: name) {
          await loadedTopic(name)?.perform { $0.lifecycle.isReserved = false }
        }
      }
    }
  }
}
