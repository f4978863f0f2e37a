import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

extension Topic {
  /// Attaches a producer, or queues it. Throws ``BrokerError`` with the reason a client is told.
  package func addProducer(_ spec: ProducerSpec, port: SessionPort) async throws -> ProducerGrant {
    try await requireReady(for: spec)
    let kind = TopicProducer.Kind(spec)
    try await awaitFence(isClient: kind == .client)
    if kind == .client { try await requireStorage() }
    let schemaVersion = try await SchemaAdmission(topic: name, schemas: schemas, policies: onLoop { $0.policies })
      .admit(spec)
    if let stream = spec.stream, let text = spec.metadata[ReplicatorStreamProperty.gaps] {
      try await recordGaps(
        text, reasons: spec.metadata[ReplicatorStreamProperty.gapReasons] ?? "", from: stream.region)
    }
    if let region = spec.sendingRegion { try await revokeRelease(by: region) }
    if let origin = spec.relayedOrigin { try await revokeRelease(by: origin.region) }
    let grant = try await attach(spec, kind: kind, schemaVersion: schemaVersion, port: port)
    if let epoch = grant.topicEpoch, grant.isReady, epoch != spec.topicEpoch {
      do {
        try await saveTopicEpoch(epoch)
      } catch {
        try await removeProducer(grant.producer)
        throw BrokerError(.metadata, "The topic epoch could not be saved: \(error)")
      }
    }
    if grant.producer.hasUnsavedGap {
      do { try await progressCursor.flush() } catch {
        try await removeProducer(grant.producer)
        throw BrokerError(.persistence, "Failed to save a gap record: \(error)")
      }
    }
    if let subscription = spec.initialSubscription, !subscription.isEmpty {
      _ = try await openSubscription(subscription, initial: .earliest, properties: [:])
    }
    return grant
  }

  /// Attaches the producer. Whoever keeps it out from a connection that turns out to be dead makes room for it.
  private func attach(
    _ spec: ProducerSpec, kind: TopicProducer.Kind, schemaVersion: [UInt8]?, port: SessionPort
  ) async throws -> ProducerGrant {
    do {
      return try await onLoop { try $0.attachNow(spec, kind: kind, schemaVersion: schemaVersion, port: port) }
    } catch let error as BrokerError
      where kind == .client && (error.kind == .producerBusy || error.kind == .producerFenced)
    {
      let rivals = try await onLoop { $0.admission.rivals(of: spec, on: port.connection, among: $0.producers) }
      let dead = await RoleHolders.dead(rivals)
      guard !dead.isEmpty else { throw error }
      return try await onLoop { topic in
        for producer in dead { topic.close(producer, requestID: nil) }
        return try topic.attachNow(spec, kind: kind, schemaVersion: schemaVersion, port: port)
      }
    }
  }

  private func requireReady(for spec: ProducerSpec) async throws {
    try await onLoop { topic in
      topic.lastUseMs = WallClock.nowMs()
      // Another region's stream may ask what is stored here, and tell what it will not send: its entries are refused.
      if topic.lifecycle.isTerminated, spec.stream == nil {
        throw BrokerError(.topicTerminated, "Topic \(topic.name) was already terminated")
      }
      try topic.requireOpen()
      // Before the producer's schema is registered.
      try topic.requireNoRefillHold(of: TopicProducer.Kind(spec))
    }
  }

  /// Who publishes is told why nothing can be stored: a message that waits for its receipt says nothing.
  private func requireStorage() async throws {
    do {
      try await log.requireLedger()
    } catch {
      throw BrokerError(.persistence, "Topic \(name) is temporarily unable to store messages: \(error)")
    }
  }

