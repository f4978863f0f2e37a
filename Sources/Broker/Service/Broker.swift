import Ownership
import Topics
import Schemas
import Catalog
import EventLoops
import Ledgers
import LinkWire
import MetadataStore
import PulsarWire
import Telemetry
import TopicLog
import Transport

/// One broker: serves Pulsar's protocol, and offers to the admin API what can be done with topics.
///
/// Its methods can be called from anywhere. Those that can fail throw ``BrokerError``.
public final class Broker: Sendable {
  /// The current configuration, including dynamic settings.
  public var configuration: BrokerConfiguration { loader.liveConfiguration.current.value }
  /// The configuration at startup. Reading it takes no lock, so code that runs per message uses it for static settings.
  let initialConfiguration: BrokerConfiguration
  /// Policies of clusters, tenants, namespaces and topics.
  public let policies: PolicyStore

  let metadata: any MetadataStore
  let group: any EventLoopGroup
  package let directory: TopicDirectory
  /// Handlers for the link messages of other regions.
  package let linkInbox = LinkInbox()
  let homeExchange: HomeExchange
  let deletions = Deletions()
  let topicListFeeds: TopicListFeeds = TopicListFeeds()
  let idleTopics: IdleTopics
  /// What all clients have published and bookies have not stored.
  let publishBuffer: PublishBuffer
  let lookups: RequestLimit
  let connectionLimit = NIOLockedValueBox(ConnectionLimit())
  private let publishRate: BrokerPublishLimit
  var publishLimit: BrokerPublishLimit? { publishRate.isActive ? publishRate : nil }
  let schemas: SchemaRegistry
  let loader: TopicLoader
  let loadQueue: TopicLoadQueue
  let healthTopic: HealthTopic
  let canaryTopics: CanaryTopics = CanaryTopics()
  /// Nil where no second broker can reach the metadata: then all topics are this one's.
  package let ownership: BundleOwnership?
  let peers: (any BrokerPeers)?
  let ports = NIOLockedValueBox(Ports())
  let heldTopics: NIOLockedValueBox<[NamespaceName: HeldTopics]> = NIOLockedValueBox([:])
  package let counts = NIOLockedValueBox(BrokerCounts())
  let logger: Logger

  private struct State {
    var replicatorFactory: (any TopicReplicatorFactory)?

    var sessions: [UInt64: ClientSession] = [:]
    var changes: Task<Void, Never>?
    var keepers: [Task<Void, Never>] = []
    var isStopping = false
    var producerNamePrefix = ""
  }

  private let state = NIOLockedValueBox(State())
  let sessionNumber = ManagedAtomic<UInt64>(1)
  private let producerNumber = ManagedAtomic<UInt64>(0)
  private let topicNumber = ManagedAtomic<Int>(0)

  /// A broker that keeps its topics in `ledgers` and what it knows about them in `metadata`. It serves after `start`.
  package init(
    configuration: BrokerConfiguration, metadata: any MetadataStore, ledgers: LedgerClient, policies: PolicyStore,
    group: any EventLoopGroup, ownership: BundleOwnership? = nil, peers: (any BrokerPeers)? = nil,
    archives: (any LedgerArchives)? = nil, logger: Logger
  ) {
    initialConfiguration = configuration
    self.policies = policies
    self.metadata = metadata
    self.group = group
    directory = TopicDirectory(group: group)
    let loop: any EventLoop = group.next()
    homeExchange = HomeExchange(on: loop)
    loadQueue = TopicLoadQueue(on: loop)
    idleTopics = IdleTopics(on: loop)
    self.ownership = ownership
    self.peers = peers
    self.logger = logger
    publishBuffer = PublishBuffer(limit: configuration.maxMessagePublishBufferSize)
    lookups = RequestLimit(configuration.maxConcurrentLookupRequest)
    publishRate = BrokerPublishLimit(
      messages: configuration.brokerPublisherThrottlingMaxMessageRate,
      bytes: configuration.brokerPublisherThrottlingMaxByteRate)
    schemas = SchemaRegistry(metadata: metadata)
    loader = TopicLoader(
      configuration: configuration, metadata: metadata, ledgers: ledgers,
      cache: EntryCacheBudget(limit: configuration.managedLedgerCacheSize), schemas: schemas, archives: archives,
      logger: logger)
    healthTopic = HealthTopic(of: ownership?.name, loader: loader, on: group.next())
  }

  /// Who makes replicators; before `start`. Without one nothing is replicated.
  public func setReplicatorFactory(_ factory: any TopicReplicatorFactory) {
    state.withLockedValue { $0.replicatorFactory = factory }
    (factory as? any UnloadedReplicaAccount)?.countUnloadedTopics { [idleTopics] in Self.replicas(in: idleTopics) }
    (factory as? any BacklogLimitEnforcer)?.countBacklogs { [weak self] in await self?.otherBacklogShares() ?? [] }
  }

