import Catalog
import EventLoops
import Ownership
import Telemetry
import TopicLog
import Topics

/// Loads topics on demand, each on one event loop, and closes them when the broker gives them up. Thread-safe.
package final class TopicProvider: Sendable {
  private struct Observer {
    var onInactive: (@Sendable (LoadedTopic) -> Void)?
  }

  /// Runs before a persistent topic is loaded that may not be stored yet.
  let beforeCreation: NIOLockedValueBox<(@Sendable (TopicName) async throws -> Void)?> = NIOLockedValueBox(nil)
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let counters: BrokerCounters
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let indexer: IdleIndexer
  private let policyUpdater: PolicyUpdater
  private let loadQueue: TopicLoadQueue
  private let loopTurns: NIOLockedValueBox<LoopTurns> = NIOLockedValueBox(LoopTurns())
  private let observer: NIOLockedValueBox<Observer> = NIOLockedValueBox(Observer())
  private let missing: NIOLockedValueBox<MissingTopicRequests> = NIOLockedValueBox(MissingTopicRequests())

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, counters: BrokerCounters,
    resolver: PolicyResolver, replication: ReplicationAccess, peers: PeerClient, catalog: TopicCatalog,
    indexer: IdleIndexer, policyUpdater: PolicyUpdater, on loop: any EventLoop
  ) {
    (self.context, self.directory) = (context, directory)
    (self.idleTopics, self.counters, self.resolver) = (idleTopics, counters, resolver)
    (self.replication, self.peers) = (replication, peers)
    (self.catalog, self.indexer, self.policyUpdater) = (catalog, indexer, policyUpdater)
    loadQueue = TopicLoadQueue(on: loop)
  }

  /// Calls `handler` on the loop of a topic that its policies want deleted.
  func handleInactiveTopics(_ handler: @escaping @Sendable (LoadedTopic) -> Void) {
    observer.withLockedValue { $0.onInactive = handler }
  }

  /// Fails the queued loads and all later ones.
  func stopLoading() {
    directory.close()
    loadQueue.close()
  }

  /// The topic, loaded if it is not. `isReplicator` lets another region's entries create it whatever the rules for
  /// clients are. `near` is the loop that the topic should be loaded on if the spread of topics allows it.
  func topic(
    _ name: TopicName, createIfMissing: Bool, isReplicator: Bool = false, near: (any EventLoop)? = nil
  ) async throws -> LoadedTopic {
    try resolver.requireNotBeingDeleted(name)
    if let loaded = directory.loaded(name) { return loaded }
    // Outside of the directory: a handover waits for all that is in there.
    try await context.ownership?.acquire(name)
    let isOwnLoad: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
    var retries: Int = createIfMissing ? 3 : 0
    while true {
      do {
        return try await directory.get(name) { [self] in
          isOwnLoad.withLockedValue { $0 = true }
          return try await counters.counting(\.topicLoads) {
            try await loadIndexed(name, createIfMissing: createIfMissing, isReplicator: isReplicator, near: near)
          }
        }
      } catch let error as BrokerError where error.kind == .topicNotFound {
        // It may have joined the load of a caller who could not create the topic, such as a request for statistics.
        guard retries > 0, !isOwnLoad.withLockedValue({ $0 }) else { throw error }
        retries -= 1
      }
    }
  }

  /// The topic that a producer or consumer asks for. A client of this region has priority over all other loads. A replicator
  /// has none, because another region reopens all its streams at once after a takeover.
  func sessionTopic(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool = false, near: (any EventLoop)? = nil)
    async throws -> LoadedTopic
  {
    try context.policies.requireNoRestore(of: name, forReplication: isReplicator)
    guard !isReplicator, !directory.isLoaded(name) else {
      return try await topic(name, createIfMissing: createIfMissing, isReplicator: isReplicator, near: near)
    }
    return try await loadQueue.prioritizing(name) { try await topic(name, createIfMissing: createIfMissing) }
  }

  /// The topic that a client's producer or consumer asks for.
  ///
  /// After a takeover, the client may come from a region that created the topic while it was cut off. "Not found" would close
  /// it permanently, so it is told to retry. A new client still fails at once, when it asks for the number of partitions.
  func clientTopic(_ name: TopicName, createIfMissing: Bool) async throws -> LoadedTopic {
    do {
      return try await sessionTopic(name, createIfMissing: createIfMissing)
    } catch let error as BrokerError where error.kind == .topicNotFound {
      // A pattern subscription creates no topics, and finds a missing one again by itself.
      guard createIfMissing, let takeover = resolver.home(of: name.namespace).takeover else { throw error }
      missing.withLockedValue { $0.note(name, now: .now()) }
      let lost: String = takeover.regions.joined(separator: " or ")
      throw BrokerError.notReady(
        "\(error.message). If it was created in \(lost) just before the failover, create it in "
          + "\(context.policies.localCluster) too, or wait until it is replicated")
    }
  }

  /// The topics that clients keep retrying after a takeover.
  package func missingTopics() -> [MissingTopic]? {
    var found: [MissingTopic] = []
    let names: [TopicName] = missing.withLockedValue { $0.lasting(now: .now()) }
    for name in names {
      let partitions: Int? = context.policies.cachedPartitions(of: name.partitionedTopic)?.partitions
      if directory.isLoaded(name) || (partitions ?? 0) > (name.partition ?? 0) {
        missing.withLockedValue { $0.forget(name) }
      } else {
        found.append(MissingTopic(name, in: context.policies.localCluster, hasPartitions: partitions != nil))
      }
    }
    return MissingTopic.listed(found)
  }

  /// A persistent topic that exists.
  func existingTopic(_ name: TopicName) async throws -> Topic {
    guard case .persistent(let topic) = try await topic(name, createIfMissing: false) else {
      throw BrokerError(.notAllowed, "\(name) is not persistent")
    }
    return topic
  }

  /// The topic, loaded if necessary; nil if it does not exist. It never creates a partition that is being deleted.
  func storedTopic(_ name: TopicName) async throws -> Topic? {
    if let topic = loadedTopic(name) { return topic }
    let isLoading: Bool = directory.isPresent(name)
    guard !directory.isLeaving(name) else { throw BrokerError.notReady("Topic \(name) is being closed") }
    // Before the check of the load, because every request for a missing topic starts one.
    guard try await catalog.exists(name) else { return nil }
    guard !isLoading else { throw BrokerError.notReady("Topic \(name) is being loaded") }
    return try await existingTopic(name)
  }

  /// The loaded topic itself, for replication and tests; nil if it is not loaded or not persistent.
  package func loadedTopic(_ name: TopicName) -> Topic? {
    guard case .persistent(let topic)? = directory.loaded(name) else { return nil }
    return topic
  }

  /// Names of the topics that are loaded.
  package var loadedTopics: [TopicName] { directory.all.map(\.name).sorted() }

  /// Loads a topic, and returns false if it does not exist. Unlike other calls, it does not create an unused partition.
  package func loadIfExists(_ name: TopicName) async throws -> Bool {
    if directory.loaded(name) != nil { return true }
    guard try await catalog.exists(name) else { return false }
    try await context.ownership?.acquire(name)
    _ = try await topic(name, createIfMissing: false)
    return true
  }

  /// Makes a topic exist. As an operator asks for it, it does not matter whether clients may create topics.
  func open(_ name: TopicName) async throws {
    if try await peers.passOn(.open, for: name) { return }
    _ = try await topic(name, createIfMissing: true, isReplicator: true)
  }

  /// Loads a topic, and takes it out of the index of unloaded topics. A load that fails may have changed what is stored.
  func loadIndexed(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool, near: (any EventLoop)? = nil)
    async throws -> LoadedTopic
  {
    do {
      var revision: UInt64 = resolver.policyRevision
      let loaded: LoadedTopic = try await load(
        name, createIfMissing: createIfMissing, isReplicator: isReplicator, near: near)
      // Policies may have changed during the load, and again until a sweep can find the topic.
      if exchange(&revision, with: resolver.policyRevision) != revision { await policyUpdater.refresh(loaded) }
      idleTopics.forget(name)
      directory.noteLoaded(loaded)
      if resolver.policyRevision != revision { await policyUpdater.refresh(loaded) }
      // The report of a takeover during the load has found nothing to unload.
      if case .persistent(let topic) = loaded {
        topic.eventLoop.execute { if topic.log.isTakenOver { Task(on: topic.eventLoop) { await self.unload(topic) } } }
      }
      return loaded
    } catch {
      switch (error as? BrokerError)?.kind {
      case .topicNotFound: idleTopics.forget(name)
      case .notReady, .persistence, .metadata, nil: indexer.discover(name)
      default: break
      }
      throw error
    }
  }

  /// Topics take turns among themselves: the group's own turn also moves for each task and connection, and skips loops in step.
  private func nextTopicLoop(near: (any EventLoop)?) -> any EventLoop {
    let loops = Array(context.group.makeIterator())
    let preferred: Int? = loops.firstIndex { $0 === near }
    return loops[loopTurns.withLockedValue { $0.next(of: loops.count, preferring: preferred) }]
  }

  private func load(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool, near: (any EventLoop)?) async throws
    -> LoadedTopic
  {
    let ticket: LoadSchedule.Ticket? = name.isPersistent ? try await loadQueue.enter(name) : nil
    defer { if let ticket { loadQueue.leave(ticket) } }
    let namespace = try await resolver.namespacePolicies(name.namespace)
    try context.ownership?.require(name)
    // Topics do not outlive a session, so none confirms entries with a term from before it.
    if let session = context.ownership?.session { try await context.votes.refresh(name.namespace, oncePer: session) }
    let record = try await catalog.requireExistence(
      name, namespace, createIfMissing: createIfMissing, isReplicator: isReplicator)
    let effective = try await resolver.effectivePolicies(name, namespace)
    // Partitions exist to use several cores, so consecutive ones never share a loop.
    let loop: any EventLoop = nextTopicLoop(near: name.partition == nil ? near : nil)
    guard name.isPersistent else {
      let topic = NonPersistentTopic(
        name: name, policies: effective, configuration: context.configuration, schemas: context.schemas,
        lease: context.loader.leases.lease(of: name.namespace), replicatorFactory: replication.replicatorFactory,
        readMemory: context.loader.storage.readMemory.share(of: name.namespace.description), on: loop,
        logger: context.logger)
      loop.execute {
        topic.onInactive = { [weak self] in self?.reportInactive(.nonPersistent($0)) }
        topic.start()
      }
      return .nonPersistent(topic)
    }
    if record == nil { try await beforeCreation.withLockedValue { $0 }?(name) }
    // Loading hops to the topic's loop many times, which is cheapest from that loop.
    let topic: Topic = try await withTaskExecutorPreference(loop) {
      try await context.loader.load(name, record: record, policies: effective, on: loop) {
        [ownership = context.ownership] in
        try await ownership?.confirm(name)
      }
    }
    let factory = replication.replicatorFactory
    let hasLeaseMark: Bool = try await topic.onLoop { topic in
      topic.onUnusable = { [weak self] topic, error in
        guard let self else { return }
        context.logger.warning(
          "unloading topic after an error", metadata: ["topic": "\(topic.name)", "reason": "\(error)"])
        Task(on: topic.eventLoop) { await self.unload(topic) }
      }
      topic.onInactive = { [weak self] in self?.reportInactive(.persistent($0)) }
      topic.start(replicatorFactory: factory)
      return topic.log.hasLeaseMark
    }
    // Before the first message can be published: a cursor that is made later might miss some.
    do {
      try await topic.startReplicators()
      if hasLeaseMark != topic.lease.terms.needsLease { try await topic.saveLeaseMark() }
    } catch {
      await topic.close()
      throw error
    }
    return .persistent(topic)
  }

  private func reportInactive(_ topic: LoadedTopic) { observer.withLockedValue { $0.onInactive }?(topic) }

  private func unload(_ topic: Topic) async {
    guard case .persistent(let loaded)? = directory.loaded(topic.name), loaded === topic else { return }
    await directory.remove(topic.name) { await self.indexer.close($0) }
  }

  func closeAtOnce(_ names: [TopicName]) async {
    await withTaskGroup(of: Void.self) { group in
      for name in names { group.addTask { await self.directory.remove(name) { await $0.close() } } }
    }
  }

  /// Waits for `close`, but not for ever. What has not closed in time is recovered by who opens it next.
  func closingInTime(_ close: @escaping @Sendable () async -> Void) async {
    let (ended, end) = AsyncStream.makeStream(of: Void.self)
    let closing = Task(on: context.group.next()) {
      await close()
      end.finish()
    }
    let limit = Task(on: context.group.next()) {
      try await pause(for: context.configuration.shutdownTimeout)
      context.logger.warning("timed out closing topics; their next owner will recover them")
      closing.cancel()
      end.finish()
    }
    for await _ in ended {}
    limit.cancel()
  }
}
