import Catalog
import EventLoops
import PulsarWire
import Queues
import Subscriptions
import TopicLog

/// Keeps the entries of one topic that wait for its publish rate, its lag objective, a resume record or their turn in the
/// ``StorageQueue``. Each producer has a queue, and the producers take turns. Entries wait before deduplication, so the
/// topic's rules and fence apply when they leave.
///
/// A full queue pauses its connection. If that would delay others for long, the queue discards instead, and has the producer
/// reconnect and resend. Confined to the topic's loop.
final class PublishThrottle: @unchecked Sendable {
  private final class Waiter {
    let topic: LoadedTopic
    let producer: TopicProducer
    var queue: PublishQueue = PublishQueue()
    /// The entries that the limits have admitted. They wait only for the bookies.
    var admitted: [PublishRun] = []
    var charged: Int = 0
    var neighbors: PublishRun.Neighbors = .nobody
    var isConnectionHeld: Bool = false
    /// A CLOSE_PRODUCER that came behind the queued entries.
    var closeRequestID: UInt64?

    /// How long its entries may wait before it must stop pausing its connection.
    var patience: TimeAmount? { neighbors == .nobody ? nil : .seconds(neighbors == .others ? 1 : 5) }

    init(_ producer: TopicProducer, of topic: LoadedTopic) { (self.topic, self.producer) = (topic, producer) }
  }

  /// If a pause delays nobody else, a longer queue would only take memory.
  private static let longestOwnQueue: Int = 4 << 20

  private static let pollInterval: TimeAmount = .milliseconds(20)

  private let eventLoop: any EventLoop
  private var rate: PublishRate?
  private var limit: RateLimit = RateLimit(messages: 0, bytes: 0, now: .now())
  private var pacing: LagPacing = LagPacing([])
  private var waiters: [ProducerAdmission.ID: Waiter] = [:]
  /// May include producers that have left.
  private var turns: Deque<Waiter> = []
  private var timer: Scheduled<Void>?
  private var isInStorageQueue: Bool = false
  private var progress: (position: Position, at: NIODeadline)?
  /// How often a producer began to wait under a publish rate.
  private(set) var times: Int64 = 0

  init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// Sets the limits, also for the entries that are waiting.
  func apply(_ rate: PublishRate, _ objectives: [LagPacing.Objective] = []) {
    eventLoop.assertInEventLoop()
    if objectives != pacing.objectives { pacing = LagPacing(objectives) }
    guard rate != self.rate else { return }
    self.rate = rate
    limit = RateLimit(rate, now: .now())
    scheduleTurn(in: .zero)
  }

  /// Returns whether the topic's limits allow `run` now. If not, the throttle has taken it over.
  func admit(_ run: PublishRun, from producer: TopicProducer, to topic: LoadedTopic) -> Bool {
    guard !producer.isClosed else { return true }
    // Replicated entries were admitted in their own region.
    if producer.work == .replication ? waiters[producer.id] == nil : waiters.isEmpty && takeAll(of: run, in: topic) {
      return true
    }
    let isNew: Bool = waiters[producer.id] == nil
    let waiter: Waiter = take(run, from: producer, to: topic)
    if isNew, !limit.isUnlimited { times += 1 }
    let admission: PublishQueue.Admission = waiter.queue.add(
      run, allowance: allowance(of: waiter), mayDiscard: mayDiscard(waiter), now: .now())
    charge(waiter)
    if admission == .queuedInExcess { hold(waiter, true) }
    if timer == nil { scheduleTurn(in: .zero) }
    return false
  }

  /// Takes over a run that was admitted, but has found the storage window full.
  func awaitStorage(for run: PublishRun, from producer: TopicProducer, to topic: LoadedTopic) {
    assert(waiters[producer.id] == nil, "a run must not overtake the queue of its producer")
    let waiter: Waiter = take(run, from: producer, to: topic)
    waiter.admitted = [run.fillsBuffer ? run : run.detached()]
    charge(waiter)
    scheduleTurn(in: .zero)
  }

