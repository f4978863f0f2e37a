import Subscriptions
import Schemas
import Catalog
import Bytes
import Compaction
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

/// What a session asks for when a client subscribes.
package struct SubscribeSpec: Sendable {
  package var subscription: String
  package var type: SubscriptionType
  package var options: ConsumerOptions
  package var isDurable: Bool
  /// Where a reader begins; nil for `initial`.
  package var start: MessageIDData?
  var initial: InitialPosition
  /// A new subscription begins this many seconds ago; 0 for `initial`.
  var rollbackSeconds: UInt64
  package var schema: SchemaDefinition?
  var isReplicated: Bool
  package var properties: NameMap<String>

  package init(
    subscription: String, type: SubscriptionType, options: ConsumerOptions, isDurable: Bool,
    start: MessageIDData? = nil, initial: InitialPosition, rollbackSeconds: UInt64, schema: SchemaDefinition? = nil,
    isReplicated: Bool, properties: NameMap<String>
  ) {
    self.subscription = subscription
    self.type = type
    self.options = options
    self.isDurable = isDurable
    self.start = start
    self.initial = initial
    self.rollbackSeconds = rollbackSeconds
    self.schema = schema
    self.isReplicated = isReplicated
    self.properties = properties
  }
}

extension Topic {
  /// Attaches a consumer, and makes its subscription if there is none. Throws ``BrokerError``.
  package func subscribe(_ spec: SubscribeSpec, sink: any ConsumerSink & Sendable) async throws -> SubscriptionConsumer
  {
    let policies = try await onLoop { topic in
      topic.lastUseMs = WallClock.nowMs()
      try topic.requireOpen()
      try topic.requireNoRefillHoldOfConsumers()
      let consumers = topic.subscriptions.values.reduce(0) { $0 + $1.consumers.count }
      try topic.admission.admit(spec, to: topic.name, consumers: consumers, topic.policies)
      return topic.policies
    }
    try await SchemaAdmission(topic: name, schemas: schemas, policies: policies).admit(spec) {
      try await onLoop { topic in
        topic.log.totalEntries > 0 || topic.producers.values.contains { !$0.spec.isFromReplicator }
          || topic.subscriptions.values.contains { $0.consumers.contains { !$0.options.acceptsAnySchema } }
      }
    }
    do {
      return try await attach(spec, policies, sink)
    } catch let error as BrokerError where error.kind == .consumerBusy {
      let holder = try await onLoop { topic in
        topic.subscriptions[spec.subscription].flatMap { RoleHolders.Consumer($0.type, $0.consumers, against: sink) }
      }
      guard let holder, try await holder.removeIfDead() else { throw error }
      return try await attach(spec, policies, sink)
    }
  }

  private func attach(
    _ spec: SubscribeSpec, _ policies: EffectivePolicies, _ sink: any ConsumerSink & Sendable
  ) async throws -> SubscriptionConsumer {
    let subscription = try await subscription(for: spec, policies)
    return try await onLoop { topic in
      do {
        if spec.options.wantsCompacted { subscription.useCompaction(topic.useCompaction()) }
        let consumer = try subscription.addConsumer(spec.options, type: spec.type, sink: sink)
        subscription.noteUse()
        if spec.isReplicated, subscription.isDurable, !subscription.isFlaggedReplicated {
          subscription.setReplicationFlag(true)
          topic.applyReplication(to: subscription)
        }
        return consumer
      } catch let error as SubscriptionError {
        throw BrokerError(error)
      }
    }
  }

