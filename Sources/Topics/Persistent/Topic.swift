import Subscriptions
import Schemas
import Access
import Catalog
import Bytes
import Compaction
import EventLoops
import MetadataStore
import PulsarWire
import Telemetry
import TopicLog

/// A persistent topic, or one partition of it: its log, its producers, its subscriptions and its replicators.
///
/// Confined to `eventLoop`. `async` members hop there and can be called from anywhere; the others assert that they are
/// on it. What decides correctness is in ``PublishJudge``, ``TopicLifecycle`` and ``TopicAdmission``: the
/// topic carries out what they say and keeps the order of its log the order of everything.
public final class Topic: @unchecked Sendable {

  /// The cursor that holds the snapshot of ``TopicProgress``.
  static let progressCursorName = "pulsar.dedup"
  /// What every replicator's cursor begins with; behind it follows the remote cluster.
  static let replicatorPrefix = "pulsar.repl"

  /// The topic's full name.
  public let name: TopicName
  /// The loop on which the topic lives.
  public let eventLoop: any EventLoop
  /// The stored messages. Owned by the topic; replicators read it.
  public let log: TopicLog
  /// The region this broker serves.
  public var localCluster: String { liveConfiguration.initial.clusterName }
  /// Which life of the region it is.
  public var incarnation: UInt64 { liveConfiguration.initial.incarnation }
  /// What the namespace and the topic set.
  public internal(set) var policies: EffectivePolicies {
    get { sharedPolicies.value }
    set { sharedPolicies = Boxed(newValue) }
  }
  /// Policies and configuration are large, and most topics have the same: they are kept once. What runs for each message looks into the
  /// box, since `policies` may copy them.
  private(set) var sharedPolicies: Boxed<EffectivePolicies>

  package var configuration: BrokerConfiguration { liveConfiguration.current.value }
  let liveConfiguration: LiveConfiguration
  let schemas: SchemaRegistry
  /// The topic as the registry names it.
  lazy var schemaPrefix = schemas.prefix(name)
  package var logger: Logger {
    var logger = log.logger
    logger[metadataKey: "topic"] = "\(name)"
    return logger
  }
  let createdAtMs: Int64
  package var metadata: (any MetadataStore)?

  package var lifecycle = TopicLifecycle()
  package var state: TopicLifecycle.State { lifecycle.state }
  /// Rebuilt from the log, saved at `progressCursor`.
  var progress: ProgressTracker
  let progressCursor: TopicCursor

  var producers: [ProducerAdmission.ID: TopicProducer] = [:] { didSet { wakeMaintenance() } }
  var admission: TopicAdmission
  var inbound: InboundRegions = InboundRegions()

  package var subscriptions: NameMap<Subscription> = [:] { didSet { wakeMaintenance() } }
  var openingSubscriptions: NameMap<EventLoopFuture<Subscription>> = [:]
  var replicatedSubscriptions: ReplicatedSubscriptions?
  /// Nil unless the namespace has a failover record.
  var fence: TopicFence?
  var markers: MarkerExchange?
  let replicators = ReplicatorHost()
  /// See ``useCompaction()``.
  var compaction: TopicCompaction?
  let compactionSlots: ConcurrencyLimit
  let policyApplier = TopicPolicyApplier()
  /// Present while the namespace has a replication quorum.
  var quorum: TopicQuorum?

  var traffic: TopicTraffic
  package var lastUseMs: Int64
  package var dormancy: Dormancy = Dormancy()
  var backlog: BacklogState = BacklogState()
  // Both are made when the topic gets such a rate.
  var publishThrottle: PublishThrottle?
  var dispatchLimiter: DispatchLimiter?
  package var maintenance = MaintenanceSchedule()
  var listener: TopicLog.ListenerID?
  /// Set by the service: the topic cannot go on by itself and must be closed, and loaded again when it is asked for.
  package var onUnusable: ((Topic, BrokerError) -> Void)?
  /// Set by the service: nobody has used the topic for long and nothing keeps it.
  package var onInactive: ((Topic) -> Void)?

