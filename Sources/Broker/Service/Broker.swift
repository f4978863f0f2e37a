import Catalog
import EventLoops
import Ledgers
import LinkWire
import MetadataStore
import Ownership
import Telemetry
import TopicLog
import Topics

/// One broker: builds its parts, and starts and stops them. All other logic is in the parts.
///
/// The parts can be called from anywhere. Calls that can fail throw ``BrokerError``.
///
/// The parts hold strong references to earlier parts, so a task or timer keeps the parts that it uses alive. The
/// callback from `TopicProvider` to `InactiveTopicDeleter` points the other way, and is weak.
public final class Broker: Sendable {
  /// The configuration at startup. Reading it takes no lock, so code that runs per message uses it for static settings.
  let initialConfiguration: BrokerConfiguration
  let context: BrokerContext
  package let directory: TopicDirectory
  let idleTopics: IdleTopics
  package let linkInbox: LinkInbox = LinkInbox()
  let homeExchange: HomeExchange
  let mandateFollower: MandateFollower = MandateFollower()
  let promotions: Promotions = Promotions()
  let limits: BrokerLimits
  package let counters: BrokerCounters = BrokerCounters()
  package let sessions: ClientSessions = ClientSessions()
  package let resolver: PolicyResolver
  package let replication: ReplicationAccess
  package let peers: PeerClient
  package let elector: RegionElector
  package let backups: BackupPort = .init()
  package let leases: BrokerLeases
  /// The ports and addresses of this broker.
  public let ports: BrokerPorts
  /// Lists topics.
  public let catalog: TopicCatalog
  let indexer: IdleIndexer
  package let policyUpdater: PolicyUpdater
  package let topics: TopicProvider
  package let linkAdmission: LinkAdmission
  package let replicatorRefusals: ReplicatorRefusals = .init()
  /// Answers lookups.
  public let router: ClientRouter
  package let queries: ClientQueries
  let schemaExchange: SchemaExchange
  let idResolver: MessageIDResolver
  let turns: TurnReceiver
  /// Deletes topics, namespaces and tenants.
  public let deleter: TopicDeleter
  package let globalDeleter: GlobalDeleter
  let inactiveDeleter: InactiveTopicDeleter
  package let inventory: BrokerInventory
  package let holder: TopicHolder
  let topicListFeeds: TopicListFeeds
  package let transactions: RegionTransactions
  let canaryTopics: CanaryTopics = CanaryTopics()
  private let healthTopic: HealthTopic
  private let storageChecks: ConcurrencyLimit = ConcurrencyLimit(1)
  private let tasks: NIOLockedValueBox<[Task<Void, Never>]> = NIOLockedValueBox([])