  private func subscription(for spec: SubscribeSpec, _ policies: EffectivePolicies) async throws -> Subscription {
    if spec.subscription == CompactionCursor.name { try requireSubscriptionName(spec.subscription) }
    if let existing = try await onLoop({ $0.subscriptions[spec.subscription] }), !existing.isClosed {
      guard existing.isDurable == spec.isDurable else {
        throw BrokerError(
          .notAllowed,
          "\(existing.isDurable ? "Durable" : "NonDurable") subscription with the same name already exists.")
      }
      return existing
    }
    var initial = spec.initial
    if spec.rollbackSeconds > 0 {
      // The number comes off the wire: whatever it is, it must not overflow.
      let since = WallClock.nowMs() - Int64(min(spec.rollbackSeconds, UInt64(Int32.max))) * 1000
      let inView: Position? = spec.options.wantsCompacted ? try await compactedPosition(storedSinceMs: since) : nil
      initial = try await [position(storedSinceMs: since), inView].compactMap { $0 }.min().map { .at($0) } ?? .latest
    }
    guard spec.isDurable else { return try await openReader(spec, initial: initial) }
    guard policies.allowsAutoSubscriptionCreation else {
      throw BrokerError(
        .subscriptionNotFound, "Subscription \(spec.subscription) does not exist and automatic creation is disabled")
    }
    return try await openSubscription(
      spec.subscription, initial: initial, properties: spec.properties, isReplicated: spec.isReplicated)
  }

  /// A reader's subscription lives in memory only, and ends when its consumer goes for good.
  private func openReader(_ spec: SubscribeSpec, initial: InitialPosition) async throws -> Subscription {
    try await onLoop { topic in
      if let existing = topic.subscriptions[spec.subscription], !existing.isClosed { return existing }
      var start = initial
      // A client that begins at a time names the first message as well.
      if spec.rollbackSeconds == 0, let id = spec.start {
        switch (id.ledgerID, id.entryID) {
        case (..<0, _): start = .earliest
        case (.max, _): start = .latest
        case (let ledger, let entry): start = .at(Position(ledgerID: ledger, entryID: max(0, entry)))
        }
      }
      let subscription = Subscription.makeNonDurable(
        topic: topic.name, name: spec.subscription, log: topic.log, start: start,
        configuration: topic.subscriptionLimits(),
        properties: spec.properties, wallClockMs: { WallClock.nowMs() })
      // The log may be trimmed before the consumer is added.
      if spec.options.wantsCompacted { subscription.useCompaction(topic.useCompaction()) }
      topic.subscriptions[spec.subscription] = subscription
      topic.limitDispatch(of: subscription)
      if topic.lifecycle.isTerminated { subscription.topicTerminated() }
      subscription.onLastConsumerLeft = { [weak topic] subscription in topic?.removeReader(subscription) }
      return subscription
    }
  }

  private func removeReader(_ subscription: Subscription) {
    guard subscriptions[subscription.name] === subscription else { return }
    subscriptions[subscription.name] = nil
    lastUseMs = WallClock.nowMs()
    subscription.close(.subscriptionDeleted)
    // At once, and this one only: a reader of the same name may come next.
    log.dropCursor(subscription.cursor)
  }

  /// The durable subscription `name`, which is made if there is none. Throws ``BrokerError``.
  package func openSubscription(
    _ name: String, initial: InitialPosition, properties: NameMap<String>, isReplicated: Bool = false,
    replication: CursorReplication? = nil
  ) async throws -> Subscription {
    try requireSubscriptionName(name)
    let future = try await onLoop { topic -> EventLoopFuture<Subscription> in
      try topic.requireOpen()
      if let existing = topic.subscriptions[name], !existing.isClosed {
        return topic.eventLoop.makeSucceededFuture(existing)
      }
      if let opening = topic.openingSubscriptions[name] { return opening }
      try TopicAdmission.requireSubscriptionCapacity(
        of: topic.name, count: topic.subscriptions.values.count(where: \.isDurable), topic.policies)
      let promise = topic.eventLoop.makePromise(of: Subscription.self)
      topic.openingSubscriptions[name] = promise.futureResult
      let replication = replication ?? topic.initialReplication(of: name, isFlagged: isReplicated)
      promise.completeWithTask {
        try await topic.open(
          name, initial: initial, properties: properties, isReplicated: isReplicated, replication: replication)
      }
      return promise.futureResult
    }
    return try await future.get()
  }