  var replicatorFactory: (any TopicReplicatorFactory)? { state.withLockedValue { $0.replicatorFactory } }

  // MARK: Life

  /// Listens on the configured ports. Throws ``BrokerError`` with the address that could not be had.
  public func start() async throws {
    // Names that we make up are never used again, also not after a restart: deduplication remembers them.
    let life = try await metadata.nextSequence("producer-names")
    state.withLockedValue { $0.producerNamePrefix = "\(configuration.clusterName)-\(life)" }
    try await prepareReplication()
    homeExchange.prepare(self)
    linkInbox.register(LinkSubscriptions.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkReadPosition.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkTopicOwner.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkGlobalPolicies.self) { try await self.receive($0, from: $1) }
    do {
      try await startListening()
    } catch {
      await stopListening()
      linkInbox.close()
      throw error
    }
    let changes = policies.changes()
    let task = Task(on: group.next()) { [weak self] in
      for await change in changes { await self?.policyChanged(change) }
    }
    let deleter = Task(on: group.next()) { [weak self] in
      guard let self else { return }
      await keepDeleting()
    }
    let caretaker = Task(on: group.next()) { [weak self] in
      guard let self else { return }
      await keepIdleTopics()
    }
    let exchanger = Task(on: group.next()) { [weak self] in
      guard let self else { return }
      await homeExchange.run(self)
    }
    let follower = Task(on: group.next()) { [schemas, logger, ownership] in
      while ownership != nil, !Task.isCancelled {
        await logger.attempt("watch schema changes", level: .debug) { try await schemas.follow() }
        await pauseUnlessCancelled(for: .seconds(1))
      }
    }
    state.withLockedValue {
      $0.changes = task
      $0.keepers = [deleter, exchanger, caretaker, follower]
    }
    logger.info(
      "broker started",
      metadata: [
        "cluster": "\(configuration.clusterName)", "port": "\(pulsarPort ?? -1)", "tlsPort": "\(pulsarTLSPort ?? -1)",
      ])
  }

  /// A name for a producer that brought none.
  func nextProducerName() -> String {
    let prefix = state.withLockedValue { $0.producerNamePrefix }
    return "\(prefix)-\(producerNumber.loadThenWrappingIncrement(ordering: .relaxed))"
  }

  /// Stops: clients are told, topics closed, cursors saved, the ports given back.
  public func shutdown() async throws {
    let (sessions, changes) = state.withLockedValue { state in
      state.isStopping = true
      for keeper in state.keepers { keeper.cancel() }
      return (Array(state.sessions.values), state.changes)
    }
    changes?.cancel()
    await stopListening()
    linkInbox.close()
    directory.close()
    loadQueue.close()
    await closingInTime { [self] in
      await withTaskGroup(of: Void.self) { group in
        group.addTask {
          await self.healthTopic.close()
          await self.canaryTopics.close()
        }
        await closeAtOnce(directory.present)
      }
    }
    for session in sessions { session.connection.close() }
    for session in sessions { await session.connection.closeFuture.settled() }
  }

  func closeAtOnce(_ names: [TopicName]) async {
    await withTaskGroup(of: Void.self) { group in
      for name in names { group.addTask { await self.directory.remove(name) { await $0.close() } } }
    }
  }

  /// Waits for `close`, but not for ever. What has not closed in time is recovered by who opens it next.
  func closingInTime(_ close: @escaping @Sendable () async -> Void) async {
    let (ended, end) = AsyncStream.makeStream(of: Void.self)
    let closing = Task(on: group.next()) {
      await close()
      end.finish()
    }
    let limit = Task(on: group.next()) {
      try await pause(for: configuration.shutdownTimeout)
      logger.warning("timed out closing topics; their next owner will recover them")
      closing.cancel()
      end.finish()
    }
    for await _ in ended {}
    limit.cancel()
  }

  /// Connections of clients that are open.
  public var connectionCount: Int { state.withLockedValue { $0.sessions.count } }

  var openSessions: [ClientSession] { state.withLockedValue { Array($0.sessions.values) } }

  package func dismissClients() {
    for session in state.withLockedValue({ Array($0.sessions.values) }) { session.connection.close() }
  }

  /// Checks every client anew: the doorkeeper has other settings or keys.
  package func authenticateAgain() { forEachSession { $0.authenticate() } }

  private func forEachSession(_ body: @escaping @Sendable (ClientSession) -> Void) {
    for session in state.withLockedValue({ Array($0.sessions.values) }) { session.eventLoop.execute { body(session) } }
  }

