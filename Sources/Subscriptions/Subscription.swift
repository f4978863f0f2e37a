import Bytes
import Catalog
import EventLoops
import Telemetry
import TopicLog

/// A subscription of a persistent topic: its cursor, its consumers, and the entries on their way to them.
///
/// Confined to the topic's `eventLoop`: call synchronous members there only; `async` members can be called from
/// anywhere. What is delivered to whom is decided by `SingleActiveDispatcher` and `SharedDispatcher`; this class reads
/// entries from the log, carries the decisions out, and keeps the cursor. It never touches a payload.
package final class Subscription: SubscriptionHost, @unchecked Sendable {
  package enum State: Equatable {
    case open
    /// A seek or another reset is under way: consumers are gone, new ones must try again.
    case resetting
    case closed
  }

  /// How long a non-durable subscription waits for its reader to come back after a seek.
  static let reconnectGrace = TimeAmount.seconds(60)

  package let topic: TopicName
  package let name: String
  package let log: TopicLog
  package let cursor: TopicCursor
  package var eventLoop: any EventLoop { log.eventLoop }
  let wallClockMs: @Sendable () -> Int64
  package var logger: Logger { log.logger }

  @Boxed package private(set) var configuration: SubscriptionConfiguration
  package var properties: NameMap<String>
  /// By its own flag, or by the namespace policy.
  package var isReplicated: Bool
  /// Set once the subscription has been replicated to or from another region.
  package var replica: SubscriptionReplica?
  /// Set once a transaction has acknowledged one of its messages.
  package var transactions: SubscriptionTransactions?
  /// Called when the last consumer of the subscription left by its own will, not by a seek: a topic deletes a
  /// non-durable subscription then.
  package var onLastConsumerLeft: ((Subscription) -> Void)?

  package var state = State.open
  /// The kind of the consumers that are there or were there last; nil before the first.
  package var type: SubscriptionType?
  package var consumers: [SubscriptionConsumer] { roster.all }
  private(set) var roster = ConsumerRoster()

  @Boxed var single: SingleActiveDispatcher
  @Boxed package var shared: SharedDispatcher
  var readAhead: ReadAhead
  /// Nil if the log is not a topic's.
  private(set) lazy var memory: ReadAccount? = log.storage.map { ReadAccount(of: $0.readMemory) }
  var isReadAheadWatched: Bool = false
  /// Nil until a consumer asks for `readCompacted`.
  var compacted: CompactedDelivery?
  /// Nil unless the subscription is durable and the log has had transactions.
  private var sweep: HiddenEntrySweep?
  var replays = ReplayReads()
  var chunkWatch: ChunkWatch = ChunkWatch()
  /// Consumers may have received the entries before this one more than once.
  var repeatedBefore: Position
  var isDispatching = false
  var isRoundScheduled = false
  var needsAnotherRound = false
  var retryDelay = TimeAmount.milliseconds(100)
  var isRetryScheduled = false
  /// The reads that have failed since the last one that returned entries.
  package internal(set) var readFailure: (firstMs: Int64, lastMs: Int64, reason: String)?
  /// Whether a read for the index of delayed entries is in flight or waits for its retry.
  var isRefillingDelayed: Bool = false
  @Rare var delayTimer: (dueMs: Int64, task: Scheduled<Void>)?
  /// Dispatch rates; while they are used up, nothing is handed out.
  package var limits = DispatchLimits()
  /// Set while it waits for its own rate.
  @Rare var limitTimer: Scheduled<Void>?
  /// Whether it waits for the topic's rate.
  var awaitsTurn: Bool = false
  package var isTerminated = false
  /// Consumers that the current round has something for.
  var touched: [SubscriptionConsumer] = []
  @Boxed package var counters: SubscriptionCounters
  private var listener: TopicLog.ListenerID?

  // These are large: subscriptions that have not changed them have the same.
  private static let configurations = LastBox<SubscriptionConfiguration>()
  private static let unused = (
    single: Boxed(SingleActiveDispatcher(kind: .exclusive)),
    shared: Boxed(SharedDispatcher(kind: .shared, limits: SharedDispatcher.Limits())),
    counters: Boxed(SubscriptionCounters())
  )

  /// Makes the subscription over a cursor that is open. On the loop.
  /// - Parameter properties: if empty, those that are stored with the cursor.
  package init(
    topic: TopicName, name: String, log: TopicLog, cursor: TopicCursor,
    configuration: SubscriptionConfiguration = SubscriptionConfiguration(), properties: NameMap<String> = [:],
    isReplicated: Bool = false, wallClockMs: @escaping @Sendable () -> Int64
  ) {
    self.topic = topic
    self.name = name
    self.log = log
    self.cursor = cursor
    _configuration = Self.configurations.box(configuration)
    (_single, _shared, _counters) = Self.unused
    self.properties = properties.isEmpty ? SubscriptionProperties.decode(cursor.attachment ?? []) : properties
    self.isReplicated = isReplicated
    self.wallClockMs = wallClockMs
    repeatedBefore = log.position(after: log.lastConfirmed)
    self.readAhead = ReadAhead(
      next: log.position(after: cursor.markDelete), minBatch: configuration.dispatcherMaxReadBatchSize,
      maxBatch: configuration.maxCatchUpReadBatchSize, maxBytes: configuration.dispatcherMaxReadSizeBytes)
    eventLoop.assertInEventLoop()
    cursor.isActive = false
    if !cursor.isDurable { cursor.onOvertaken = { [weak self] in self?.overtaken(through: $0) } }
    listener = log.addAppendListener {
      self.dispatch()
      self.sweepSoon()
    }
    sweepSoon()
  }

  /// Whether the position survives a restart.
  package var isDurable: Bool { cursor.isDurable }
  /// Everything up to here is acknowledged.
  package var markDelete: Position { cursor.markDelete }
  /// Entries that are not acknowledged.
  package var backlogEntries: Int64 { cursor.backlogEntries }
  package var isClosed: Bool { state == .closed }
  /// The one that gets everything, if the type knows such a one.
  package var activeConsumer: SubscriptionConsumer? { usesShared ? nil : single.activeConsumer.flatMap { roster[$0] } }
  /// Whether messages are remembered one by one.
  var usesShared: Bool { type == .shared || type == .keyShared }

  /// Puts other limits into force, also for the consumers that are there.
  package func apply(_ configuration: SubscriptionConfiguration) {
    eventLoop.assertInEventLoop()
    _configuration = Self.configurations.box(configuration)
    guard usesShared else { return }
    shared.apply(SharedDispatcher.Limits(configuration))
    scheduleRound()
  }

  // MARK: Consumers

  /// Attaches a consumer. It gets messages once it gives permits; a Failover consumer is told whether it is active, in
  /// a later turn of the loop.
  /// - Throws: `consumerBusy`, `typeMismatch`, `consumerAssign`, or `fenced`/`closed` while the subscription is reset
  ///   or after its end.
  package func addConsumer(
    _ options: ConsumerOptions, type: SubscriptionType, sink: any ConsumerSink
  ) throws(SubscriptionError) -> SubscriptionConsumer {
    eventLoop.assertInEventLoop()
    switch state {
    case .open: break
    case .resetting: throw .fenced(name)
    case .closed: throw .closed(name)
    }
    let key = try roster.admit(type, to: name, of: self.type, limit: configuration.maxConsumersPerSubscription)
    if consumers.isEmpty { begin(type) }
    if usesShared {
      try shared.add(
        key, name: options.name, priorityLevel: options.priorityLevel, policy: options.keyShared)
    } else {
      apply(
        try single.add(key, name: options.name, priorityLevel: options.priorityLevel, now: .now()))
    }
    let consumer = SubscriptionConsumer(
      options: options, sink: sink, key: key, host: self, eventLoop: eventLoop, nowMs: wallClockMs())
    consumer.counters.joinedAt = readAhead.frontier
    // Another region may have delivered the stored messages under the same IDs.
    if options.isInSeries { repeatedBefore = max(repeatedBefore, log.position(after: log.lastConfirmed)) }
    roster.add(consumer)
    cursor.isActive = true
    return consumer
  }

  package func remove(_ consumer: SubscriptionConsumer) {
    guard detach(consumer) else { return }
    if usesShared {
      if shared.remove(consumer.key) { rewind() }
    } else {
      apply(single.remove(consumer.key, now: .now()))
    }
    if consumers.isEmpty {
      rewind()
      if state == .open { onLastConsumerLeft?(self) }
    } else {
      dispatch()
    }
  }

  package func flow(_ consumer: SubscriptionConsumer, permits: Int) {
    let nowMs = wallClockMs()
    if consumer.counters.firstFlowMs == 0 { consumer.counters.firstFlowMs = nowMs }
    consumer.counters.lastFlowMs = nowMs
    counters.lastFlowMs = nowMs
    if usesShared {
      shared.grant(consumer.key, permits: permits)
    } else {
      single.grant(consumer.key, permits: permits)
    }
    dispatch()
  }

  package func sinkBecameWritable(_ consumer: SubscriptionConsumer) { dispatch() }

  package func redeliver(_ consumer: SubscriptionConsumer, _ positions: [Position]) {
    let messages: Int
    if !usesShared {
      guard single.redeliverAll(consumer.key) else { return }
      messages = 0
      rewind()
    } else if positions.isEmpty {
      messages = shared.redeliverAll(from: consumer.key)
    } else {
      messages = shared.redeliver(positions, from: consumer.key)
    }
    if messages > 0 {
      let now = NIODeadline.now()
      consumer.counters.redelivered.record(messages: messages, bytes: 0, now: now)
      counters.redelivered.record(messages: messages, bytes: 0, now: now)
    }
    dispatch()
  }

  /// The topic takes no more messages: consumers are told when they have had the last one.
  package func topicTerminated() {
    eventLoop.assertInEventLoop()
    isTerminated = true
    checkEndOfTopic()
  }

  /// Ends the subscription in this broker, consumers included; the cursor stays. May be called twice.
  package func close(_ reason: ConsumerCloseReason) {
    eventLoop.assertInEventLoop()
    guard state != .closed else { return }
    state = .closed
    disconnectAll(reason)
    if let listener { log.removeAppendListener(listener) }
    listener = nil
    limitTimer?.cancel()
    onLastConsumerLeft = nil
  }

  // MARK: Inner workings

  /// Removes every consumer and what is known of their messages, then tells their sessions.
  func disconnectAll(_ reason: ConsumerCloseReason) {
    let leaving = consumers
    for consumer in leaving { _ = detach(consumer) }
    let known: SubscriptionType? = type
    begin(known ?? .exclusive)
    // Only a consumer gives the subscription a type.
    type = known
    for consumer in leaving { consumer.sink.close(reason) }
  }

  /// Drops what was read and begins again with the first unacknowledged entry.
  func rewind() {
    repeatedBefore = max(repeatedBefore, readAhead.frontier)
    readAhead.rewind(to: min(log.position(after: cursor.markDelete), activeCompacted?.start ?? .latest))
    compacted?.rewind()
    cursor.readPosition = readAhead.next
    replays.cancel()
    transactions?.rewound()
    sweepSoon()
  }

  private func sweepSoon() {
    guard log.hidesEntries, isDurable else { return }
    if sweep == nil { sweep = HiddenEntrySweep(of: self) }
    sweep?.schedule()
  }

  package func detach(_ consumer: SubscriptionConsumer) -> Bool {
    guard roster.remove(consumer) else { return false }
    if consumers.isEmpty { cursor.isActive = false }
    consumer.detach()
    consumer.outgoing = Deliveries()
    return true
  }

  /// Starts afresh, without consumers.
  private func begin(_ type: SubscriptionType) {
    self.type = type
    delayTimer?.task.cancel()
    delayTimer = nil
    switch type {
    case .exclusive:
      single = SingleActiveDispatcher(kind: .exclusive)
    case .failover:
      let selector = ActiveConsumerSelector(partitionIndex: topic.partition ?? -1, topic: topic.description)
      single = SingleActiveDispatcher(
        kind: .failover(selector, delay: configuration.activeConsumerFailoverDelayTime))
    case .shared, .keyShared:
      shared = SharedDispatcher(
        kind: type == .shared ? .shared : .keyShared, limits: SharedDispatcher.Limits(configuration))
    }
    rewind()
  }

  private func apply(_ change: SingleActiveDispatcher.Change) {
    if change.rewind { rewind() }
    if let wakeAt = change.wakeAt {
      eventLoop.scheduleTask(deadline: wakeAt) { [weak self] in
        guard let self, state == .open else { return }
        apply(single.timeReached(.now()))
        dispatch()
      }
    }
    guard type == .failover, !change.notices.isEmpty else { return }
    // Later, so that a consumer that is joining is known to its session when it is told.
    eventLoop.execute { [weak self] in
      for notice in change.notices {
        self?.roster[notice.consumer]?.sink.activeConsumerChanged(isActive: notice.isActive)
      }
    }
  }
}

extension SharedDispatcher.Limits {
  init(_ configuration: SubscriptionConfiguration) {
    self.init(
      maxUnackedMessagesPerConsumer: configuration.maxUnackedMessagesPerConsumer,
      maxUnackedMessagesPerSubscription: configuration.maxUnackedMessagesPerSubscription,
      maxDelayedEntries: configuration.maxDelayedEntries,
      delayedDeliveryEnabled: configuration.delayedDeliveryEnabled,
      lookAheadPerSubscription: configuration.keySharedLookAheadMsgInReplayThresholdPerSubscription,
      lookAheadPerConsumer: configuration.keySharedLookAheadMsgInReplayThresholdPerConsumer,
      hashPointsPerConsumer: configuration.subscriptionKeySharedConsistentHashingReplicaPoints)
  }
}
