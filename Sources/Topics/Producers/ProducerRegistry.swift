import Access
import Bytes
import Catalog
import Schemas
import EventLoops
import MetadataStore
import PulsarWire
import Telemetry
import TopicLog

/// The part of a topic that attaches and removes its producers. Synchronous members are used on the topic's loop.
package struct ProducerRegistry: Sendable {
  struct State {
    fileprivate var attached: [ProducerAdmission.ID: TopicProducer] = [:]
    /// Created when the topic gets a limit, or a producer first has to wait.
    fileprivate var throttle: PublishThrottle?
  }

  private let topic: Topic
  private var state: State {
    get { topic.producerState }
    @inline(__always) nonmutating _modify { yield &topic.producerState }
  }

  init(_ topic: Topic) { self.topic = topic }

  var values: Dictionary<ProducerAdmission.ID, TopicProducer>.Values { state.attached.values }
  var isEmpty: Bool { state.attached.isEmpty }
  /// Whether any producer is an application's.
  var hasClients: Bool { values.contains { !$0.kind.isReplicator } }
  var throttle: PublishThrottle? { topic.producerState.throttle }

  func contains(_ producer: TopicProducer) -> Bool { state.attached[producer.id] === producer }

  func apply(_ rate: PublishRate, _ objectives: [LagPacing.Objective]) {
    if throttle != nil || rate.isLimit || !objectives.isEmpty { makeThrottle().apply(rate, objectives) }
  }

  func makeThrottle() -> PublishThrottle {
    let made: PublishThrottle = throttle ?? PublishThrottle(eventLoop: topic.eventLoop)
    state.throttle = made
    return made
  }

  func sampleRates(nowMs: Int64) {
    for producer in values { producer.rates.sample(producer.counters, nowMs: nowMs) }
  }

  // MARK: Attaching

  /// Attaches a producer, or queues it. Throws ``BrokerError`` with the reason a client is told.
  func add(_ spec: ProducerSpec, port: SessionPort) async throws -> ProducerGrant {
    try await requireReady(for: spec)
    let kind = TopicProducer.Kind(spec)
    try await topic.awaitFence(isClient: kind == .client)
    if kind == .client { try await requireStorage() }
    let admission: SchemaAdmission = try await topic.onLoop { topic in
      SchemaAdmission(
        topic: topic.name, schemas: topic.services.schemas, policies: topic.policies,
        quorum: kind == .client && spec.schema != nil ? SchemaQuorum(of: topic) : nil)
    }
    let schemaVersion: [UInt8]? = try await admission.admit(spec)
    if let stream = spec.stream, let text = spec.metadata[ReplicatorStreamProperty.gaps] {
      try await topic.recordGaps(
        text, reasons: spec.metadata[ReplicatorStreamProperty.gapReasons] ?? "", from: stream.region)
    }
    if let region = spec.sendingRegion { try await topic.usage.revokeRelease(by: region) }
    if let origin = spec.relayedOrigin { try await topic.usage.revokeRelease(by: origin.region) }
    var grant = try await attach(spec, kind: kind, schemaVersion: schemaVersion, port: port)
    var ticket: ProducerTicket?
    if kind == .client, grant.isReady {
      do { ticket = try await ProducerNumbering(topic).settle(grant.producer) } catch {
        try await removeProducer(grant.producer)
        throw error
      }
      grant.lastSequenceID = grant.producer.reportedSequenceID
    }
    if let epoch = grant.topicEpoch, grant.isReady, epoch != spec.topicEpoch || grant.producer.arrival != .unknown {
      do {
        try await saveTopicEpoch(epoch, of: grant.producer)
      } catch {
        try await removeProducer(grant.producer)
        throw error as? BrokerError ?? BrokerError(.metadata, "The topic epoch could not be saved: \(error)")
      }
    }
    if spec.metadata[ReplicatorStreamProperty.compacted] != nil, let resume = grant.resume, resume.ledgerID < 0 {
      do { try await topic.compactor.retainLog() } catch {
        try await removeProducer(grant.producer)
        throw error
      }
    }
    if grant.producer.hasUnsavedRecord {
      do { try await topic.progressCursor.flush() } catch {
        try await removeProducer(grant.producer)
        throw BrokerError(.persistence, "Failed to save a gap record: \(error)")
      }
    }
    if let subscription = spec.initialSubscription, !subscription.isEmpty {
      do {
        try await topic.subscriptions.confirm(
          topic.subscriptions.open(subscription, initial: .earliest, properties: [:], needsQuorum: true))
      } catch {
        try await removeProducer(grant.producer)
        throw error
      }
    }
    if let ticket { grant.topicEpoch = ticket.topicEpoch }
    return grant
  }

  /// Attaches the producer. Whoever keeps it out from a connection that turns out to be dead makes room for it.
  private func attach(
    _ spec: ProducerSpec, kind: TopicProducer.Kind, schemaVersion: [UInt8]?, port: SessionPort
  ) async throws -> ProducerGrant {
    do {
      return try await topic.onLoop {
        try $0.producers.attachNow(spec, kind: kind, schemaVersion: schemaVersion, port: port)
      }
    } catch let error as BrokerError
      where kind == .client && (error.kind == .producerBusy || error.kind == .producerFenced)
    {
      let rivals = try await topic.onLoop { $0.admission.rivals(of: spec, on: port.connection, among: state.attached) }
      let dead = await RoleHolders.dead(rivals)
      guard !dead.isEmpty else { throw error }
      return try await topic.onLoop { _ in
        for producer in dead { close(producer, requestID: nil) }
        return try attachNow(spec, kind: kind, schemaVersion: schemaVersion, port: port)
      }
    }
  }

  private func requireReady(for spec: ProducerSpec) async throws {
    try await topic.onLoop { topic in
      topic.usage.noteUse()
      // Another region's stream may ask what is stored here, and tell what it will not send: its entries are refused.
      if topic.lifecycle.isTerminated, spec.stream == nil {
        throw BrokerError(.topicTerminated, "Topic \(topic.name) was already terminated")
      }
      try topic.requireOpen()
      // Before the producer's schema is registered.
      try topic.requireNoRefillHold(of: TopicProducer.Kind(spec))
      try TopicRestore(topic).requireFinished(forReplication: spec.isFromReplicator)
    }
  }

  /// Who publishes is told why nothing can be stored: a message that waits for its receipt says nothing.
  private func requireStorage() async throws {
    do {
      try await topic.log.requireLedger()
    } catch {
      throw BrokerError(.persistence, "Topic \(topic.name) is temporarily unable to store messages: \(error)")
    }
  }

  private func attachNow(
    _ spec: ProducerSpec, kind: TopicProducer.Kind, schemaVersion: [UInt8]?, port: SessionPort
  ) throws -> ProducerGrant {
    try topic.requireOpen()
    try topic.requireNoRefillHold(of: kind)
    let producer = try topic.admission.makeProducer(
      spec, port: port, on: topic.name, in: topic.localCluster, topic.policies)
    producer.setSchemaVersion(schemaVersion)
    var grant = ProducerGrant(producer: producer, name: spec.name, schemaVersion: schemaVersion)
    switch kind {
    case .client:
      try topic.fence?.requireActive(topic)
      producer.arrival = ProducerArrival(spec, topicEpoch: topic.admission.topicEpoch)
      producer.grantedSchemaVersion = schemaVersion
      try admit(&grant)
    case .stream, .pulsarReplicator:
      try topic.inbound.attach(&grant)
    }
    state.attached[producer.id] = producer
    topic.maintenance.wake()
    if topic.policies.isDeduplicationEnabled { grant.lastSequenceID = topic.writer.lastSequenceID(of: spec.name) }
    return grant
  }

  private func admit(_ grant: inout ProducerGrant) throws {
    if let policy = topic.backlog.exceededQuota(nowMs: WallClock.nowMs()) {
      throw BrokerError(
        policy == .producerRequestHold ? .quotaExceededHold : .quotaExceeded,
        "Cannot create producer on topic \(topic.name) with backlog quota exceeded")
    }
    try requireReplicationCapacity()
    try topic.quorum?.admit(grant.name, to: topic)
    let canMove: Bool = topic.policies.isDeduplicationEnabled && !topic.policies.plan.remoteClusters.isEmpty
    let region: RegionTag? = canMove ? ProducerNumbering(topic).region : nil
    for id in try topic.admission.admit(&grant, in: region) {
      if let old = state.attached[id] { disconnect(old) }
    }
  }

  private func requireReplicationCapacity() throws(BrokerError) {
    guard let region = regionAtBacklogLimit else { return }
    throw BrokerError(
      .quotaExceededHold,
      "Cannot create producer on topic \(topic.name): the namespace has reached its replication backlog limit for region \(region)"
    )
  }

  /// A destination whose replication backlog keeps producers out.
  var regionAtBacklogLimit: String? {
    guard topic.replicationBacklogLimit?.action == .hold,
      let enforcer = topic.replicators.factory as? any BacklogLimitEnforcer
    else { return nil }
    return topic.policies.plan.remoteClusters.sorted().first {
      enforcer.holdsProducers(on: BacklogShare.Route(namespace: topic.name.namespace, destination: $0))
    }
  }

  // MARK: Removing

  /// Removes a producer because the broker wants so: its client is told and connects again.
  func disconnect(_ producer: TopicProducer) {
    guard contains(producer) else { return }
    producer.closeByBroker()
    forget(producer)
  }

  /// Clients keep their pending messages, and reconnect until they are admitted.
  package func disconnectClients(reason: String = "The broker has closed the topic's producers: try again") {
    // Those that wait for exclusive access go first, so that none is promoted, and with an error that they retry.
    for producer in values where producer.isWaiting {
      producer.announce(.refused(requestID: producer.spec.requestID, .serviceNotReady, reason))
      close(producer, requestID: nil)
    }
    for producer in values where producer.kind == .client { disconnect(producer) }
  }

  func disconnectAll() {
    disconnectClients()
    for producer in values { disconnect(producer) }
  }

  /// Removes a producer whose client closed it; `requestID` is answered behind everything in flight.
  func close(_ producer: TopicProducer, requestID: UInt64?) {
    topic.eventLoop.assertInEventLoop()
    if let requestID { producer.answer(.closedByClient(requestID: requestID), bytes: 0, settled: 0) }
    producer.markClosed(mute: requestID == nil)
    forget(producer)
  }

  /// As ``close(_:requestID:)``, from anywhere.
  private func removeProducer(_ producer: TopicProducer) async throws {
    try await topic.onLoop { _ in close(producer, requestID: nil) }
  }

  private func forget(_ producer: TopicProducer) {
    let wasAttached: Bool = state.attached.removeValue(forKey: producer.id) != nil
    topic.maintenance.wake()
    guard wasAttached else { return }
    throttle?.remove(producer)
    topic.usage.noteUse()
    switch producer.kind {
    case .client:
      topic.writer.noteDisconnected(producer.name)
      if let promotion = topic.admission.leave(producer.id) { promote(promotion) }
    case .stream, .pulsarReplicator:
      topic.inbound.detach(producer)
    }
  }

  /// A waiting producer's turn has come: it is told when the epoch is durable.
  private func promote(_ promotion: ProducerAdmission.Promotion) {
    guard let producer = state.attached[promotion.id] else { return }
    producer.isWaiting = false
    Task(on: topic.eventLoop) {
      do {
        try await ProducerNumbering(topic).settle(producer)
        try await saveTopicEpoch(promotion.topicEpoch, of: producer)
        try await topic.onLoop { _ in
          producer.announce(.ready(requestID: producer.spec.requestID, topicEpoch: promotion.topicEpoch))
        }
      } catch {
        topic.logger.warning("failed to save topic epoch", metadata: ["reason": "\(error)"])
        await topic.perform { $0.producers.disconnect(producer) }
      }
    }
  }

  /// Makes an epoch durable before its producer hears of it. A late write must not lower a successor's epoch, which would
  /// readmit a fenced producer.
  private func saveTopicEpoch(_ epoch: Int64, of producer: TopicProducer) async throws {
    let metadata: any MetadataStore = try await topic.onLoop { $0.services.metadata }
    let key: String = Topic.epochKey(topic.name)
    while true {
      let expected: ExpectedVersion = try await metadata.get(key).map { .exactly($0.version) } ?? .absent
      // After the read, so that a successor's write fails either this check or the put.
      guard try await topic.onLoop({ $0.producers.contains(producer) }), try await topic.log.confirmOwnership() else {
        throw BrokerError.notReady("The producer was closed while it was being created")
      }
      do {
        try await metadata.put(key, Array("\(epoch)".utf8), expected: expected)
        return
      } catch MetadataError.versionMismatch { try Task.checkCancellation() }
    }
  }
}

extension ProducerAdmission.AccessMode {
  init(_ mode: ProtoProducerAccessMode) {
    switch mode {
    case .shared: self = .shared
    case .exclusive: self = .exclusive
    case .waitForExclusive: self = .waitForExclusive
    case .exclusiveWithFencing: self = .exclusiveWithFencing
    }
  }

  /// As the statistics write it.
  static func name(_ mode: ProtoProducerAccessMode) -> String {
    switch mode {
    case .shared: "Shared"
    case .exclusive: "Exclusive"
    case .waitForExclusive: "WaitForExclusive"
    case .exclusiveWithFencing: "ExclusiveWithFencing"
    }
  }
}
