import Statistics
import Bytes
import EventLoops
import TopicLog

/// A subscription of a non-persistent topic: messages go straight to consumers that have permits, and are dropped when
/// none has. Nothing is acknowledged, nothing comes twice.
///
/// Confined to the topic's `eventLoop`.
package final class NonPersistentSubscription: SubscriptionHost, @unchecked Sendable {
  package let topic: String
  package let name: String
  package let eventLoop: any EventLoop
  let partitionIndex: Int
  let wallClockMs: @Sendable () -> Int64
  package var configuration: SubscriptionConfiguration
  package var properties: NameMap<String>
  /// Called when the last consumer left by its own will.
  package var onLastConsumerLeft: ((NonPersistentSubscription) -> Void)?

  package private(set) var type: SubscriptionType?
  package var consumers: [SubscriptionConsumer] { roster.all }
  package private(set) var isClosed = false
  private(set) var roster = ConsumerRoster()
  private var single = SingleActiveDispatcher(kind: .exclusive)
  private var shared = SharedDispatcher(kind: .shared, limits: SharedDispatcher.Limits())
  private var counters = SubscriptionCounters()
  private var dropped = RateMeter()

  package init(
    topic: String, name: String, eventLoop: any EventLoop, partitionIndex: Int = -1,
    configuration: SubscriptionConfiguration = SubscriptionConfiguration(), properties: NameMap<String> = [:],
    wallClockMs: @escaping @Sendable () -> Int64
  ) {
    self.topic = topic
    self.name = name
    self.eventLoop = eventLoop
    self.partitionIndex = partitionIndex
    self.configuration = configuration
    self.properties = properties
    self.wallClockMs = wallClockMs
  }

  private var usesShared: Bool { type == .shared || type == .keyShared }

  /// Hands a group of entries to consumers, one call of each sink. Entries that nobody can take are dropped.
  /// - Parameter entries: as stored entries are, with or without broker metadata.
  /// - Parameter large: the only entry, if subscriptions share it.
  package func publish(_ entries: LogEntries, sharing large: SharedEntry? = nil) {
    eventLoop.assertInEventLoop()
    for consumer in consumers {
      let isWritable = consumer.sink.isWritable
      if usesShared {
        shared.setWritable(consumer.key, isWritable)
      } else {
        single.setWritable(consumer.key, isWritable)
      }
    }
    let now = NIODeadline.now()
    // Only an exclusive consumer has one.
    let filter: KeyHashFilter? = consumers.first?.options.keyFilter
    for index in entries.indices { offer(index, of: entries, large, filter, now: now) }
    let nowMs = wallClockMs()
    for consumer in consumers where !consumer.outgoing.isEmpty {
      let batch = consumer.outgoing
      consumer.outgoing = Deliveries()
      let (messages, bytes) = (batch.messages, batch.bytes)
      counters.out.record(messages: messages, bytes: bytes, now: now)
      counters.lastConsumedMs = nowMs
      consumer.counters.sent(messages: messages, bytes: bytes, entries: batch.entries.count, now: now, nowMs: nowMs)
      consumer.sink.deliver(batch)
    }
  }

  private func offer(
    _ index: Int, of entries: LogEntries, _ large: SharedEntry?, _ filter: KeyHashFilter?, now: NIODeadline
  ) {
    let facts = EntryFacts(index, of: entries, needsKey: type == .keyShared || filter != nil)
    guard !facts.isMarker, filter?.contains(facts.keyHash) != false else { return }
    let decision: DispatchDecision
    if usesShared {
      // Nothing is remembered of what was delivered: no key waits for another consumer, and nothing is held back.
      decision = shared.offerUnremembered(EntryDescription(index, of: entries, facts, messages: facts.messages))
    } else {
      decision = single.offer(messages: facts.messages)
    }
    guard case .deliver(let key, _) = decision, let consumer = roster[key] else {
      dropped.record(messages: facts.messages, bytes: entries.size(at: index), now: now)
      return
    }
    if let large { return consumer.outgoing.append(large, facts, messages: facts.messages) }
    consumer.outgoing.append(index, of: entries, facts, messages: facts.messages)
  }

  // MARK: Consumers

  /// As `Subscription.addConsumer`.
  package func addConsumer(
    _ options: ConsumerOptions, type: SubscriptionType, sink: any ConsumerSink
  ) throws(SubscriptionError) -> SubscriptionConsumer {
    eventLoop.assertInEventLoop()
    guard !isClosed else { throw .closed(name) }
    let key = try roster.admit(type, to: name, of: self.type, limit: configuration.maxConsumersPerSubscription)
    if consumers.isEmpty { begin(type) }
    if usesShared {
      try shared.add(key, name: options.name, priorityLevel: options.priorityLevel, policy: options.keyShared)
    } else {
      tell(try single.add(key, name: options.name, priorityLevel: options.priorityLevel, now: .now()))
    }
    let consumer = SubscriptionConsumer(
      options: options, sink: sink, key: key, host: self, eventLoop: eventLoop, nowMs: wallClockMs())
    roster.add(consumer)
    return consumer
  }

  package func remove(_ consumer: SubscriptionConsumer) {
    guard detach(consumer) else { return }
    if usesShared {
      _ = shared.remove(consumer.key)
    } else {
      tell(single.remove(consumer.key, now: .now()))
    }
    if consumers.isEmpty, !isClosed { onLastConsumerLeft?(self) }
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
  }

  package func acknowledge(_ consumer: SubscriptionConsumer, _ ids: [Acknowledgement]) -> SubscriptionError? { nil }
  package func acknowledgeCumulative(_ consumer: SubscriptionConsumer, _ id: Acknowledgement) -> SubscriptionError? {
    nil
  }
  package func redeliver(_ consumer: SubscriptionConsumer, _ positions: [Position]) {}
  package func sinkBecameWritable(_ consumer: SubscriptionConsumer) {}

  /// Ends the subscription, consumers included.
  package func close(_ reason: ConsumerCloseReason) {
    eventLoop.assertInEventLoop()
    guard !isClosed else { return }
    isClosed = true
    onLastConsumerLeft = nil
    let leaving = consumers
    for consumer in leaving { _ = detach(consumer) }
    for consumer in leaving { consumer.sink.close(reason) }
  }

  /// Ends the subscription at the request of a consumer, whose session answers it. Without `force`, other consumers keep
  /// it: it stores nothing that the leaving one could want deleted.
  package func unsubscribe(_ consumer: SubscriptionConsumer, force: Bool) throws(SubscriptionError) {
    try checkUnsubscribe(consumer)
    guard force || consumers.count == 1 else { return remove(consumer) }
    _ = detach(consumer)
    close(.subscriptionDeleted)
  }

  /// Throws unless `consumer` is attached.
  func checkUnsubscribe(_ consumer: SubscriptionConsumer) throws(SubscriptionError) {
    guard roster[consumer.key] === consumer else {
      throw .notAllowed("The consumer is not connected to subscription \(name).")
    }
  }

  /// The figures of this moment. On the loop.
  package func stats(excludeConsumers: Bool = false) -> SubscriptionStats {
    let now = NIODeadline.now()
    var stats = SubscriptionStats()
    let out = counters.out.rates(now: now)
    stats.msgRateOut = out.messages
    stats.msgThroughputOut = out.bytes
    stats.bytesOutCounter = counters.out.totalBytes
    stats.msgOutCounter = counters.out.totalMessages
    stats.type = type?.rawValue
    stats.lastConsumedFlowTimestamp = counters.lastFlowMs
    stats.lastConsumedTimestamp = counters.lastConsumedMs
    stats.subscriptionProperties = properties
    if !usesShared, let key = single.activeConsumer { stats.activeConsumerName = roster[key]?.name }
    guard !excludeConsumers else { return stats }
    stats.consumers = consumers.map { consumerStats($0, now: now) }
    return stats
  }

  /// The figures of one consumer. On the loop.
  package func consumerStats(_ consumer: SubscriptionConsumer, now: NIODeadline) -> ConsumerStats {
    var stats = consumer.baseStats(now: now)
    let permits =
      usesShared
      ? shared.member(consumer.key)?.permits : single.members.first { $0.key == consumer.key }?.permits
    stats.availablePermits = permits ?? 0
    return stats
  }

  /// Messages dropped because nobody could take them: their rate, and their number since the start.
  func droppedMessages(now: NIODeadline) -> (rate: Double, total: Int64) {
    (dropped.rates(now: now).messages, dropped.totalMessages)
  }

  private func detach(_ consumer: SubscriptionConsumer) -> Bool {
    guard roster.remove(consumer) else { return false }
    consumer.detach()
    consumer.outgoing = Deliveries()
    return true
  }

  private func begin(_ type: SubscriptionType) {
    self.type = type
    switch type {
    case .exclusive: single = SingleActiveDispatcher(kind: .exclusive)
    case .failover:
      let selector = ActiveConsumerSelector(partitionIndex: partitionIndex, topic: topic)
      // There is nothing to wait for: nothing is acknowledged.
      single = SingleActiveDispatcher(kind: .failover(selector, delay: .zero))
    case .shared, .keyShared:
      shared = SharedDispatcher(
        kind: type == .shared ? .shared : .keyShared, limits: SharedDispatcher.Limits(configuration))
    }
  }

  private func tell(_ change: SingleActiveDispatcher.Change) {
    guard type == .failover, !change.notices.isEmpty else { return }
    eventLoop.execute { [weak self] in
      for notice in change.notices {
        self?.roster[notice.consumer]?.sink.activeConsumerChanged(isActive: notice.isActive)
      }
    }
  }
}