  private func open(
    _ name: String, initial: InitialPosition, properties: NameMap<String>, isReplicated: Bool,
    replication: CursorReplication?
  ) async throws -> Subscription {
    let limits = try await onLoop { $0.subscriptionLimits() }
    let result: Result<Subscription, any Error>
    do {
      let subscription = try await Subscription.open(
        topic: self.name, name: name, log: log, initial: initial, configuration: limits, properties: properties,
        isReplicated: isReplicated ? true : nil, replication: replication, wallClockMs: { WallClock.nowMs() })
      result = .success(subscription)
    } catch {
      result = .failure(BrokerError(.persistence, "Subscription \(name) could not be opened: \(error)"))
    }
    return try await onLoop { topic in
      topic.openingSubscriptions.removeValue(forKey: name)
      let subscription = try result.get()
      guard topic.state != .closed else {
        subscription.close(.topicClosed)
        throw BrokerError.notReady("Topic \(topic.name) is being unloaded: look it up again")
      }
      topic.subscriptions[name] = subscription
      topic.applyReplication(to: subscription)
      topic.limitDispatch(of: subscription)
      if topic.lifecycle.isTerminated { subscription.topicTerminated() }
      return subscription
    }
  }

  /// Makes the subscription of a cursor that was found in the log. On the loop.
  func restoreSubscription(_ name: String, _ cursor: TopicCursor) {
    eventLoop.assertInEventLoop()
    let subscription = Subscription(
      topic: self.name, name: name, log: log, cursor: cursor,
      configuration: subscriptionLimits(), properties: SubscriptionProperties.decode(cursor.attachment ?? []),
      isReplicated: cursor.properties[.replicated] == 1, wallClockMs: { WallClock.nowMs() })
    subscriptions[name] = subscription
    if lifecycle.isTerminated { subscription.topicTerminated() }
  }

  private func requireSubscriptionName(_ name: String) throws(BrokerError) {
    guard !name.isEmpty, name.utf8.count <= 1024 else {
      throw .badRequest("A subscription name must be 1 to 1024 bytes long")
    }
    guard name != Self.progressCursorName, name != CompactionCursor.name, !name.hasPrefix(Self.replicatorPrefix) else {
      throw BrokerError(.notAllowed, "The subscription name \(name) is reserved for the broker")
    }
  }

  func subscriptionLimits() -> SubscriptionConfiguration {
    var limits = configuration.subscriptions
    limits.maxUnackedMessagesPerConsumer = policies.applied.maxUnackedMessagesPerConsumer
    limits.maxUnackedMessagesPerSubscription = policies.applied.maxUnackedMessagesPerSubscription
    limits.maxConsumersPerSubscription = policies.applied.maxConsumersPerSubscription
    limits.delayedDeliveryEnabled = limits.delayedDeliveryEnabled && policies.isDeliveryDelayed
    return limits
  }

  /// Puts changed limits into force.
  func applyLimits() {
    if publishThrottle == nil, policies.applied.publishRate.isLimit {
      publishThrottle = PublishThrottle(eventLoop: eventLoop)
    }
    publishThrottle?.apply(policies.applied.publishRate)
    let isNewRate = DispatchLimiter.apply(policies.applied.dispatchRate, to: &dispatchLimiter)
    for subscription in subscriptions.values {
      subscription.apply(subscriptionLimits())
      applyReplication(to: subscription)
      limitDispatch(of: subscription)
      if isNewRate { subscription.limitsChanged() }
    }
  }

  /// Puts the dispatch rates into force that hold for a subscription.
  func limitDispatch(of subscription: Subscription) {
    subscription.limits.topic = dispatchLimiter
    let rate =
      policies.applied.dispatchRateBySubscription[subscription.name] ?? policies.applied.subscriptionDispatchRate
    if subscription.limits.apply(own: rate) { subscription.limitsChanged() }
  }

  /// The subscription `name`; throws ``BrokerError`` (`subscriptionNotFound`).
  package func existingSubscription(_ name: String) async throws -> Subscription {
    try await onLoop { topic in
      guard let subscription = topic.subscriptions[name], !subscription.isClosed else {
        throw BrokerError.subscriptionNotFound(name, topic.name)
      }
      // A reset must reach the view even if no `readCompacted` consumer has connected since the topic was loaded.
      if subscription.isDurable, let compaction = topic.compaction { subscription.useCompaction(compaction) }
      return subscription
    }
  }

