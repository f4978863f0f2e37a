import Subscriptions
import Statistics
import Schemas
import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

/// A topic that stores nothing: a message goes to the consumers that are there and have room, and is gone.
///
/// Confined to `eventLoop`.
package final class NonPersistentTopic: @unchecked Sendable {
  package let name: TopicName
  package let eventLoop: any EventLoop
  package let configuration: BrokerConfiguration
  let schemas: SchemaRegistry
  let lease: NamespaceLease
  private let readMemory: MemoryBudget.Share
  package let logger: Logger
  let createdAtMs = WallClock.nowMs()
  package var policies: EffectivePolicies { sharedPolicies.value }
  private var sharedPolicies: Boxed<EffectivePolicies>
  let publishThrottle: PublishThrottle
  private let replication: NonPersistentReplication
  private(set) var producers: [ProducerAdmission.ID: TopicProducer] = [:]
  private var admission: TopicAdmission
  package private(set) var subscriptions: NameMap<NonPersistentSubscription> = [:]
  private var counters = PublishCounters()
  private var rates = SampledRates()
  private var nextEntryID: Int64 = 0
  private var lastPublishMs: Int64 = 0
  private var isClosed = false
  private var sampling: RepeatedTask?
  private var lastUseMs = WallClock.nowMs()
  /// Set by the service: nobody has used the topic for long.
  package var onInactive: ((NonPersistentTopic) -> Void)?

  package init(
    name: TopicName, policies: EffectivePolicies, configuration: BrokerConfiguration, schemas: SchemaRegistry,
    lease: NamespaceLease, replicatorFactory: (any TopicReplicatorFactory)?, readMemory: MemoryBudget.Share,
    on eventLoop: any EventLoop, logger: Logger
  ) {
    self.name = name
    sharedPolicies = Boxed(policies)
    self.configuration = configuration
    self.schemas = schemas
    self.lease = lease
    self.readMemory = readMemory
    self.eventLoop = eventLoop
    publishThrottle = PublishThrottle(eventLoop: eventLoop)
    var logger = logger
    logger[metadataKey: "topic"] = "\(name)"
    self.logger = logger
    replication = NonPersistentReplication(name, factory: replicatorFactory, schemas: schemas, on: eventLoop)
    admission = TopicAdmission(policies, topicEpoch: nil)
  }

  package func start() {
    publishThrottle.apply(policies.applied.publishRate)
    replication.apply(policies)
    sampling = eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [weak self] _ in
      guard let self else { return }
      let nowMs = WallClock.nowMs()
      rates.sample(counters, nowMs: nowMs)
      for producer in producers.values { producer.rates.sample(producer.counters, nowMs: nowMs) }
      replication.tick(nowMs: nowMs)
      checkInactivity(nowMs: nowMs)
    }
  }

  private func checkInactivity(nowMs: Int64) {
    guard policies.deletesInactive, isLeftByClients else {
      lastUseMs = nowMs
      return
    }
    // Another region's stream is open as long as something comes.
    guard nowMs - max(lastUseMs, lastPublishMs) >= Int64(min(policies.inactiveSeconds, Int(Int32.max))) * 1000 else {
      return
    }
    lastUseMs = nowMs
    onInactive?(self)
  }

  /// Whether no client is connected; other regions' streams do not count.
  private var isLeftByClients: Bool {
    producers.values.allSatisfy(\.kind.isReplicator) && subscriptions.values.allSatisfy(\.consumers.isEmpty)
  }

  // MARK: Producers

  package func addProducer(_ spec: ProducerSpec, port: SessionPort) async throws -> ProducerGrant {
    let policies = try await eventLoop.submit { self.policies }.get()
    let schemaVersion = try await SchemaAdmission(topic: name, schemas: schemas, policies: policies).admit(spec)
    do {
      return try await eventLoop.submit {
        try self.attach(spec, schemaVersion: schemaVersion, port: port)
      }.get()
    } catch let error as BrokerError where error.kind == .producerBusy || error.kind == .producerFenced {
      let rivals = try await eventLoop.submit {
        self.admission.rivals(of: spec, on: port.connection, among: self.producers)
      }.get()
      let dead = await RoleHolders.dead(rivals)
      guard !dead.isEmpty else { throw error }
      return try await eventLoop.submit {
        for producer in dead { self.close(producer, requestID: nil) }
        return try self.attach(spec, schemaVersion: schemaVersion, port: port)
      }.get()
    }
  }

  private func attach(_ spec: ProducerSpec, schemaVersion: [UInt8]?, port: SessionPort) throws -> ProducerGrant {
    try requireOpen()
    let producer = try admission.makeProducer(spec, port: port, on: name, in: configuration.clusterName, policies)
    producer.setSchemaVersion(schemaVersion)
    var grant = ProducerGrant(producer: producer, name: spec.name, schemaVersion: schemaVersion)
    if let region = spec.sendingRegion {
      for old in producers.values where old.spec.sendingRegion == region { disconnect(old) }
      replication.connected(producer, from: region)
    } else {
      for id in try admission.admit(&grant) {
        if let old = producers[id] { disconnect(old) }
      }
    }
    producers[producer.id] = producer
    return grant
  }

  private func requireOpen() throws(BrokerError) {
    guard !isClosed else { throw .notReady("Topic \(name) is being unloaded: look it up again") }
  }

  /// Why a message is not passed on.
  private func refusal(of send: PublishRun.Send, in run: PublishRun, from producer: TopicProducer) -> BrokerError? {
    if let refusal = EntryRules(sharedPolicies).refusal(of: send, in: run, isOfClient: producer.kind == .client) {
      return refusal
    }
    if send.isTransactional {
      return BrokerError(.notAllowed, "Transactions are not enabled on non-persistent topics: use a persistent topic")
    }
    switch producer.kind {
    case .client:
      return relayRefusal(of: send, in: run) ?? schemaRefusal(of: send, in: run, from: producer)
        ?? producer.refusal(ofChunk: send)
    case .stream(let key, _): return OriginAdmission(carrier: key).refusal(of: nil, run.metadata(of: send))
    case .pulsarReplicator(let cluster, _):
      return OriginAdmission(carrier: OriginKey(region: cluster, incarnation: 0))
        .refusal(of: nil, run.metadata(of: send))
    }
  }

  /// A producer that has reconnected may have got an ambiguous number from another region.
  private func schemaRefusal(of send: PublishRun.Send, in run: PublishRun, from producer: TopicProducer) -> BrokerError?
  {
    guard !send.isPlain, schemas.index.hasAliases, producer.spec.epoch > 0,
      let number = run.metadata(of: send).schemaVersion.flatMap({ SchemaRecord.version(of: $0.readableBytesView) }),
      number != producer.schemaVersion, case .ambiguous? = schemas.index.status(of: number, in: schemas.prefix(name))
    else { return nil }
    return .ambiguousSchema(number, of: name)
  }

  private func relayRefusal(of send: PublishRun.Send, in run: PublishRun) -> BrokerError? {
    guard !sharedPolicies.value.plan.indirectClusters.isEmpty,
      let region = run.metadata(of: send).replicateTo?.first(where: sharedPolicies.value.plan.indirectClusters.contains)
    else { return nil }
    return BrokerError(
      .notAllowed,
      "The message cannot reach \(region): there is no direct link, and non-persistent topics are not relayed")
  }

  package func publish(_ producer: TopicProducer, _ run: PublishRun, nowMs: Int64) {
    eventLoop.assertInEventLoop()
    if producer.needsRelabelling { return producer.relabel(run) { publish(producer, $0, nowMs: nowMs) } }
    for send in run.sends {
      if producer.isClosed || isClosed {
        producer.answer(.silent, bytes: send.body.count)
      } else if let error = refusal(of: send, in: run, from: producer) {
        // A stream goes on: non-persistent messages are never sent again, so stopping it would only lose more.
        if admission.reject(send, of: run, from: producer, error, stopsStream: false, logger: logger) {
          disconnect(producer)
        }
      } else {
        deliver(PublishRequest(send, of: run), from: producer, nowMs: nowMs)
      }
    }
  }

  private func deliver(_ request: PublishRequest, from producer: TopicProducer, nowMs: Int64) {
    let bytes = request.body.readableBytes
    counters.add(messages: request.messages, bytes: bytes, isChunk: request.command.isChunk)
    producer.counters.add(messages: request.messages, bytes: bytes, isChunk: request.command.isChunk)
    lastPublishMs = nowMs
    if let region = producer.spec.sendingRegion {
      replication.received(request, from: region)
    } else {
      replication.published(request)
    }
    let entry = LogEntry(
      position: Position(ledgerID: 0, entryID: nextEntryID), payload: request.body, cumulativeLength: 0)
    nextEntryID += 1
    let large: SharedEntry? =
      bytes >= SharedEntry.smallest && !subscriptions.isEmpty ? SharedEntry(entry, chargedTo: readMemory) : nil
    for subscription in subscriptions.values { subscription.publish([entry], sharing: large) }
    producer.answer(
      .receipt(
        sequenceID: request.command.sequenceID, highestSequenceID: request.command.highestSequenceID ?? 0,
        position: .earliest), bytes: bytes)
  }

  package func close(_ producer: TopicProducer, requestID: UInt64?) {
    eventLoop.assertInEventLoop()
    if let requestID { producer.answer(.closedByClient(requestID: requestID), bytes: 0, settled: 0) }
    producer.markClosed(mute: requestID == nil)
    forget(producer)
  }

  /// Removes a producer and tells its client, which connects again.
  func disconnect(_ producer: TopicProducer) {
    producer.closeByBroker()
    forget(producer)
  }

  private func forget(_ producer: TopicProducer) {
    publishThrottle.remove(producer)
    if let region = producer.spec.sendingRegion { replication.disconnected(producer, from: region) }
    guard producers.removeValue(forKey: producer.id) != nil, let next = admission.leave(producer.id),
      let promoted = producers[next.id]
    else { return }
    promoted.isWaiting = false
    promoted.announce(.ready(requestID: promoted.spec.requestID, topicEpoch: next.topicEpoch))
  }

  // MARK: Consumers

  package func subscribe(_ spec: SubscribeSpec, sink: any ConsumerSink & Sendable) async throws -> SubscriptionConsumer
  {
    let policies = try await eventLoop.submit {
      try self.requireOpen()
      let consumers = self.subscriptions.values.reduce(0) { $0 + $1.consumers.count }
      try self.admission.admit(spec, to: self.name, consumers: consumers, self.policies)
      return self.policies
    }.get()
    try await SchemaAdmission(topic: name, schemas: schemas, policies: policies).admit(spec) {
      try await eventLoop.submit {
        self.lastPublishMs > 0 || self.producers.values.contains { !$0.spec.isFromReplicator }
          || self.subscriptions.values.contains { $0.consumers.contains { !$0.options.acceptsAnySchema } }
      }.get()
    }
    do {
      return try await attach(spec, sink)
    } catch let error as BrokerError where error.kind == .consumerBusy {
      let holder = try await eventLoop.submit {
        self.subscriptions[spec.subscription].flatMap { RoleHolders.Consumer($0.type, $0.consumers, against: sink) }
      }.get()
      guard let holder, try await holder.removeIfDead() else { throw error }
      return try await attach(spec, sink)
    }
  }

  private func attach(_ spec: SubscribeSpec, _ sink: any ConsumerSink & Sendable) async throws -> SubscriptionConsumer {
    try await eventLoop.submit {
      try self.requireOpen()
      // Other consumers may have attached while the schema was checked.
      let consumers = self.subscriptions.values.reduce(0) { $0 + $1.consumers.count }
      try TopicAdmission.requireConsumerCapacity(of: self.name, count: consumers, self.policies)
      if self.subscriptions[spec.subscription] == nil {
        try TopicAdmission.requireSubscriptionCapacity(of: self.name, count: self.subscriptions.count, self.policies)
      }
      do {
        return try self.subscription(spec.subscription, spec.properties).addConsumer(
          spec.options, type: spec.type, sink: sink)
      } catch let error as SubscriptionError {
        throw BrokerError(error)
      }
    }.get()
  }

  private var subscriptionLimits: SubscriptionConfiguration {
    var limits = SubscriptionConfiguration()
    limits.maxConsumersPerSubscription = policies.applied.maxConsumersPerSubscription
    return limits
  }

  private func subscription(_ subscription: String, _ properties: NameMap<String>) -> NonPersistentSubscription {
    if let existing = subscriptions[subscription], !existing.isClosed { return existing }
    let new = NonPersistentSubscription(
      topic: name.description, name: subscription, eventLoop: eventLoop, partitionIndex: name.partition ?? -1,
      configuration: subscriptionLimits, properties: properties, wallClockMs: { WallClock.nowMs() })
    subscriptions[subscription] = new
    return new
  }

  package func deleteSubscription(_ subscription: String, force: Bool) async throws {
    try await eventLoop.submit {
      guard let existing = self.subscriptions[subscription] else {
        throw BrokerError.subscriptionNotFound(subscription, self.name)
      }
      guard force || existing.consumers.isEmpty else {
        throw BrokerError.inUse("Subscription has active connected consumers: \(subscription)")
      }
      self.subscriptions[subscription] = nil
      existing.close(.subscriptionDeleted)
    }.get()
  }

  /// Deletes a subscription at the request of a consumer. Throws ``BrokerError``.
  package func unsubscribe(_ consumer: SubscriptionConsumer, from subscription: String, force: Bool) async throws {
    try await eventLoop.submit {
      guard let existing = self.subscriptions[subscription] else {
        throw BrokerError.subscriptionNotFound(subscription, self.name)
      }
      do throws(SubscriptionError) { try existing.unsubscribe(consumer, force: force) } catch {
        throw BrokerError(error)
      }
      if existing.isClosed { self.subscriptions[subscription] = nil }
    }.get()
  }

  /// Makes a subscription without consumers, so that it is listed.
  package func createSubscription(_ subscription: String, properties: NameMap<String> = [:]) async throws {
    try await eventLoop.submit {
      guard self.subscriptions[subscription] == nil else {
        throw BrokerError.subscriptionExists(subscription, self.name)
      }
      _ = self.subscription(subscription, properties)
    }.get()
  }

  package func setProperties(_ properties: NameMap<String>, of subscription: String) async throws {
    try await eventLoop.submit {
      guard let existing = self.subscriptions[subscription] else {
        throw BrokerError.subscriptionNotFound(subscription, self.name)
      }
      existing.properties = properties
    }.get()
  }

  package func subscriptionNames() async throws -> [String] {
    try await eventLoop.submit { self.subscriptions.keys.sorted() }.get()
  }

  // MARK: Control

  package func apply(_ new: EffectivePolicies) async {
    await eventLoop.perform {
      self.sharedPolicies = Boxed(new)
      self.admission.apply(new)
      self.publishThrottle.apply(new.applied.publishRate)
      for subscription in self.subscriptions.values { subscription.configuration = self.subscriptionLimits }
      self.replication.apply(new)
      for producer in self.producers.values {
        guard let region = producer.spec.sendingRegion,
          (try? new.plan.requireAccepted(region, self.name)) == nil
        else { continue }
        self.disconnect(producer)
      }
    }
  }

  /// Throws if a client is connected.
  package func requireDeletable() async throws {
    let clients: Int = await eventLoop.perform {
      self.subscriptions.values.reduce(self.producers.values.count { !$0.kind.isReplicator }) {
        $0 + $1.consumers.count
      }
    }
    guard clients == 0 else { throw BrokerError.hasClients(clients) }
  }

  package func internalStats() async -> TopicInternalStats {
    await eventLoop.perform {
      var stats: TopicInternalStats = TopicInternalStats()
      stats.entriesAddedCounter = self.nextEntryID
      stats.cursors = self.subscriptions.mapValues { _ in CursorInternalStats() }
      return stats
    }
  }

  package func close() async {
    await eventLoop.perform {
      self.isClosed = true
      self.sampling?.cancel()
      self.publishThrottle.removeAll()
      self.replication.stop()
      for producer in self.producers.values {
        producer.markClosed(mute: false)
        let reason: String = "Topic \(self.name) is being unloaded: look it up again"
        producer.announce(
          producer.isWaiting
            ? .refused(requestID: producer.spec.requestID, .serviceNotReady, reason) : .closedByBroker)
      }
      self.producers = [:]
      for subscription in self.subscriptions.values { subscription.close(.topicClosed) }
      self.subscriptions = [:]
    }
  }

  package func stats(_ options: StatsOptions) async throws -> TopicStats {
    try await eventLoop.submit {
      var stats = TopicStats()
      stats.msgRateIn = self.rates.messagesPerSecond
      stats.msgThroughputIn = self.rates.bytesPerSecond
      stats.averageMsgSize = self.rates.averageMessageSize
      stats.msgInCounter = self.counters.messages
      stats.bytesInCounter = self.counters.bytes
      stats.topicCreationTimeStamp = self.createdAtMs
      stats.lastPublishTimeStamp = self.lastPublishMs
      stats.waitingPublishers = self.admission.waitingCount
      if !options.excludePublishers {
        stats.publishers = self.producers.values.filter { !$0.kind.isReplicator && !$0.isWaiting }
          .sorted { $0.id < $1.id }.map(\.publisherStats)
      }
      for (name, subscription) in self.subscriptions {
        let of = subscription.stats(excludeConsumers: options.excludeConsumers)
        stats.subscriptions[name] = of
        stats.msgRateOut += of.msgRateOut
        stats.msgThroughputOut += of.msgThroughputOut
        stats.msgOutCounter += of.msgOutCounter
        stats.bytesOutCounter += of.bytesOutCounter
      }
      stats.replication = self.replication.stats()
      return stats
    }.get()
  }
}