  init(
    name: TopicName, log: TopicLog, progressCursor: TopicCursor, progress: ProgressTracker,
    policies: Boxed<EffectivePolicies>, topicEpoch: Int64?, configuration: LiveConfiguration,
    schemas: SchemaRegistry, publishTimes: NIOLockedValueBox<LatencyHistogram>, compactionSlots: ConcurrencyLimit,
    createdAtMs: Int64
  ) {
    self.compactionSlots = compactionSlots
    self.name = name
    self.eventLoop = log.eventLoop
    self.log = log
    self.progressCursor = progressCursor
    self.progress = progress
    self.traffic = TopicTraffic(publishTimes: publishTimes)
    self.sharedPolicies = policies
    self.liveConfiguration = configuration
    self.schemas = schemas
    self.createdAtMs = createdAtMs
    self.lastUseMs = createdAtMs
    admission = TopicAdmission(policies.value, topicEpoch: topicEpoch)
  }

  /// Those that promise to keep their place. A reader's is its own business: whatever acts on subscriptions by itself, or
  /// counts what they hold back, looks at these.
  package var durableSubscriptions: [Subscription] { subscriptions.values.filter(\.isDurable) }

  /// Messages and bytes first published in this region, up to the last entry confirmed; of which a replicator subtracts
  /// what it has sent.
  public var localCounters: (messages: UInt64, bytes: UInt64) {
    eventLoop.assertInEventLoop()
    return (progress.counters.localMessages, progress.counters.localBytes)
  }

  /// How far each origin's entries are stored here.
  public var watermarks: [OriginKey: OriginPosition] {
    eventLoop.assertInEventLoop()
    return progress.judge.origins.persisted
  }

  /// The schema that messages with `version` were written with; nil if it was deleted or never existed.
  public func schema(version: [UInt8]) async throws -> SchemaDefinition? {
    guard let number = SchemaRecord.version(of: version) else { return nil }
    return try await schemas.get(name, version: number)?.schema
  }

  /// Begins to serve: called once, when everything that the log holds is known.
  package func start(replicatorFactory: (any TopicReplicatorFactory)?) {
    eventLoop.assertInEventLoop()
    replicators.factory = replicatorFactory
    listener = log.addAppendListener { self.entriesAppended() }
    log.onFailure = { [weak self] error in
      guard let self, state != .closed else { return }
      onUnusable?(self, BrokerError(.notReady, "\(error)"))
    }
    applyLimits()
    TopicFence.update(self)
    applyRefillHold()
    applyRelayPolicies()
    // Subscriptions alone must not wake the replicators: each region would load the topic again in the other.
    if !subscriptions.isEmpty { dormancy.sinceMs = lastUseMs }
    startMaintenance()
  }

  private func entriesAppended() {
    replicatedSubscriptions?.entriesAppended()
    replicators.relay?.entriesAppended()
    for replicator in replicators.all {
      replicator.wake()
      replicator.entriesAppended()
    }
  }

  /// Throws unless the topic takes clients.
  func requireOpen() throws(BrokerError) {
    if lifecycle.isReserved { throw .notReady("Topic \(name) is temporarily not accepting clients: look it up again") }
    switch state {
    case .open: return
    case .recovering:
      throw .notReady(
        "Topic \(name) is recovering from a storage failure: \(log.ledgerFailure ?? "try again")")
    case .closed: throw .notReady("Topic \(name) is being unloaded: look it up again")
    }
  }

  /// Runs `body` on the topic's loop. The topic then looks whether that has made something due.
  package func onLoop<T: Sendable>(_ body: @escaping @Sendable (Topic) throws -> T) async throws -> T {
    try await eventLoop.submit {
      self.wakeMaintenance()
      return try body(self)
    }.get()
  }

  /// The same for a body that cannot fail.
  @discardableResult
  package func perform<T: Sendable>(_ body: @escaping @Sendable (Topic) -> T) async -> T {
    await eventLoop.perform {
      self.wakeMaintenance()
      return body(self)
    }
  }
}