  /// Stores the waiting entries of a transaction at once, so that its outcome does not overtake them.
  func storeEntries(of id: TransactionID) {
    var unlimited: RateLimit = RateLimit(messages: 0, bytes: 0, now: .now())
    for waiter in waiters.values where waiter.producer.work == .publish {
      while waiter.queue.hasEntries(of: id), let run = waiter.queue.next(within: &unlimited, bytes: .max, now: .now()) {
        limit.take(messages: run.messages, bytes: run.byteCount, now: .now())
        waiter.admitted.append(run)
      }
      if waiter.admitted.contains(where: { $0.isPart(of: id) }) { store(waiter, ticket: nil) }
    }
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
    (waiter.queue, waiter.admitted) = (PublishQueue(), [])
    charge(waiter)
    hold(waiter, false)
    if let requestID = waiter.closeRequestID { waiter.topic.close(producer, requestID: requestID) }
    if waiters.isEmpty {
      (turns, progress) = ([], nil)
      timer.take()?.cancel()
    }
  }

  /// The topic is closing.
  func removeAll() {
    for waiter in waiters.values { remove(waiter.producer) }
  }

  // MARK: Waiting

  private func takeAll(of run: PublishRun, in topic: LoadedTopic) -> Bool {
    guard pacing.allowance(in: topic) >= run.byteCount, !Self.awaitsResume(run, in: topic) else { return false }
    if !limit.isUnlimited {
      var after: RateLimit = limit
      after.take(messages: run.messages, bytes: run.byteCount, now: .now())
      guard !after.isOverdrawn else { return false }
      limit = after
    }
    pacing.admitted(run.byteCount)
    return true
  }

  private static func awaitsResume(_ run: PublishRun, in loaded: LoadedTopic) -> Bool {
    guard !run.transactions.isEmpty, case .persistent(let topic) = loaded else { return false }
    return TransactionResumption(topic).holds(run)
  }

  private static func awaitsResume(_ waiter: Waiter, now: NIODeadline) -> Bool {
    guard waiter.producer.work == .publish, let run = waiter.queue.firstRun, let since = waiter.queue.waitingSince
    else { return false }
    return awaitsResume(run, in: waiter.topic) && now - since < TransactionResumption.timeout
  }

  private func take(_ run: PublishRun, from producer: TopicProducer, to topic: LoadedTopic) -> Waiter {
    let waiter: Waiter = waiters[producer.id] ?? Waiter(producer, of: topic)
    if waiters.updateValue(waiter, forKey: producer.id) == nil { turns.append(waiter) }
    waiter.neighbors = run.neighbors
    // While entries wait, they count against the budget instead of their connection.
    producer.settle(entries: run.count, bytes: run.byteCount)
    return waiter
  }

  private func allowance(of waiter: Waiter) -> Int {
    let usual: Int = waiter.producer.port.queueBudget.allowance
    // The sender's window bounds a stream, and its connection carries other tenants' streams.
    guard waiter.producer.work == .publish else { return 4 * usual }
    return waiter.neighbors != .others && limit.isUnlimited ? min(usual, Self.longestOwnQueue) : usual
  }

  /// An exclusive producer would lose its access if it reconnected.
  private func mayDiscard(_ waiter: Waiter) -> Bool {
    guard waiter.producer.spec.accessMode == .shared else { return false }
    guard limit.isUnlimited || waiter.producer.work == .replication else { return true }
    guard let since = waiter.queue.waitingSince, let patience = waiter.patience else { return false }
    return .now() - since > patience
  }

  private func charge(_ waiter: Waiter) {
    let bytes: Int = waiter.admitted.reduce(waiter.queue.footprint) { $0 + $1.byteCount }
    waiter.producer.port.queueBudget.charge(bytes - exchange(&waiter.charged, with: bytes))
  }

  private func hold(_ waiter: Waiter, _ isHeld: Bool) {
    guard exchange(&waiter.isConnectionHeld, with: isHeld) != isHeld else { return }
    let id: ObjectIdentifier = ObjectIdentifier(waiter.producer)
    waiter.producer.port.send(PublishReply(producerID: 0, life: 0, outcome: isHeld ? .hold(id) : .release(id)))
    guard isHeld, let patience = waiter.patience else { return }
    eventLoop.assumeIsolated().scheduleTask(in: patience + Self.pollInterval) {
      [weak self, weak waiter] in
      if let self, let waiter, mayDiscard(waiter) { hold(waiter, false) }
    }
  }

  // MARK: Taking turns

  private func scheduleTurn(in delay: TimeAmount) {
    timer.take()?.cancel()
    guard !waiters.isEmpty, !isInStorageQueue else { return }
    timer = eventLoop.scheduleTask(in: delay) { [weak self] in self?.takeTurns() }
  }

