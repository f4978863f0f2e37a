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
/// topic's parts carry out what they say. The topic itself starts the parts, passes policies to them, and ends them.
public final class Topic: @unchecked Sendable {

  /// The cursor that holds the snapshot of ``TopicProgress``.
  package static let progressCursorName = "pulsar.dedup"
  /// What every replicator's cursor begins with; behind it follows the remote cluster.
  static let replicatorPrefix = "pulsar.repl"

  /// The topic's full name.
  public let name: TopicName
  /// The loop on which the topic lives.
  public let eventLoop: any EventLoop
  /// The stored messages. Owned by the topic; replicators read it.
  public let log: TopicLog
  /// The region this broker serves.
  public var localCluster: String { services.configuration.initial.clusterName }
  /// Which life of the region it is.
  public var incarnation: UInt64 { services.configuration.initial.incarnation }
  /// Lower ledgers are from before the broker's start.
  package var startLedger: Int64 { services.configuration.initial.startLedger }
  /// What the namespace and the topic set.
  public var policies: EffectivePolicies { sharedPolicies.value }
  /// Policies and configuration are large, and most topics have the same: they are kept once. What runs for each message looks into the
  /// box, since `policies` may copy them.
  private(set) var sharedPolicies: Boxed<EffectivePolicies>

  let services: TopicServices
  package var configuration: BrokerConfiguration { services.configuration.current.value }
  package var logger: Logger {
    var logger = log.logger
    logger[metadataKey: "topic"] = "\(name)"
    return logger
  }
  /// Whether this broker may serve the namespace's clients.
  package let lease: NamespaceLease
  let createdAtMs: Int64
  /// Holds the snapshot of ``TopicProgress``, and in its properties the topic's other records.
  let progressCursor: TopicCursor

  package var lifecycle: TopicLifecycle = TopicLifecycle()
  package var state: TopicLifecycle.State { lifecycle.state }
  var admission: TopicAdmission
  let replicators: ReplicatorHost = ReplicatorHost()
  let policyApplier: TopicPolicyApplier = TopicPolicyApplier()
  /// Nil unless the namespace has a failover record.
  private(set) var fence: TopicFence?
  /// Present while the namespace has a replication quorum.
  private(set) var quorum: TopicQuorum?
  private var listener: TopicLog.ListenerID?
  /// Set by the service: the topic cannot go on by itself and must be closed, and loaded again when it is asked for.
  package var onUnusable: ((Topic, BrokerError) -> Void)?
  /// Set by the service: nobody has used the topic for long and nothing keeps it.
  package var onInactive: ((Topic) -> Void)?

  // Each part is a reference to the topic, and has a `State` whose fields only the part can see. The topic stores these
  // inline, so a part costs no memory. Holding a part keeps the topic alive, so timers capture `[weak topic]` instead.
  // The publish path uses single fields of a `State`, because a copy would retain all of them.
  var writer: TopicWriter { TopicWriter(self) }
  var snapshots: TopicSnapshots { TopicSnapshots(self) }
  var entryCheck: EntryCheck { EntryCheck(self) }
  package var producers: ProducerRegistry { ProducerRegistry(self) }
  package var inbound: InboundStreams { InboundStreams(self) }
  package var marks: TopicMarks { TopicMarks(self) }
  package var order: TopicOrder { TopicOrder(self) }
  package var epochStarts: EpochStartStore {
    EpochStartStore(progressCursor, local: OriginKey(region: localCluster, incarnation: incarnation), on: eventLoop)
  }
  package var subscriptions: SubscriptionRegistry { SubscriptionRegistry(self) }
  package var subscriptionSync: SubscriptionSync { SubscriptionSync(self) }
  package var compactor: TopicCompactor { TopicCompactor(self) }
  package var history: TopicHistory { TopicHistory(log, compactorState.compaction) }
  package var backlog: BacklogMonitor { BacklogMonitor(self) }
  package var maintenance: TopicMaintenance { TopicMaintenance(self) }
  package var backup: TopicBackup { TopicBackup(self) }
  package var usage: TopicUsage { TopicUsage(self) }
  package var transactions: TopicTransactions { TopicTransactions(self) }

  var writerState: TopicWriter.State
  var snapshotState: TopicSnapshots.State
  var entryCheckState: EntryCheck.State = EntryCheck.State()
  var producerState: ProducerRegistry.State = ProducerRegistry.State()
  var inboundState: InboundStreams.State = InboundStreams.State()
  var markState: TopicMarks.State?
  var orderState: TopicOrder.State = TopicOrder.State()
  var subscriptionState: SubscriptionRegistry.State = SubscriptionRegistry.State()
  var syncState: SubscriptionSync.State = SubscriptionSync.State()
  var acknowledgementState: TransactionAcknowledgements.State?
  var compactorState: TopicCompactor.State = TopicCompactor.State()
  var backlogState: BacklogMonitor.State = BacklogMonitor.State()
  var maintenanceState: TopicMaintenance.State = TopicMaintenance.State()
  var usageState: TopicUsage.State
  /// Nil until a transaction concerns the topic.
  var transactionDesk: TransactionDesk?
  /// Nil unless the namespace shares its message IDs, or is about to.
  var numberingKeeper: NumberingKeeper?

