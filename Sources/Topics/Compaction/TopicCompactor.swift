import Catalog
import Compaction
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TopicLog

/// The part of a topic that starts compactions and reports on them. Synchronous members are used on the topic's loop.
///
/// The `__compaction` cursor is shown as a subscription, but is not one: it does not expire, is not replicated, and does
/// not count towards quotas or limits.
///
/// If two active regions write a key concurrently, a view keeps the newer write before its own last value, so that a
/// region that is added later gets the key.
package struct TopicCompactor: Sendable {
  struct State {
    fileprivate(set) var compaction: TopicCompaction?
  }

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Nil until ``use()`` is called.
  var current: TopicCompaction? { topic.compactorState.compaction }

  /// Created on first use: most topics are never compacted. On the loop.
  func use() -> TopicCompaction {
    let used: TopicCompaction =
      current
      ?? TopicCompaction(
        log: topic.log, configuration: topic.configuration.compaction, slots: topic.services.compactionSlots,
        host: topic)
    topic.compactorState.compaction = used
    if topic.state == .closed { used.stop() }
    return used
  }

  var hasCursor: Bool { topic.log.cursors[CompactionCursor.name] != nil }
  /// The admin API lists its cursor as a subscription.
  package var subscriptionNames: [String] { hasCursor ? [CompactionCursor.name] : [] }

  /// Whether deleting the topic would lose messages that compaction keeps.
  var keepsMessages: Bool {
    topic.log.cursors[CompactionCursor.name].map {
      CompactionCursor.keepsMessages(properties: $0.properties, backlogEntries: $0.backlogEntries)
    } ?? false
  }

  /// Whether ``check(nowMs:)`` may find something to do without a further change to the topic.
  var isAwaited: Bool {
    guard topic.sharedPolicies.value.compactionThreshold > 0 else { return current?.isUnfinished ?? false }
    return current?.isUnfinished == true
      || current?.cursor?.backlogSize ?? .max > topic.sharedPolicies.value.compactionThreshold
  }

  func check(nowMs: Int64) {
    guard isAwaited,
      MaintenanceSchedule.isDue(
        current?.lastCheckMs ?? 0, everyMs: topic.configuration.compaction.monitorInterval.milliseconds, nowMs: nowMs)
    else { return }
    use().check(threshold: topic.sharedPolicies.value.compactionThreshold)
  }

  /// Does the compaction that is due and waits for it, for a topic that was loaded only for maintenance.
  func compactIfDue() async {
    await topic.perform { _ -> TopicCompaction? in
      check(nowMs: WallClock.nowMs())
      return current
    }?.finish()
  }

  /// Starts a compaction. Throws ``BrokerError``.
  package func compact() async throws {
    try await withCompaction { try await $0.request() }
  }

  /// Keeps the log for compaction, without starting one. Throws ``BrokerError``.
  func retainLog() async throws {
    try await withCompaction { try await $0.retainLog() }
  }

  /// Whether a new copy must keep its log too. A threshold that was never reached is left to that region's own policies.
  package var isRequiredOfCopies: Bool {
    guard let current, hasCursor else { return false }
    return current.view.horizon > .earliest || topic.sharedPolicies.value.compactionThreshold <= 0
      || topic.refillOrder != nil
  }

  /// Deletes the `__compaction` subscription together with the compacted view. Throws ``BrokerError``.
  func discard() async throws {
    guard await topic.perform({ $0.compactor.hasCursor }) else {
      throw BrokerError.subscriptionNotFound(CompactionCursor.name, topic.name)
    }
    guard await topic.perform({ $0.policies.protectionMs == nil }) else {
      throw BrokerError.protected(
        topic.name.namespace, in: [topic.localCluster], "delete the compacted view of \(topic.name)")
    }
    try await withCompaction { try await $0.discard() }
  }

  private func withCompaction(_ body: (TopicCompaction) async throws -> Void) async throws {
    let compaction: TopicCompaction = try await topic.onLoop { topic in
      try topic.requireOpen()
      return use()
    }
    do {
      try await body(compaction)
    } catch CompactionError.inProgress {
      throw BrokerError(.conflict, CompactionError.inProgress.description)
    } catch {
      throw BrokerError(.persistence, "Failed to save the compaction state of \(topic.name): \(error)")
    }
  }

  package func status() async -> CompactionStatus {
    switch await topic.perform({ $0.compactor.current?.status ?? .notRun }) {
    case .notRun: CompactionStatus(.notRun)
    case .running: CompactionStatus(.running)
    case .success: CompactionStatus(.success)
    case .failed(let reason): CompactionStatus(.error, lastError: reason)
    }
  }

  /// The last message that a `readCompacted` consumer receives; entry -1 if there is none.
  package func lastMessageID(through limit: Position?) async throws -> MessageIDData {
    let compaction: TopicCompaction = await topic.perform { $0.compactor.use() }
    var id: MessageIDData = MessageIDData(ledgerID: -1, entryID: -1, partition: Int32(topic.name.partition ?? -1))
    guard let last: CompactedView.LastMessage = try await LastMessageSearch.run(in: compaction, through: limit) else {
      return id
    }
    (id.ledgerID, id.entryID) = (last.position.ledgerID, last.position.entryID)
    if last.batchSize > 0 { (id.batchIndex, id.batchSize) = (last.batchIndex, last.batchSize) }
    return id
  }

  /// The first entry of the compacted view that was stored at or after a time.
  func position(storedSinceMs ms: Int64) async throws -> Position? {
    try await topic.perform { $0.compactor.current }?.firstPosition { EntryTime.storedMs($0.payload) < ms }
  }

  // MARK: Statistics

  func write(to stats: inout TopicStats, _ options: StatsOptions) {
    guard let compaction = current, let cursor: TopicCursor = compaction.cursor else { return }
    stats.compaction.lastCompactionFailedTimestamp = compaction.lastFailureMs
    if let success = compaction.lastSuccess {
      stats.compaction.lastCompactionSucceedTimestamp = success.finishedAtMs
      stats.compaction.lastCompactionDurationTimeInMills = success.durationMs
      stats.compaction.lastCompactionRemovedEventCount = success.removedMessages
    }
    stats.compaction.compactedEntries = compaction.view.entries
    stats.compaction.compactedSize = compaction.view.size
    var subscription: SubscriptionStats = SubscriptionStats()
    subscription.type = SubscriptionType.exclusive.rawValue
    subscription.isDurable = true
    let backlog: MessageBacklog = cursor.messageBacklog
    subscription.msgBacklog = backlog.entries
    subscription.msgBacklogNoDelayed = backlog.entries
    subscription.backlogSize = options.subscriptionBacklogSize ? backlog.bytes : -1
    subscription.lastMarkDeleteAdvancedTimestamp = stats.compaction.lastCompactionSucceedTimestamp
    stats.subscriptions[CompactionCursor.name] = subscription
  }

  /// The view's first ledger with the totals of all its ledgers. Pulsar reports -1 where there is none.
  var ledger: LedgerInfo {
    guard let view: CompactedView = current?.view, let first: CompactedView.Segment = view.segments.first else {
      return LedgerInfo(ledgerId: -1, entries: -1, size: -1)
    }
    return LedgerInfo(ledgerId: first.ledgerID, entries: view.entries, size: view.size)
  }
}