  func sessionOpened(_ session: ClientSession) {
    counts.withLockedValue { $0.connectionsOpened += 1 }
    let isStopping = state.withLockedValue { state in
      state.sessions[session.id] = session
      return state.isStopping
    }
    if isStopping { session.connection.close() }
  }

  func sessionClosed(_ session: ClientSession) {
    state.withLockedValue { $0.sessions[session.id] = nil }
  }

  // MARK: Topics

  /// The topic, loaded if it is not. `isReplicator` lets another region's entries create it whatever the rules for
  /// clients are.
  func topic(
    _ name: TopicName, createIfMissing: Bool, isReplicator: Bool = false
  ) async throws -> LoadedTopic {
    try requireNotBeingDeleted(name)
    if let loaded = directory.loaded(name) { return loaded }
    // Outside of the directory: a handover waits for all that is in there.
    try await ownership?.acquire(name)
    return try await directory.get(name) { [self] in
      try await counting(\.topicLoads) {
        try await loadIndexed(name, createIfMissing: createIfMissing, isReplicator: isReplicator)
      }
    }
  }

  /// Loads a topic, and takes it out of the index of unloaded topics. A load that fails may have changed what is stored.
  func loadIndexed(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool) async throws -> LoadedTopic {
    do {
      let loaded: LoadedTopic = try await load(name, createIfMissing: createIfMissing, isReplicator: isReplicator)
      idleTopics.forget(name)
      return loaded
    } catch {
      switch (error as? BrokerError)?.kind {
      case .topicNotFound: idleTopics.forget(name)
      case .notReady, .persistence, .metadata, nil: discover(name)
      default: break
      }
      throw error
    }
  }

  /// A persistent topic that exists.
  func existingTopic(_ name: TopicName) async throws -> Topic {
    guard case .persistent(let topic) = try await topic(name, createIfMissing: false) else {
      throw BrokerError(.notAllowed, "\(name) is not persistent")
    }
    return topic
  }

  /// Topics take turns among themselves: the group's own turn also moves for each task and connection, and skips loops in step.
  private func nextTopicLoop() -> any EventLoop {
    let loops = Array(group.makeIterator())
    return loops[topicNumber.wrappingIncrementThenLoad(ordering: .relaxed) % loops.count]
  }

  func load(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool) async throws -> LoadedTopic {
    let ticket: LoadSchedule.Ticket? = name.isPersistent ? try await loadQueue.enter(name) : nil
    defer { if let ticket { loadQueue.leave(ticket) } }
    let revision = policyRevision
    let namespace = try await namespacePolicies(name.namespace)
    try ownership?.require(name)
    let record = try await requireExistence(
      name, namespace, createIfMissing: createIfMissing, isReplicator: isReplicator)
    let effective = try await effectivePolicies(name, namespace)
    let loop = nextTopicLoop()
    guard name.isPersistent else {
      let topic = NonPersistentTopic(
        name: name, policies: effective, configuration: configuration, schemas: schemas,
        replicatorFactory: replicatorFactory, on: loop, logger: logger)
      loop.execute {
        topic.onInactive = { [weak self] topic in
          guard let self else { return }
          Task(on: loop) {
            await self.logger.attempt("delete \(name)", level: .debug) {
              try await self.deleteTopic(topic.name, force: false)
            }
          }
        }
        topic.start()
      }
      return .nonPersistent(topic)
    }
    let topic = try await loader.load(name, record: record, policies: effective, on: loop) { [ownership] in
      try await ownership?.confirm(name)
    }
    let factory = state.withLockedValue { $0.replicatorFactory }
    try await topic.onLoop { topic in
      topic.onUnusable = { [weak self] topic, error in
        guard let self else { return }
        logger.warning("unloading topic after an error", metadata: ["topic": "\(topic.name)", "reason": "\(error)"])
        Task(on: topic.eventLoop) { await self.unload(topic) }
      }
      topic.onInactive = { [weak self] topic in
        guard let self else { return }
        Task(on: topic.eventLoop) { await self.deleteInactive(topic) }
      }
      topic.start(replicatorFactory: factory)
    }
    // Before the first message can be published: a cursor that is made later might miss some.
    do {
      try await topic.startReplicators()
    } catch {
      await topic.close()
      throw error
    }
    // Policies that changed while the topic was being loaded.
    if policyRevision != revision { await refresh(.persistent(topic)) }
    return .persistent(topic)
  }

  private func unload(_ topic: Topic) async {
    guard case .persistent(let loaded)? = directory.loaded(topic.name), loaded === topic else { return }
    await directory.remove(topic.name) { await self.close($0) }
  }