  init(
    name: TopicName, log: TopicLog, progressCursor: TopicCursor, progress: ProgressTracker, isSaved: Bool,
    policies: Boxed<EffectivePolicies>, topicEpoch: Int64?, services: TopicServices, createdAtMs: Int64
  ) {
    self.name = name
    self.eventLoop = log.eventLoop
    self.log = log
    self.progressCursor = progressCursor
    self.sharedPolicies = policies
    self.services = services
    self.createdAtMs = createdAtMs
    lease = services.leases.lease(of: name.namespace)
    writerState = TopicWriter.State(progress)
    snapshotState = TopicSnapshots.State(isSaved: isSaved)
    usageState = TopicUsage.State(loadedAtMs: createdAtMs)
    admission = TopicAdmission(policies.value, topicEpoch: topicEpoch)
  }

  /// Messages and bytes first published in this region, up to the last entry confirmed; of which a replicator subtracts
  /// what it has sent.
  public var localCounters: (messages: UInt64, bytes: UInt64) {
    eventLoop.assertInEventLoop()
    return (writer.counters.localMessages, writer.counters.localBytes)
  }

  /// How far each origin's entries are stored here.
  public var watermarks: [OriginKey: OriginPosition] {
    eventLoop.assertInEventLoop()
    return writer.origins.persisted
  }

  /// Sends the topic's schema history to a region, so that it stores messages under the same version numbers.
  package func sendSchemas(to region: String) async throws { try await services.schemas.peers?.send(name, to: region) }

  /// The schema that messages with `version` were written with; nil if it was deleted or never existed.
  public func schema(version: [UInt8]) async throws -> SchemaDefinition? {
    guard let number = SchemaRecord.version(of: version) else { return nil }
    return try await services.schemas.get(name, version: number)?.schema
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
    enforcePolicies()
    transactionDesk?.start(self)
    usage.start()
    maintenance.start()
  }