  private func attachNow(
    _ spec: ProducerSpec, kind: TopicProducer.Kind, schemaVersion: [UInt8]?, port: SessionPort
  ) throws -> ProducerGrant {
    try requireOpen()
    try requireNoRefillHold(of: kind)
    let producer = try admission.makeProducer(spec, port: port, on: name, in: localCluster, policies)
    var grant = ProducerGrant(producer: producer, name: spec.name, schemaVersion: schemaVersion)
    switch kind {
    case .client:
      try fence?.requireActive(self)
      try admit(&grant)
    case .stream(let key, let epoch):
      if producer.isRelay {
        try attachRelayStream(producer, of: key)
      } else {
        try takeOver(producer, key, epoch: epoch)
      }
      producer.resume = progress.judge.origins.watermark(key)
      grant.resume = progress.judge.origins.stamp(key)
    case .pulsarReplicator:
      for old in producers.values where old.kind.isReplicator && Name(old.name) == Name(spec.name) { disconnect(old) }
      inbound.connect(producer)
    }
    producers[producer.id] = producer
    if let region = spec.relayedOrigin?.region ?? spec.sendingRegion { inbound.markIncomplete(region) }
    if policies.isDeduplicationEnabled { grant.lastSequenceID = progress.judge.deduplication.lastPersisted(spec.name) }
    return grant
  }

  private func admit(_ grant: inout ProducerGrant) throws {
    if let policy = exceededQuota(nowMs: WallClock.nowMs()) {
      throw BrokerError(
        policy == .producerRequestHold ? .quotaExceededHold : .quotaExceeded,
        "Cannot create producer on topic \(name) with backlog quota exceeded")
    }
    try requireReplicationCapacity()
    try quorum?.admit(grant.name, to: self)
    for id in try admission.admit(&grant) {
      if let old = producers[id] { disconnect(old) }
    }
  }

  /// One stream per region's incarnation: a later one has the right, the earlier one is closed.
  private func takeOver(_ producer: TopicProducer, _ key: OriginKey, epoch: UInt64) throws {
    if let old = inbound.stream(of: key), case .stream(_, let oldEpoch) = old.kind {
      guard epoch >= oldEpoch else {
        throw BrokerError(
          .producerFenced, "Replication stream epoch \(epoch) of \(key) is older than the current epoch \(oldEpoch)")
      }
      disconnect(old)
    }
    dismissRelay(of: key)
    inbound.connect(producer)
  }

  /// Removes a producer because the broker wants so: its client is told and connects again.
  func disconnect(_ producer: TopicProducer) {
    guard producers[producer.id] === producer else { return }
    producer.closeByBroker()
    forget(producer)
  }

  func disconnectClientProducers(reason: String) {
    // Those that wait for exclusive access go first, so that none is promoted, and with an error that they retry.
    for producer in producers.values where producer.isWaiting {
      producer.announce(.refused(requestID: producer.spec.requestID, .serviceNotReady, reason))
      close(producer, requestID: nil)
    }
    for producer in producers.values where producer.kind == .client { disconnect(producer) }
  }

  /// Removes a producer whose client closed it; `requestID` is answered behind everything in flight.
  package func close(_ producer: TopicProducer, requestID: UInt64?) {
    eventLoop.assertInEventLoop()
    if let requestID { producer.answer(.closedByClient(requestID: requestID), bytes: 0, settled: 0) }
    producer.markClosed(mute: requestID == nil)
    forget(producer)
  }

  /// As ``close(_:requestID:)``, from anywhere.
  func removeProducer(_ producer: TopicProducer) async throws {
    try await onLoop { $0.close(producer, requestID: nil) }
  }

  private func forget(_ producer: TopicProducer) {
    guard producers.removeValue(forKey: producer.id) != nil else { return }
    publishThrottle?.remove(producer)
    lastUseMs = WallClock.nowMs()
    switch producer.kind {
    case .client:
      if let promotion = admission.leave(producer.id) { promote(promotion) }
    case .stream, .pulsarReplicator:
      inbound.disconnect(producer)
    }
  }

  /// A waiting producer's turn has come: it is told when the epoch is durable.
  private func promote(_ promotion: ProducerAdmission.Promotion) {
    guard let producer = producers[promotion.id] else { return }
    producer.isWaiting = false
    Task(on: eventLoop) { [self] in
      do {
        try await saveTopicEpoch(promotion.topicEpoch)
        try await onLoop { _ in
          producer.announce(.ready(requestID: producer.spec.requestID, topicEpoch: promotion.topicEpoch))
        }
      } catch {
        logger.warning("failed to save topic epoch", metadata: ["reason": "\(error)"])
        await perform { $0.disconnect(producer) }
      }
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