  /// Deletes a subscription at the request of an operator. Throws ``BrokerError``.
  package func deleteSubscription(_ name: String, force: Bool) async throws {
    if name == CompactionCursor.name { return try await discardCompaction() }
    if let cluster = Self.cluster(ofCursor: name) {
      let isUsed = try await onLoop {
        $0.policies.plan.remoteClusters.contains(cluster) || $0.replicators.clusters.contains(cluster)
      }
      if isUsed {
        throw BrokerError(
          .preconditionFailed,
          "\(name) is the replication cursor for \(cluster): remove that cluster from the replication clusters first")
      }
      try await log.deleteCursor(name)
      return
    }
    let subscription = try await existingSubscription(name)
    do {
      try await recordingDeletion(of: subscription) { try await subscription.delete(force: force, record: $0) }
    } catch let error as SubscriptionError {
      if case .consumerBusy(let reason) = error { throw BrokerError.inUse(reason) }
      throw BrokerError(error)
    }
    try await forgetSubscription(subscription)
  }

  /// Deletes a subscription at the request of its consumer. Throws ``BrokerError``.
  package func unsubscribe(_ consumer: SubscriptionConsumer, from name: String, force: Bool = false) async throws {
    let subscription = try await existingSubscription(name)
    do {
      try await recordingDeletion(of: subscription) {
        try await subscription.unsubscribe(consumer, force: force, record: $0)
      }
    } catch let error as SubscriptionError {
      throw BrokerError(error)
    }
    try await forgetSubscription(subscription)
  }

  func forgetSubscription(_ subscription: Subscription) async throws {
    try await onLoop { topic in
      guard topic.subscriptions[subscription.name] === subscription else { return }
      topic.subscriptions[subscription.name] = nil
      topic.lastUseMs = WallClock.nowMs()
    }
  }

  // MARK: Positions

  /// The first entry stored at or after a time; nil if there is none.
  package func position(storedSinceMs ms: Int64) async throws -> Position? {
    try await log.findPosition { EntryTime.storedMs($0.payload) < ms }
  }

  /// The id of the last message that there is to read: with the place in its batch if it is one, entry -1 if there is
  /// none, also when there was one and it is trimmed: a reader would wait for it.
  package func lastMessageID() async throws -> MessageIDData {
    let partition = Int32(name.partition ?? -1)
    let none = MessageIDData(ledgerID: -1, entryID: -1, partition: partition)
    let last = try await onLoop { topic -> Position? in
      let last = topic.log.lastConfirmed
      return topic.log.contains(last) ? last : nil
    }
    // Trimmed meanwhile, the answer is empty or begins with a later one.
    guard let last, let entry = try await read(from: last, maxEntries: 1).first else { return none }
    var id = MessageIDData(
      ledgerID: entry.position.ledgerID, entryID: entry.position.entryID, partition: partition)
    guard let header = try? EntryHeader.parse(entry.payload),
      let metadata = try? MessageMetadataView(header.metadata), let count = metadata.numMessagesInBatch, count > 0
    else { return id }
    id.batchIndex = count - 1
    id.batchSize = count
    return id
  }

  /// Reads entries from anywhere.
  package func read(from: Position, maxEntries: Int, maxBytes: Int = 5 * 1024 * 1024) async throws -> LogEntries {
    let promise = eventLoop.makePromise(of: LogEntries.self)
    eventLoop.execute {
      self.log.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes) { result in
        promise.completeWith(result.mapError { $0 })
      }
    }
    return try await promise.futureResult.get()
  }
}

extension BrokerError {
  /// What a subscription refuses, as the broker says it.
  package init(_ error: SubscriptionError) {
    switch error {
    case .consumerBusy(let reason): self.init(.consumerBusy, reason)
    case .consumerAssign(let reason): self.init(.consumerAssign, reason)
    case .typeMismatch: self.init(.consumerBusy, error.description)
    case .notAllowed(let reason): self.init(.notAllowed, reason)
    case .fenced, .closed: self.init(.notReady, error.description)
    case .storage: self.init(.persistence, error.description)
    }
  }
}
