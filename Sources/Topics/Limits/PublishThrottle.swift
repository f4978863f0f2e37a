import Subscriptions
import Catalog
import EventLoops
import Queues

/// Enforces one topic's publish rate. Entries above the rate wait in a queue per producer, and the producers take turns.
/// Their connections are still read, because other topics and consumers share them.
///
/// Confined to the topic's loop.
final class PublishThrottle: @unchecked Sendable {
  private final class Waiter {
    let topic: LoadedTopic
    let producer: TopicProducer
    var queue: PublishQueue
    var isConnectionHeld: Bool = false
    /// A CLOSE_PRODUCER that came behind the queued entries.
    var closeRequestID: UInt64?

    init(_ producer: TopicProducer, of topic: LoadedTopic) {
      self.topic = topic
      self.producer = producer
      queue = PublishQueue(mayDiscard: producer.spec.accessMode == .shared)
    }
  }

  private let eventLoop: any EventLoop
  private var rate: PublishRate?
  private var limit: RateLimit = RateLimit(messages: 0, bytes: 0, now: .now())
  private var waiters: [ProducerAdmission.ID: Waiter] = [:]
  /// May include producers that have left.
  private var turns: Deque<ProducerAdmission.ID> = []
  private var timer: Scheduled<Void>?
  /// How often a producer began to wait.
  private(set) var times: Int64 = 0

  init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// Sets the rate, also for the entries that are waiting.
  func apply(_ rate: PublishRate) {
    eventLoop.assertInEventLoop()
    guard rate != self.rate else { return }
    self.rate = rate
    limit = RateLimit(rate, now: .now())
    scheduleTurn()
  }

  /// Returns whether the topic may store `run` now. If not, the throttle has taken it over.
  func admit(_ run: PublishRun, from producer: TopicProducer, to topic: LoadedTopic) -> Bool {
    // Replicated entries were admitted in their own region.
    guard !limit.isUnlimited || !waiters.isEmpty, producer.kind == .client, !producer.isClosed else { return true }
    if waiters.isEmpty, takeAll(of: run) { return true }
    let waiter: Waiter = waiters[producer.id] ?? addWaiter(producer, of: topic)
    let budget: PublishQueueBudget = producer.port.queueBudget
    let before: Int = waiter.queue.footprint
    let admission: PublishQueue.Admission = waiter.queue.add(run, allowance: budget.allowance)
    budget.charge(waiter.queue.footprint - before)
    // While entries wait, they count against the budget instead of their connection.
    producer.settle(entries: run.count, bytes: run.byteCount)
    if admission == .queuedInExcess, !waiter.isConnectionHeld {
      waiter.isConnectionHeld = true
      producer.port.send(PublishReply(producerID: 0, life: 0, outcome: .hold(ObjectIdentifier(producer))))
    }
    if timer == nil { scheduleTurn() }
    return false
  }

  /// Returns whether the producer has waiting entries. If so, the throttle closes it after them.
  func deferClose(of producer: TopicProducer, requestID: UInt64) -> Bool {
    guard let waiter = waiters[producer.id], waiter.closeRequestID == nil else { return false }
    waiter.closeRequestID = requestID
    return true
  }

  /// The producer has left the topic. Its client resends what was waiting, because it has no receipts for it.
  func remove(_ producer: TopicProducer) {
    guard let waiter = waiters.removeValue(forKey: producer.id) else { return }
    producer.port.queueBudget.charge(-waiter.queue.footprint)
    if waiter.isConnectionHeld {
      producer.port.send(PublishReply(producerID: 0, life: 0, outcome: .release(ObjectIdentifier(producer))))
    }
    if let requestID = waiter.closeRequestID { waiter.topic.close(producer, requestID: requestID) }
    if waiters.isEmpty {
      turns = []
      timer.take()?.cancel()
    }
  }

  /// The topic is closing.
  func removeAll() {
    for waiter in waiters.values { remove(waiter.producer) }
  }

  private func takeAll(of run: PublishRun) -> Bool {
    var after: RateLimit = limit
    after.take(messages: run.messages, bytes: run.byteCount, now: .now())
    if !after.isOverdrawn { limit = after }
    return !after.isOverdrawn
  }

  private func addWaiter(_ producer: TopicProducer, of topic: LoadedTopic) -> Waiter {
    let waiter: Waiter = Waiter(producer, of: topic)
    waiters[producer.id] = waiter
    turns.append(producer.id)
    times += 1
    return waiter
  }

  private func scheduleTurn() {
    timer.take()?.cancel()
    guard !waiters.isEmpty else { return }
    timer = eventLoop.scheduleTask(in: limit.wait(now: .now())) { [weak self] in self?.takeTurns() }
  }

  private func takeTurns() {
    timer = nil
    let now: NIODeadline = .now()
    for _ in 0..<64 {
      guard limit.wait(now: now) == .zero, let id = turns.popFirst() else { break }
      if let waiter = waiters[id] { serve(waiter, now: now) }
    }
    scheduleTurn()
  }

  private func serve(_ waiter: Waiter, now: NIODeadline) {
    let producer: TopicProducer = waiter.producer
    guard !producer.isClosed else { return remove(producer) }
    let before: Int = waiter.queue.footprint
    if let run = waiter.queue.next(within: &limit, now: now) {
      producer.port.queueBudget.charge(waiter.queue.footprint - before)
      producer.settle(entries: -run.count, bytes: -run.byteCount)
      waiter.topic.store(run, from: producer, nowMs: WallClock.nowMs())
    }
    guard waiter.queue.isEmpty else { return turns.append(producer.id) }
    remove(producer)
    if waiter.queue.hasDiscarded, !producer.isClosed { waiter.topic.disconnect(producer) }
  }
}

/// The limit on everything that is published to a broker (`brokerPublisherThrottlingMaxMessageRate`,
/// `brokerPublisherThrottlingMaxByteRate`), shared by the connections of all loops.
package final class BrokerPublishLimit: Sendable {
  private let limit: NIOLockedValueBox<RateLimit>
  private let isLimited: ManagedAtomic<Bool> = ManagedAtomic(false)

  /// 0 means no limit.
  package init(messages: Int, bytes: Int64) {
    limit = NIOLockedValueBox(RateLimit(messages: 0, bytes: 0, now: .now()))
    set(messages: messages, bytes: bytes)
  }

  /// Whether anything is limited. Takes no lock.
  package var isActive: Bool { isLimited.load(ordering: .relaxed) }

  package func set(messages: Int, bytes: Int64) {
    limit.withLockedValue { limit in
      limit = RateLimit(messages: Double(messages), bytes: Double(bytes), now: .now())
      isLimited.store(!limit.isUnlimited, ordering: .relaxed)
    }
  }

  /// Counts what a connection read.
  /// - Returns: how long it is not to read on.
  package func take(messages: Int, bytes: Int) -> TimeAmount {
    limit.withLockedValue { limit in
      let now = NIODeadline.now()
      limit.take(messages: messages, bytes: bytes, now: now)
      return limit.wait(now: now)
    }
  }

  /// How long nobody is to read on.
  package var wait: TimeAmount { limit.withLockedValue { $0.wait(now: .now()) } }
}