  private func takeTurns() {
    timer = nil
    for _ in 0..<64 {
      guard !isInStorageQueue else { return }
      guard let waiter = nextWaiter() else {
        let wait: TimeAmount = limit.wait(now: .now())
        return scheduleTurn(in: wait > .zero && !hasUnlimitedWaiter ? wait : Self.pollInterval)
      }
      guard case .persistent(let topic) = waiter.topic, let storage = topic.log.storage else {
        store(waiter, ticket: nil)
        continue
      }
      let bytes: Int = waiter.admitted.reduce(0) { $0 + $1.byteCount }
      if let ticket = storage.enter(waiter.producer.work, bytes: bytes) {
        store(waiter, ticket: ticket)
        continue
      }
      isInStorageQueue = true
      storage.wait(waiter.producer.work, bytes: bytes, on: eventLoop) { [self] ticket in
        isInStorageQueue = false
        if waiter.admitted.isEmpty { storage.finish(ticket, wasServed: false) } else { store(waiter, ticket: ticket) }
        takeTurns()
      }
    }
    scheduleTurn(in: .zero)
  }

  private var hasUnlimitedWaiter: Bool {
    waiters.values.contains { $0.producer.work == .replication || !$0.admitted.isEmpty }
  }

  /// The first waiter that the limits allow to store, with its entries admitted.
  private func nextWaiter() -> Waiter? {

    guard let topic: LoadedTopic = turns.first?.topic, !isStuck(topic) else { return nil }
    let now: NIODeadline = .now()
    let allowance: Int = limit.wait(now: now) == .zero ? pacing.allowance(in: topic) : 0
    guard allowance > 0 || hasUnlimitedWaiter else { return nil }
    for _ in 0..<turns.count {
      guard let waiter = turns.popFirst(), waiters[waiter.producer.id] === waiter else { continue }
      turns.append(waiter)
      if waiter.admitted.isEmpty, waiter.producer.work == .replication {
        var unlimited: RateLimit = RateLimit(messages: 0, bytes: 0, now: now)
        _ = Self.admit(from: waiter, turn: 2 * StorageQueue.turnBytes, allowance: .max, within: &unlimited, now: now)
      } else if waiter.admitted.isEmpty {
        pacing.admitted(
          Self.admit(from: waiter, turn: StorageQueue.turnBytes, allowance: allowance, within: &limit, now: now))
      }
      if !waiter.admitted.isEmpty { return waiter }
    }
    return nil
  }

  private static func admit(
    from waiter: Waiter, turn: Int, allowance: Int, within limit: inout RateLimit, now: NIODeadline
  ) -> Int {
    var bytes: Int = 0
    while bytes < min(turn - turn / 4, allowance), !awaitsResume(waiter, now: now),
      let run = waiter.queue.next(within: &limit, bytes: allowance - bytes, now: now)
    {
      waiter.admitted.append(run)
      bytes += run.byteCount
    }
    return bytes
  }

  /// A topic whose appends do not complete would fill the window again each time that they have left it.
  private func isStuck(_ loaded: LoadedTopic) -> Bool {
    guard case .persistent(let topic) = loaded else { return false }
    guard topic.lifecycle.pendingAppends > 0, let progress, progress.position == topic.writer.position else {
      progress = (topic.writer.position, .now())
      return false
    }
    return topic.log.storage.map { .now() - progress.at >= $0.queue.stallTime } ?? false
  }

  private func store(_ waiter: Waiter, ticket: StorageQueue.Ticket?) {
    let (producer, nowMs): (TopicProducer, Int64) = (waiter.producer, WallClock.nowMs())
    let runs: [PublishRun] = exchange(&waiter.admitted, with: [])
    charge(waiter)
    for (index, run) in runs.enumerated() {
      producer.settle(entries: -run.count, bytes: -run.byteCount)
      waiter.topic.store(run, from: producer, nowMs: nowMs, ticket: index == runs.count - 1 ? ticket : nil)
    }
    if waiter.isConnectionHeld, waiter.queue.footprint <= allowance(of: waiter) * 3 / 4 || mayDiscard(waiter) {
      hold(waiter, false)
    }
    guard waiter.queue.isEmpty || producer.isClosed else { return }
    let hasDiscarded: Bool = waiter.queue.hasDiscarded

    remove(producer)
    if hasDiscarded, !producer.isClosed { waiter.topic.disconnect(producer) }
  }
}