  /// A broker that keeps its topics in `ledgers` and what it knows about them in `metadata`. It serves after `start`.
  package init(
    configuration: BrokerConfiguration, metadata: any MetadataStore, ledgers: LedgerClient, policies: PolicyStore,
    group: any EventLoopGroup, ownership: BundleOwnership? = nil, peers transport: (any BrokerPeers)? = nil,
    archives: (any LedgerArchives)? = nil, logger: Logger
  ) {
    initialConfiguration = configuration
    context = BrokerContext(
      configuration: configuration, metadata: metadata, ledgers: ledgers, policies: policies, group: group,
      ownership: ownership, archives: archives, logger: logger)
    let loop: any EventLoop = group.next()
    directory = TopicDirectory(group: group)
    idleTopics = IdleTopics(on: loop)
    homeExchange = HomeExchange(on: loop)
    limits = BrokerLimits(configuration, readMemory: context.loader.storage.readMemory)
    resolver = PolicyResolver(context: context)
    replication = ReplicationAccess()
    peers = PeerClient(context: context, resolver: resolver, transport: transport)
    elector = RegionElector(context: context, peers: peers, replication: replication, on: loop)
    leases = BrokerLeases(
      context: context, directory: directory, sessions: sessions, resolver: resolver, peers: peers, elector: elector,
      accessChanges: homeExchange.changes, on: loop)
    ports = BrokerPorts(context: context)
    catalog = TopicCatalog(context: context, directory: directory, resolver: resolver, peers: peers)
    indexer = IdleIndexer(
      context: context, directory: directory, idleTopics: idleTopics, resolver: resolver, replication: replication,
      catalog: catalog)
    policyUpdater = PolicyUpdater(
      context: context, directory: directory, sessions: sessions, resolver: resolver, indexer: indexer)
    topics = TopicProvider(
      context: context, directory: directory, idleTopics: idleTopics, counters: counters, resolver: resolver,
      replication: replication, peers: peers, catalog: catalog, indexer: indexer, policyUpdater: policyUpdater, on: loop
    )
    linkAdmission = LinkAdmission(context: context, resolver: resolver, catalog: catalog)
    router = ClientRouter(
      context: context, homeExchange: homeExchange, counters: counters, resolver: resolver, replication: replication,
      ports: ports, linkAdmission: linkAdmission, leases: leases)
    queries = ClientQueries(
      context: context, resolver: resolver, replication: replication, router: router, catalog: catalog)
    schemaExchange = SchemaExchange(
      context: context, resolver: resolver, replication: replication, homeExchange: homeExchange,
      linkAdmission: linkAdmission)
    idResolver = MessageIDResolver(
      context: context, resolver: resolver, replication: replication, peers: peers, topics: topics,
      linkAdmission: linkAdmission)
    turns = TurnReceiver(
      context: context, peers: peers, topics: topics, linkAdmission: linkAdmission, replication: replication)
    deleter = TopicDeleter(
      context: context, directory: directory, idleTopics: idleTopics, resolver: resolver, peers: peers,
      catalog: catalog, indexer: indexer, topics: topics, turns: turns)
    globalDeleter = GlobalDeleter(
      context: context, resolver: resolver, replication: replication, peers: peers, catalog: catalog, topics: topics,
      linkAdmission: linkAdmission, deleter: deleter)
    inactiveDeleter = InactiveTopicDeleter(
      context: context, idleTopics: idleTopics, resolver: resolver, replication: replication, peers: peers,
      topics: topics, linkAdmission: linkAdmission, deleter: deleter)
    inventory = BrokerInventory(context: context, directory: directory, idleTopics: idleTopics)
    holder = TopicHolder(
      context: context, directory: directory, idleTopics: idleTopics, catalog: catalog, indexer: indexer,
      topics: topics, inventory: inventory)
    topicListFeeds = TopicListFeeds(context: context, catalog: catalog, queries: queries)
    transactions = RegionTransactions(context: context, resolver: resolver, peers: peers, topics: topics)
    healthTopic = HealthTopic(of: ownership?.name, loader: context.loader, on: group.next())
    // Weak, because the deleter holds `topics`.
    topics.handleInactiveTopics { [weak inactiveDeleter] in inactiveDeleter?.topicBecameInactive($0) }
  }

  /// The current configuration, including dynamic settings.
  public var configuration: BrokerConfiguration { context.configuration }
  /// Policies of clusters, tenants, namespaces and topics.
  public var policies: PolicyStore { context.policies }
  /// Nil if this is the only broker that can reach the metadata.
  package var ownership: BundleOwnership? { context.ownership }
  package var clientGate: ClientGate { context.clientGate }
  package var votes: StoredVotes { context.votes }
  package var liveHosts: LiveHosts { context.liveHosts }

  package var logger: Logger { context.logger }
  package var bookies: [BookieInfo] { context.loader.ledgers.registeredBookies }
  package var storage: StorageQueue { context.loader.storage }
  /// The bytes of messages that were received and are not stored yet.
  package var unstoredBytes: Int { limits.publishBuffer.bytes + limits.publishBuffer.queueBudget.bytes }
  /// The bytes of large frames that are arriving, or are not stored yet.
  package var frameBytes: Int { limits.frameMemory.bytesInUse }