  private func entriesAppended() {
    subscriptionSync.entriesAppended()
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
      self.maintenance.wake()
      return try body(self)
    }.get()
  }

  /// The same for a body that cannot fail.
  @discardableResult
  package func perform<T: Sendable>(_ body: @escaping @Sendable (Topic) -> T) async -> T {
    await eventLoop.perform {
      self.maintenance.wake()
      return body(self)
    }
  }

  /// Runs `body` in a task on the topic's loop, so that it can use the topic between its suspensions.
  func inTask<Value: Sendable>(_ body: @escaping @Sendable (Topic) async throws -> Value) async throws -> Value {
    try await Task(on: eventLoop) { try await body(self) }.value
  }

  /// When the topic was created in this region; nil if it does not exist. The topic need not be loaded.
  package static func creationTime(of name: TopicName, in metadata: any MetadataStore) async throws -> Int64? {
    try await StoredLog.creationTime(ofCursor: progressCursorName, name: name.storagePath, metadata: metadata)
  }

  // MARK: Policies

  /// One turn of ``TopicPolicyApplier``. Returns the regions that the topic is no longer sent to.
  func change(to new: EffectivePolicies) -> Set<String> {
    guard state != .closed, policies != new else { return [] }
    let removed: Set<String> = policies.plan.remoteClusters.subtracting(new.plan.remoteClusters)
    maintenance.hurry(from: policies, to: new)
    sharedPolicies = Boxed(new)
    if !new.isDeduplicationEnabled { writer.forgetPulsarClusters() }
    admission.apply(new)
    enforcePolicies()
    applyQuorum()
    TopicLoader.apply(new, to: &log.configuration)
    log.configuration.isTrimmingSuspended = new.common.refill?.suspendsTrimming(of: name, in: localCluster) == true
    log.reviewTrimDelay()
    log.offloadSoon()
    for replicator in replicators.all { replicator.policyChanged() }
    inbound.closeUnaccepted()
    return removed
  }

  private func enforcePolicies() {
    marks.policiesApplied()
    if policies.protectionMs != nil || log.hasWaitingTruncation, log.failoverEpoch == nil {
      log.failoverEpoch = { [contacts = services.peerContacts, store = services.policies, namespace = name.namespace] in
        contacts.epoch(of: namespace, in: store)
      }
    }
    producers.apply(policies.common.publishRate, LagPacing.Objective.all(in: policies))
    subscriptions.applyLimits()
    if let home = sharedPolicies.value.common.home {
      if fence == nil { fence = TopicFence() }
      fence?.apply(home, to: self)
    }
    transactions.policiesApplied()
    applyRefillHold()
    replicators.applyRelayPolicies(of: self)
    inbound.closeUnacceptedRelays()
  }

  /// Starts, changes or ends the quorum as the policies say.
  func applyQuorum() {
    guard let wanted = policies.replicationQuorum else {
      quorum.take()?.remove()
      if QuorumRecord(properties: progressCursor.properties) != nil {
        QuorumRecord.write(nil, into: &progressCursor.properties)
      }
      return
    }
    if quorum == nil { quorum = TopicQuorum(wanted, of: self) }
    quorum?.apply(wanted)
  }

  // MARK: Ending

  /// Where the epoch of exclusive producers is kept.
  static func epochKey(_ name: TopicName) -> String { "/topic-epochs/\(name.storagePath)" }

  /// Stops serving: clients are told, replicators stopped, everything that is known saved. The log is closed when it
  /// returns. May be called twice.
  /// - Parameter leave: gets what is stored, as soon as that is certain; nil if it is not known.
  package func close(_ leave: @Sendable (StoredLog?) -> Void = { _ in }) async {
    let (parked, isFirst) = await perform {
      ($0.usage.parkedBacklogs.flatMap(TopicParking($0).marks), $0.beginClosing(.topicClosed))
    }
    guard isFirst else { return await closeSealed() }
    await closeQuorum()
    await replicators.stopAll(of: self)
    await perform { $0.replicators.markCursors(of: $0, parked: parked) }
    await drain()
    await perform { $0.snapshots.stage() }
    leave(await perform { $0.log.stored })
    await logger.attempt("close the topic log", level: .info) { try await log.close() }
  }

  /// The subscriptions have left memory, so the topic cannot tell whether it is settled.
  private func closeSealed() async {
    guard await eventLoop.perform({ Swift.exchange(&self.lifecycle.isSealed, with: false) }) else { return }
    await eventLoop.perform { self.quorum?.close() }
    await replicators.stopAll(of: self)
    await logger.attempt("close the topic log", level: .info) { try await log.close() }
  }

  /// Deletes the topic with everything stored. Throws ``BrokerError``.
  package func delete() async throws {
    _ = try await onLoop { topic in
      topic.lifecycle.isDeleted = true
      topic.beginClosing(.subscriptionDeleted)
      topic.quorum?.close()
    }
    await replicators.stopAll(of: self)
    await drain()
    do {
      try await log.delete()
    } catch {
      throw BrokerError(.persistence, "Topic \(name) could not be deleted: \(error)")
    }
    await logger.attempt("delete the topic epoch") { try await services.metadata.delete(Self.epochKey(name)) }
    guard await perform({ $0.transactions.isUsed }) else { return }
    await logger.attempt("delete the IDs of aborted transactions") {
      try await AbortStore(of: name, in: services.metadata).deleteAll()
    }
  }

  /// Sends every client away and takes no new one. Returns false if that was done before.
  @discardableResult
  package func beginClosing(_ reason: ConsumerCloseReason) -> Bool {
    guard lifecycle.close() else { return false }
    maintenance.stop()
    transactionDesk?.stop()
    if let listener { log.removeAppendListener(listener) }
    listener = nil
    onInactive = nil
    onUnusable = nil
    compactor.current?.stop()
    producers.disconnectAll()
    subscriptions.closeAll(reason)
    return true
  }

  /// Waits until what was sent to the log has come back, for a moment at most.
  private func drain() async {
    for _ in 0..<200 {
      let pending = await perform { $0.lifecycle.pendingAppends }
      if pending == 0 { return }
      await pauseUnlessCancelled(for: .milliseconds(10))
    }
  }

  /// Ends the topic for good: it takes no more messages. Returns the last position. Throws ``BrokerError``.
  package func terminate() async throws -> Position {
    try await onLoop { topic in
      try topic.requireOpen()
      try topic.transactions.requireTerminable()
      topic.lifecycle.isReserved = true
      topic.producers.disconnectAll()
    }
    let position: Position
    do {
      position = try await log.terminate()
    } catch {
      let failure = BrokerError(.persistence, "Topic \(name) could not be terminated: \(error)")
      try await onLoop { topic in
        topic.lifecycle.isReserved = false
        // Its log takes nothing any more until it is opened again.
        topic.onUnusable?(topic, failure)
      }
      throw failure
    }
    try await onLoop { topic in
      topic.lifecycle.isReserved = false
      topic.lifecycle.isTerminated = true
      for subscription in topic.subscriptions.values { subscription.topicTerminated() }
    }
    return position
  }
}
