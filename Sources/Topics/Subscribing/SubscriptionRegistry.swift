import Bytes
import Catalog
import Compaction
import EventLoops
import PulsarWire
import Schemas
import Subscriptions
import Telemetry
import TopicLog

/// The part of a topic that opens, limits and deletes its subscriptions. Synchronous members are used on the topic's loop.
package struct SubscriptionRegistry: Sendable {
  struct State {
    fileprivate var byName: NameMap<Subscription> = [:]
    fileprivate var opening: NameMap<EventLoopFuture<Subscription>> = [:]
    /// Created when the topic gets a dispatch rate.
    fileprivate var dispatchLimiter: DispatchLimiter?
  }

  private let topic: Topic
  private var state: State {
    get { topic.subscriptionState }
    @inline(__always) nonmutating _modify { yield &topic.subscriptionState }
  }

  init(_ topic: Topic) { self.topic = topic }

  package private(set) subscript(name: String) -> Subscription? {
    get { state.byName[name] }
    nonmutating set {
      state.byName[name] = newValue
      topic.maintenance.wake()
    }
  }

  var byName: NameMap<Subscription> { state.byName }
  package var values: Dictionary<Name, Subscription>.Values { state.byName.values }
  var isEmpty: Bool { state.byName.isEmpty }
  var count: Int { state.byName.count }
  /// How many more are waiting for their cursors.
  var openingCount: Int { state.opening.count }

  /// Those that promise to keep their place. A reader's is its own business: whatever acts on subscriptions by itself, or
  /// counts what they hold back, looks at these.
  package var durable: [Subscription] { values.filter(\.isDurable) }

  // MARK: Opening

  /// Attaches a consumer, and makes its subscription if there is none. Throws ``BrokerError``.
  func subscribe(_ spec: SubscribeSpec, sink: any ConsumerSink & Sendable) async throws -> SubscriptionConsumer {
    let policies: EffectivePolicies = try await topic.onLoop { topic in
      topic.usage.noteUse()
      try topic.requireOpen()
      try topic.requireNoRefillHoldOfConsumers()
      try TopicRestore(topic).requireFinished()
      let consumers = values.reduce(0) { $0 + $1.consumers.count }
      try topic.admission.admit(spec, to: topic.name, consumers: consumers, topic.policies)
      return topic.policies
    }
    try await SchemaAdmission(topic: topic.name, schemas: topic.services.schemas, policies: policies).admit(spec) {
      try await topic.onLoop { topic in
        topic.log.totalEntries > 0 || topic.producers.values.contains { !$0.spec.isFromReplicator }
          || values.contains { $0.consumers.contains { !$0.options.acceptsAnySchema } }
      }
    }
    do {
      return try await attach(spec, policies, sink)
    } catch let error as BrokerError where error.kind == .consumerBusy {
      let holder = try await topic.onLoop { _ in
        self[spec.subscription].flatMap { RoleHolders.Consumer($0.type, $0.consumers, against: sink) }
      }
      guard let holder, try await holder.removeIfDead() else { throw error }
      return try await attach(spec, policies, sink)
    }
  }

  private func attach(
    _ spec: SubscribeSpec, _ policies: EffectivePolicies, _ sink: any ConsumerSink & Sendable
  ) async throws -> SubscriptionConsumer {
    let subscription = try await subscription(for: spec, policies)
    let hasWaited: Bool = spec.isDurable ? try await confirm(subscription) : false
    if spec.isDurable, spec.options.wantsCompacted {
      try await topic.inTask { _ in await subscription.replica?.endTableRun() }
    }
    return try await topic.onLoop { topic in
      // A failover may have sent the durable consumers away since this one was admitted, to flush their acknowledgements.
      if let home = topic.fence?.home, hasWaited || spec.isDurable && home.isActive(topic.localCluster),
        home.access(for: .consumer, in: topic.localCluster) != .serve
      {
        throw BrokerError.notReady("Namespace \(topic.name.namespace) is failing over: look the topic up again")
      }
      do {
        let home: NamespaceHome? = topic.fence?.home
        let takeover: Int? = home?.takeover != nil && spec.options.idEpoch != nil ? home?.epoch : nil
        if let takeover, !spec.options.isInSeries { subscription.replica?.idFloor.allowForTakeover(in: takeover) }
        if spec.options.wantsCompacted {
          subscription.useCompaction(topic.compactor.use())
          subscription.replica?.tableAttaches(
            afterTakeover: takeover, isHandedOver: home?.region != nil && home?.takeover == nil)
        }
        var options: ConsumerOptions = spec.options
        options.idEpoch = spec.options.idEpoch.map {
          subscription.replica?.idFloor.epoch(atLeast: $0, isInSeries: spec.options.isInSeries) ?? $0
        }
        let consumer = try subscription.addConsumer(options, type: spec.type, sink: sink)
        // Its client would discard the shared IDs once the namespace has caught up with its epoch.
        if options.isInSeries, options.idEpoch != spec.options.idEpoch { topic.marks.note(.rivalActivation) }
        subscription.noteUse()
        subscription.replica?.consumerAttached()
        topic.subscriptionSync.noteConsumers(of: subscription)
        if spec.type == .shared || spec.type == .keyShared {
          RoleHolders.probePredecessor(of: consumer, among: subscription.consumers)
        }
        if spec.isReplicated, subscription.isDurable, !subscription.isFlaggedReplicated {
          subscription.setReplicationFlag(true)
          topic.subscriptionSync.apply(to: subscription)
        }
        return consumer
      } catch let error as SubscriptionError {
        throw BrokerError(error)
      }
    }
  }

  private func subscription(for spec: SubscribeSpec, _ policies: EffectivePolicies) async throws -> Subscription {
    if spec.subscription == CompactionCursor.name { try requireSubscriptionName(spec.subscription) }
    if let existing = try await topic.onLoop({ _ in self[spec.subscription] }), !existing.isClosed {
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
      let inView: Position? =
        spec.options.wantsCompacted ? try await topic.compactor.position(storedSinceMs: since) : nil
      initial =
        try await [topic.position(storedSinceMs: since), inView].compactMap { $0 }.min().map { .at($0) } ?? .latest
    }
    guard spec.isDurable else { return try await openReader(spec, initial: initial) }
    guard policies.allowsAutoSubscriptionCreation else {
      throw BrokerError(
        .subscriptionNotFound, "Subscription \(spec.subscription) does not exist and automatic creation is disabled")
    }
    return try await open(
      spec.subscription, initial: initial, properties: spec.properties, isReplicated: spec.isReplicated,
      needsQuorum: true)
  }

  /// A reader's subscription lives in memory only, and ends when its consumer goes for good.
  private func openReader(_ spec: SubscribeSpec, initial: InitialPosition) async throws -> Subscription {
    try await topic.onLoop { topic in
      // The topic may have closed since the reader was admitted, and would never dismiss it.
      try topic.requireOpen()
      if let existing = self[spec.subscription], !existing.isClosed { return existing }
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
        topic: topic.name, name: spec.subscription, log: topic.log, start: start, configuration: limits(),
        properties: spec.properties, wallClockMs: { WallClock.nowMs() })
      // The log may be trimmed before the consumer is added.
      if spec.options.wantsCompacted { subscription.useCompaction(topic.compactor.use()) }
      self[spec.subscription] = subscription
      limitDispatch(of: subscription)
      if topic.lifecycle.isTerminated { subscription.topicTerminated() }
      subscription.onLastConsumerLeft = { [weak topic] subscription in topic?.subscriptions.removeReader(subscription) }
      return subscription
    }
  }

  private func removeReader(_ subscription: Subscription) {
    guard self[subscription.name] === subscription else { return }
    self[subscription.name] = nil
    topic.usage.noteUse()
    subscription.close(.subscriptionDeleted)
    // At once, and this one only: a reader of the same name may come next.
    topic.log.dropCursor(subscription.cursor)
  }

  /// The durable subscription `name`, which is made if there is none. Throws ``BrokerError``.
  /// - Parameter needsQuorum: whether ``confirm(_:failingAs:)`` is to wait for the copies of a new one.
  package func open(
    _ name: String, initial: InitialPosition, properties: NameMap<String>, isReplicated: Bool = false,
    isExempt: Bool = false, replication: CursorReplication? = nil, needsQuorum: Bool = false
  ) async throws -> Subscription {
    try requireSubscriptionName(name)
    let future = try await topic.onLoop { topic -> EventLoopFuture<Subscription> in
      try topic.requireOpen()
      try TopicRestore(topic).requireFinished(forReplication: replication != nil)
      if let existing = self[name], !existing.isClosed {
        return topic.eventLoop.makeSucceededFuture(existing)
      }
      if let opening = state.opening[name] { return opening }
      try TopicAdmission.requireSubscriptionCapacity(
        of: topic.name, count: values.count(where: \.isDurable), topic.policies)
      let promise = topic.eventLoop.makePromise(of: Subscription.self)
      state.opening[name] = promise.futureResult
      let replication =
        isExempt
        ? nil
        : replication
          ?? topic.subscriptionSync.initialReplication(of: name, isFlagged: isReplicated, isAtEnd: initial == .latest)
      let flag: Bool? = isExempt ? false : isReplicated ? true : nil
      let unconfirmedEpoch: Int? =
        needsQuorum && replication != nil && SubscriptionQuorum(of: topic) != nil
        ? topic.subscriptionSync.failoverEpoch : nil
      promise.completeWithTask {
        try await openCursor(
          name, initial: initial, properties: properties, isReplicated: flag, replication: replication,
          unconfirmedEpoch: unconfirmedEpoch)
      }
      return promise.futureResult
    }
    let subscription: Subscription = try await future.get()
    if isExempt { try await subscription.cursor.flush() }
    return subscription
  }

  /// Waits until a synchronous quorum has a new subscription, and returns whether it was new. Throws ``BrokerError``.
  /// - Parameter kind: of the error after the timeout. Clients retry the default without closing their connection.
  @discardableResult
  package func confirm(_ subscription: Subscription, failingAs kind: BrokerError.Kind = .persistence) async throws
    -> Bool
  {
    try await topic.inTask { try await $0.awaitQuorum(for: subscription, failingAs: kind) }
  }

  private func openCursor(
    _ name: String, initial: InitialPosition, properties: NameMap<String>, isReplicated: Bool?,
    replication: CursorReplication?, unconfirmedEpoch: Int?
  ) async throws -> Subscription {
    let limits = try await topic.onLoop { $0.subscriptions.limits() }
    let result: Result<Subscription, any Error>
    do {
      if replication == nil { try await topic.marks.save(.unreplicatedSubscription) }
      let subscription = try await Subscription.open(
        topic: topic.name, name: name, log: topic.log, initial: initial, configuration: limits, properties: properties,
        isReplicated: isReplicated, replication: replication, unconfirmedEpoch: unconfirmedEpoch,
        wallClockMs: { WallClock.nowMs() })
      result = .success(subscription)
    } catch  where !topic.log.canStoreCursor(named: name) {
      result = .failure(BrokerError.badRequest("The names of the subscription and its topic are too long together"))
    } catch {
      result = .failure(BrokerError(.persistence, "Subscription \(name) could not be opened: \(error)"))
    }
    return try await topic.onLoop { topic in
      state.opening.removeValue(forKey: name)
      let subscription = try result.get()
      guard topic.state != .closed else {
        subscription.close(.topicClosed)
        throw BrokerError.notReady("Topic \(topic.name) is being unloaded: look it up again")
      }
      self[name] = subscription
      topic.backup.subscribed(subscription.cursor)
      if isReplicated == false { subscription.setReplicationFlag(false) }
      topic.subscriptionSync.apply(to: subscription)
      topic.transactionAcknowledgements.opened(subscription)
      limitDispatch(of: subscription)
      if topic.lifecycle.isTerminated { subscription.topicTerminated() }
      return subscription
    }
  }

  /// Makes the subscription of a cursor that was found in the log. On the loop.
  func restore(_ name: String, _ cursor: TopicCursor) {
    topic.eventLoop.assertInEventLoop()
    let subscription = Subscription(
      topic: topic.name, name: name, log: topic.log, cursor: cursor,
      configuration: limits(), properties: SubscriptionProperties.decode(cursor.attachment ?? []),
      isReplicated: cursor.properties[.replicated] == 1 && topic.policies.allowsReplicatedSubscriptions,
      wallClockMs: { WallClock.nowMs() })
    self[name] = subscription
    topic.transactionAcknowledgements.opened(subscription)
    if topic.lifecycle.isTerminated { subscription.topicTerminated() }
  }

  func requireSubscriptionName(_ name: String) throws(BrokerError) {
    guard !name.isEmpty, name.utf8.count <= 1024 else {
      throw .badRequest("A subscription name must be 1 to 1024 bytes long")
    }
    guard name != Topic.progressCursorName, name != CompactionCursor.name, !name.hasPrefix(Topic.replicatorPrefix)
    else {
      throw BrokerError(.notAllowed, "The subscription name \(name) is reserved for the broker")
    }
  }

  // MARK: Limits

  /// Some dispatch rates are relative to the publish rate.
  func follow(_ rates: SampledRates) {
    state.dispatchLimiter?.published(messages: rates.messagesPerSecond, bytes: rates.bytesPerSecond)
    for subscription in values {
      subscription.limits.own?.published(messages: rates.messagesPerSecond, bytes: rates.bytesPerSecond)
    }
  }

  private func limits() -> SubscriptionConfiguration {
    var limits = topic.configuration.subscriptions
    limits.maxUnackedMessagesPerConsumer = topic.policies.common.maxUnackedMessagesPerConsumer
    limits.maxUnackedMessagesPerSubscription = topic.policies.common.maxUnackedMessagesPerSubscription
    limits.maxConsumersPerSubscription = topic.policies.common.maxConsumersPerSubscription
    limits.delayedDeliveryEnabled = limits.delayedDeliveryEnabled && topic.policies.isDeliveryDelayed
    return limits
  }

  /// Puts changed limits into force.
  func applyLimits() {
    let isNewRate = DispatchLimiter.apply(topic.policies.common.dispatchRate, to: &state.dispatchLimiter)
    for subscription in values {
      subscription.apply(limits())
      topic.subscriptionSync.apply(to: subscription)
      limitDispatch(of: subscription)
      if isNewRate { subscription.limitsChanged() }
    }
  }

  /// Puts the dispatch rates into force that hold for a subscription.
  private func limitDispatch(of subscription: Subscription) {
    subscription.limits.topic = state.dispatchLimiter
    let rate =
      topic.policies.common.dispatchRateBySubscription[subscription.name]
      ?? topic.policies.common.subscriptionDispatchRate
    if subscription.limits.apply(own: rate) { subscription.limitsChanged() }
  }

  // MARK: Finding and removing

  /// The subscription `name`; throws ``BrokerError`` (`subscriptionNotFound`).
  package func existing(_ name: String) async throws -> Subscription {
    try await topic.onLoop { topic in
      try TopicRestore(topic).requireFinished()
      guard let subscription = self[name], !subscription.isClosed else {
        throw BrokerError.subscriptionNotFound(name, topic.name)
      }
      // A reset must reach the view even if no `readCompacted` consumer has connected since the topic was loaded.
      if subscription.isDurable, let compaction = topic.compactor.current { subscription.useCompaction(compaction) }
      return subscription
    }
  }

  /// Deletes a subscription at the request of an operator. Throws ``BrokerError``.
  package func delete(_ name: String, force: Bool) async throws {
    try await topic.onLoop { try TopicRestore($0).requireFinished() }
    if name == CompactionCursor.name { return try await topic.compactor.discard() }
    if let cluster = Topic.cluster(ofCursor: name) {
      let isUsed = try await topic.onLoop {
        $0.policies.plan.remoteClusters.contains(cluster) || $0.replicators.clusters.contains(cluster)
      }
      if isUsed {
        throw BrokerError(
          .preconditionFailed,
          "\(name) is the replication cursor for \(cluster): remove that cluster from the replication clusters first")
      }
      try await topic.log.deleteCursor(name)
      return
    }
    let subscription = try await existing(name)
    do {
      try await topic.subscriptionSync.recordingDeletion(of: subscription) {
        try await subscription.delete(force: force, record: $0)
      }
    } catch let error as SubscriptionError {
      if case .consumerBusy(let reason) = error { throw BrokerError.inUse(reason) }
      throw BrokerError(error)
    }
    try await forget(subscription)
  }

  /// Deletes a subscription at the request of its consumer. Throws ``BrokerError``.
  func unsubscribe(_ consumer: SubscriptionConsumer, from name: String, force: Bool = false) async throws {
    let subscription = try await existing(name)
    do {
      try await topic.subscriptionSync.recordingDeletion(of: subscription) {
        try await subscription.unsubscribe(consumer, force: force, record: $0)
      }
    } catch let error as SubscriptionError {
      throw BrokerError(error)
    }
    try await forget(subscription)
  }

  func forget(_ subscription: Subscription) async throws {
    try await topic.onLoop { topic in
      guard self[subscription.name] === subscription else { return }
      self[subscription.name] = nil
      topic.usage.noteUse()
    }
  }

  func closeAll(_ reason: ConsumerCloseReason) {
    for subscription in values { subscription.close(reason) }
    state.byName = [:]
    topic.maintenance.wake()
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