  // MARK: Parts without state, built on demand

  /// Manages subscriptions.
  public var subscriptions: SubscriptionAdmin {
    SubscriptionAdmin(resolver: resolver, peers: peers, catalog: catalog, topics: topics, idResolver: idResolver)
  }

  /// Reads stored messages.
  public var messages: MessageInspector {
    MessageInspector(directory: directory, topics: topics, idResolver: idResolver)
  }

  /// Manages schemas.
  public var schemas: SchemaAdmin {
    SchemaAdmin(context: context, resolver: resolver, protection: globalDeleter.protection)
  }

  /// Unloads, terminates, trims, compacts and offloads topics.
  public var operations: TopicOperations {
    TopicOperations(
      directory: directory, resolver: resolver, peers: peers, catalog: catalog, indexer: indexer, topics: topics)
  }

  /// Creates topics and partitions.
  public var creator: TopicCreator {
    TopicCreator(context: context, resolver: resolver, catalog: catalog, topics: topics, subscriptions: subscriptions)
  }

  /// Reports the statistics of topics.
  public var statistics: TopicStatistics {
    TopicStatistics(
      context: context, directory: directory, idleTopics: idleTopics, peers: peers, ports: ports, topics: topics)
  }

  package var handover: TopicHandover {
    TopicHandover(
      context: context, directory: directory, sessions: sessions, replication: replication, indexer: indexer,
      topics: topics)
  }

  var linkReceiver: TopicLinkReceiver {
    TopicLinkReceiver(context: context, peers: peers, topics: topics, linkAdmission: linkAdmission, creator: creator)
  }

  var globalPolicies: GlobalPolicyReceiver { GlobalPolicyReceiver(context: context, linkAdmission: linkAdmission) }

  var refillSteps: RefillSteps {
    RefillSteps(context: context, resolver: resolver, peers: peers, topics: topics, creator: creator, deleter: deleter)
  }

  package var verification: RegionVerification {
    RegionVerification(context: context, resolver: resolver, peers: peers, catalog: catalog, topics: topics)
  }

  package var publisher: PublishService {
    PublishService(
      context: context, limits: limits, sessions: sessions, resolver: resolver, peers: peers, topics: topics,
      router: router)
  }

  package var responder: PeerResponder { PeerResponder(broker: self) }

  /// The failover operations of this broker's region.
  package var failover: RegionFailover { RegionFailover(broker: self) }

  package var autoFailover: AutoFailover { AutoFailover(broker: self) }

  /// The refill operations of this broker's region.
  package var refill: RegionRefill { RegionRefill(broker: self) }

  // MARK: Life

  /// Who makes replicators; before `start`. Without one nothing is replicated.
  public func setReplicatorFactory(_ factory: any TopicReplicatorFactory) {
    replication.attach(factory)
    (factory as? any UnloadedReplicaAccount)?.countUnloadedTopics { [idleTopics] in
      BrokerInventory.replicas(in: idleTopics)
    }
    (factory as? any ParkedTopicAccount)?.countParkedTopics(of: idleTopics)
    (factory as? any BacklogLimitEnforcer)?.countBacklogs { [weak peers] in await peers?.otherBacklogShares() ?? [] }
  }