  // MARK: Policies

  /// Changes whenever a policy or a default changes.
  var policyRevision: UInt64 { policies.revision + loader.liveConfiguration.revision }

  /// Applies changed dynamic settings, and returns when the loaded topics have them. Calls must not overlap.
  package func reconfigure(_ configuration: BrokerConfiguration) async {
    var (old, new): (BrokerConfiguration, BrokerConfiguration) = (self.configuration, configuration)
    new.incarnation = old.incarnation
    loader.liveConfiguration.replace(with: new)
    policies.defaultBundles.store(new.defaultNumberOfNamespaceBundles, ordering: .relaxed)
    lookups.setLimit(new.maxConcurrentLookupRequest)
    publishRate.set(
      messages: new.brokerPublisherThrottlingMaxMessageRate, bytes: new.brokerPublisherThrottlingMaxByteRate)
    guard new.defaults != old.defaults else { return }
    for namespace in policies.namespaces() { recheckIdleTopics(in: namespace) }
    await withTaskGroup(of: Void.self) { tasks in
      for (index, topic) in directory.all.enumerated() {
        if index >= 64 { await tasks.next() }
        tasks.addTask { await self.refresh(topic) }
      }
    }
  }

  func namespacePolicies(_ namespace: NamespaceName) async throws -> NamespacePolicies {
    if let cached = policies.cachedPolicies(for: namespace) { return cached }
    do {
      return try await policies.policies(for: namespace)
    } catch let error as PolicyError where error.kind == .notFound {
      throw BrokerError.namespaceNotFound(namespace)
    }
  }

  func partitionedMetadata(of topic: TopicName) async throws -> PartitionedTopicMetadata? {
    if let cached = policies.cachedPartitions(of: topic) { return cached }
    return try await policies.partitions(of: topic)
  }

  func effectivePolicies(_ topic: TopicName, _ namespace: NamespacePolicies) async throws -> EffectivePolicies {
    loader.policies(
      namespace: namespace, topic: policies.cachedTopicPolicies(for: topic) ?? TopicPolicies(),
      limits: policies.cachedLimits(for: topic.namespace))
  }

  private func policyChanged(_ change: PolicyChange) async {
    switch change {
    case .namespace, .tenant: if configuration.doorkeeper.settings.authorizes { forEachSession { $0.rightsChanged() } }
    default: break
    }
    if case .namespace(let namespace) = change, homeEpoch(of: namespace) > 0 {
      forEachSession { $0.failoverChanged(in: namespace) }
    }
    // A new namespace needs owners, and a replicated one is searched for topics.
    switch change {
    case .namespace, .tenant: ownership?.watch.changes.signal()
    default: break
    }
    switch change {
    case .namespace(let namespace): await policiesChanged(namespace)
    case .topicPolicies(let topic):
      recheckIdleTopic(topic)
      for loaded in directory.all(in: topic.namespace) where loaded.name.partitionedTopic == topic {
        await refresh(loaded)
      }
    case .cluster(let name):
      for case .persistent(let topic) in directory.all {
        topic.eventLoop.execute {
          // Pauses are reported as a change of the local cluster.
          if name == topic.localCluster { topic.relay?.policyChanged() }
          for replicator in topic.runningReplicators.values { replicator.policyChanged() }
        }
      }
    case .tenant(let tenant):
      for namespace in policies.namespaces(of: tenant) { await policiesChanged(namespace) }
    case .partitionedTopic: break
    }
  }

  /// Brings the policies of a namespace to its topics. The broker notices changes by itself: this is for callers that
  /// want them in force when it returns.
  public func policiesChanged(_ namespace: NamespaceName) async {
    recheckIdleTopics(in: namespace)
    for topic in directory.all(in: namespace) { await refresh(topic) }
  }

  private func refresh(_ topic: LoadedTopic) async {
    do {
      var applied: EffectivePolicies?
      // Two changes may be on their way at once: the last one to arrive leaves what holds now.
      while true {
        let now = try await effectivePolicies(topic.name, namespacePolicies(topic.name.namespace))
        guard now != applied else { return }
        await topic.apply(now)
        applied = now
      }
    } catch {
      logger.debug("failed to read policies", metadata: ["topic": "\(topic.name)", "reason": "\(error)"])
    }
  }

  /// What a partition belongs to. The store is asked if it seems to be one too many: another broker may just have added it.
  func partitionedMetadata(around name: TopicName) async throws -> PartitionedTopicMetadata? {
    guard let index = name.partition else { return nil }
    if let cached = policies.cachedPartitions(of: name.partitionedTopic), index < cached.partitions { return cached }
    return try await policies.partitions(of: name.partitionedTopic)
  }
}