  /// Listens on the configured ports. Throws ``BrokerError`` with the address that could not be had.
  public func start() async throws {
    // Names that we make up are never used again, also not after a restart: deduplication remembers them.
    let life = try await context.metadata.nextSequence("producer-names")
    // A rebuilt region counts from the start again, while the producers that it has named live on.
    let offset: Int64 = Int64(configuration.incarnation % 1_000_000) * 1000
    sessions.start(producerNamePrefix: "\(configuration.clusterName)-\(offset + life)")
    let standbys: StandbyWatch = StandbyWatch(of: self)
    mandateFollower.prepare(self)
    promotions.prepare(self)
    transactions.prepare(self)
    // Deletions must be known before the first stream is accepted.
    try await context.loader.deletions.load()
    try await clientGate.load()
    // A namespace that needs a lease must not serve its first client without one.
    try await context.votes.load()
    let isClosed: Bool = clientGate.isClosed
    try await context.schemas.start(peers: schemaExchange)
    canaryTopics.start(self)
    (replication.replicatorFactory as? any CanarySource)?.sendCanaries(from: canaryTopics)
    homeExchange.prepare(self)
    registerLinkHandlers()
    let accept: BrokerPorts.Accept = { [weak self] connection, isTLS, listener in
      self.map {
        ClientSession(broker: $0, connection: connection, isTLS: isTLS, listener: listener, logger: $0.context.logger)
      }
    }
    do {
      try await ports.startListening(onlyForLinks: isClosed, accept)
    } catch {
      await ports.stopListening()
      linkInbox.close()
      context.loader.setRestoreInquiry(nil)
      throw error
    }
    startTasks()
    tasks.withLockedValue { $0 += standbys.start() }
    if isClosed {
      let opening: Task<Void, Never> = Task(on: context.group.next()) { [context, ports] in
        await context.clientGate.whenOpen(logger: context.logger) { try await ports.startListening(accept) }
        if Task.isCancelled { await ports.stopListening() }
      }
      tasks.withLockedValue { $0.append(opening) }
    }
    context.logger.info(
      "broker started",
      metadata: [
        "cluster": "\(configuration.clusterName)", "port": "\(ports.pulsarPort ?? -1)",
        "tlsPort": "\(ports.pulsarTLSPort ?? -1)",
      ])
  }

  private func registerLinkHandlers() {
    let receiver: TopicLinkReceiver = linkReceiver
    let routed: RoutedRequestReceiver = RoutedRequestReceiver(
      context: context, linkInbox: linkInbox, replication: replication, linkAdmission: linkAdmission)
    linkInbox.register(LinkStreamBarrier.self) { try await receiver.receive($0, from: $1) }
    linkInbox.register(LinkRelay.self) { try await receiver.receive($0, from: $1) }
    linkInbox.register(LinkOrderTurn.self) { try await self.turns.receive($0, from: $1) }
    linkInbox.register(LinkOwedEntries.self) { try await self.turns.receive($0, from: $1) }
    linkInbox.register(LinkGaps.self) { try await receiver.receive($0, from: $1) }
    linkInbox.register(LinkSubscriptions.self) { try await receiver.receive($0, from: $1) }
    linkInbox.register(LinkRouted.self) { try await routed.receive($0, from: $1) }
    linkInbox.register(LinkTopicUse.self) { try await self.inactiveDeleter.receive($0, from: $1) }
    linkInbox.register(LinkProtectionCheck.self) { try await self.globalDeleter.protection.receive($0, from: $1) }
    linkInbox.register(LinkTopicDeletion.self) { try await self.globalDeleter.receive($0, from: $1) }
    linkInbox.register(LinkReadPosition.self) { try await self.idResolver.receive($0, from: $1) }
    linkInbox.register(LinkSchemas.self) { try await self.schemaExchange.receive($0, from: $1) }
    linkInbox.register(LinkSchemaClaim.self) { try await self.schemaExchange.receive($0, from: $1) }
    linkInbox.register(LinkClientQuery.self) { try await ClientQueryReceiver(broker: self).receive($0, from: $1) }
    linkInbox.register(LinkTopicOwner.self) { try await self.router.receive($0, from: $1) }
    linkInbox.register(LinkFailover.self) { try await FailoverCallReceiver(broker: self).receive($0, from: $1) }
    linkInbox.register(LinkCoordinator.self) { try await CoordinatorLink(broker: self).receive($0, from: $1) }
    linkInbox.register(LinkElection.self) { try await self.elector.receive($0, from: $1) }
    linkInbox.register(LinkGlobalPolicies.self) { try await self.globalPolicies.receive($0, from: $1) }
  }

  private func startTasks() {
    let group: any EventLoopGroup = context.group
    let unloader: TopicUnloader = TopicUnloader(
      context: context, directory: directory, indexer: indexer, holder: holder)
    let jobs: IdleJobs = IdleJobs(
      context: context, directory: directory, idleTopics: idleTopics, replication: replication, indexer: indexer,
      topics: topics, inactiveDeleter: inactiveDeleter, unloader: unloader)
    let changes: AsyncStream<PolicyChange> = policies.changes()
    let updates: Task<Void, Never> = Task(on: group.next()) { [weak policyUpdater, weak transactions] in
      for await change in changes {
        if case .namespace = change { transactions?.standingChanged() }
        await policyUpdater?.policyChanged(change)
      }
    }
    let deletions: Task<Void, Never> = Task(on: group.next()) { [globalDeleter] in await globalDeleter.keepDeleting() }
    let maintenance: Task<Void, Never> = Task(on: group.next()) { [counter = catalog.counter] in
      await withDiscardingTaskGroup { tasks in
        tasks.addTask { await counter.run() }
        await jobs.keepIdleTopics()
      }
    }
    let homes: Task<Void, Never> = Task(on: group.next()) { [weak self] in
      guard let self else { return }
      await withDiscardingTaskGroup { tasks in
        tasks.addTask { await self.mandateFollower.run(self) }
        tasks.addTask { await self.promotions.run(self) }
        await homeExchange.run(self)
      }
    }
    let courier: SchemaCourier = SchemaCourier(context: context, replication: replication, exchange: schemaExchange)
    let schemaSync: Task<Void, Never> = Task(on: group.next()) { await courier.run() }
    let schemaWatch: Task<Void, Never> = Task(on: group.next()) { [context] in
      while context.ownership != nil, !Task.isCancelled {
        await context.logger.attempt("watch schema changes", level: .debug) { try await context.schemas.follow() }
        await pauseUnlessCancelled(for: .seconds(1))
      }
    }
    let leaseKeeping: Task<Void, Never> = Task(on: group.next()) { [leases] in await leases.run() }
    let voteWatch: Task<Void, Never> = Task(on: group.next()) { [votes] in await votes.follow() }
    tasks.withLockedValue {
      $0 = [deletions, homes, leaseKeeping, maintenance, schemaSync, schemaWatch, updates, voteWatch]
    }
  }

  /// Applies changed dynamic settings, and returns when the loaded topics have them. Calls must not overlap.
  package func reconfigure(_ configuration: BrokerConfiguration) async {
    var (old, new): (BrokerConfiguration, BrokerConfiguration) = (self.configuration, configuration)
    new.incarnation = old.incarnation
    context.loader.liveConfiguration.replace(with: new)
    policies.defaultBundles.store(new.defaultNumberOfNamespaceBundles, ordering: .relaxed)
    limits.apply(new)
    if new.defaults != old.defaults { await policyUpdater.defaultsChanged() }
  }

  /// Stores a message and reads it, in a topic that no client sees. Throws what keeps it from that.
  public func checkStorage() async throws { try await storageChecks.withSlot { try await healthTopic.check() } }

  /// Stops: clients are told, topics closed, cursors saved, the ports given back.
  public func shutdown() async throws {
    let open: [ClientSession] = sessions.stopAdmitting()
    for task in tasks.withLockedValue({ $0 }) { task.cancel() }
    await ports.stopListening()
    linkInbox.close()
    await elector.shutdown()
    topics.stopLoading()
    await topics.closingInTime { [self] in
      await withTaskGroup(of: Void.self) { group in
        group.addTask {
          await self.healthTopic.close()
          await self.canaryTopics.close()
        }
        group.addTask { await self.transactions.shutdown() }
        await topics.closeAtOnce(directory.present)
      }
    }
    for session in open { session.connection.close() }
    for session in open { await session.connection.closeFuture.settled() }
  }
}
