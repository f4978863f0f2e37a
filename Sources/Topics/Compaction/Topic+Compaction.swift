import Catalog
import Compaction
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TopicLog

/// Topic compaction. The `__compaction` cursor is shown as a subscription, but is not one: it does not expire, is not
/// replicated, and does not count towards quotas or limits.
extension Topic {
  /// Created on first use: most topics are never compacted. On the loop.
  func useCompaction() -> TopicCompaction {
    let used: TopicCompaction =
      compaction ?? TopicCompaction(log: log, configuration: configuration.compaction, slots: compactionSlots)
    compaction = used
    if state == .closed { used.stop() }
    return used
  }

  var hasCompactionCursor: Bool { log.cursors[CompactionCursor.name] != nil }

  /// Whether deleting the topic would lose messages that compaction keeps.
  var keepsCompactedMessages: Bool {
    log.cursors[CompactionCursor.name].map {
      CompactionCursor.keepsMessages(properties: $0.properties, backlogEntries: $0.backlogEntries)
    } ?? false
  }

  /// Whether ``checkCompaction(nowMs:)`` may find something to do without a further change to the topic.
  var awaitsCompaction: Bool {
    guard sharedPolicies.value.compactionThreshold > 0 else { return compaction?.isUnfinished ?? false }
    return compaction?.isUnfinished == true
      || compaction?.cursor?.backlogSize ?? .max > sharedPolicies.value.compactionThreshold
  }

  func checkCompaction(nowMs: Int64) {
    guard awaitsCompaction,
      MaintenanceSchedule.isDue(
        compaction?.lastCheckMs ?? 0, everyMs: configuration.compaction.monitorInterval.milliseconds, nowMs: nowMs)
    else { return }
    useCompaction().check(threshold: sharedPolicies.value.compactionThreshold)
  }

  /// Does the compaction that is due and waits for it, for a topic that was loaded only for maintenance.
  func compactIfDue() async {
    await perform { topic -> TopicCompaction? in
      topic.checkCompaction(nowMs: WallClock.nowMs())
      return topic.compaction
    }?.finish()
  }

  /// Starts a compaction. Throws ``BrokerError``.
  package func compact() async throws {
    try await withCompaction { try await $0.request() }
  }

  /// Deletes the `__compaction` subscription together with the compacted view. Throws ``BrokerError``.
  func discardCompaction() async throws {
    guard await perform({ $0.hasCompactionCursor }) else {
      throw BrokerError.subscriptionNotFound(CompactionCursor.name, name)
    }
    try await withCompaction { try await $0.discard() }
  }

  private func withCompaction(_ body: (TopicCompaction) async throws -> Void) async throws {
    let compaction: TopicCompaction = try await onLoop { topic in
      try topic.requireOpen()
      return topic.useCompaction()
    }
    do {
      try await body(compaction)
    } catch CompactionError.inProgress {
      throw BrokerError(.conflict, CompactionError.inProgress.description)
    } catch {
      throw BrokerError(.persistence, "Failed to save the compaction state of \(name): \(error)")
    }
  }

  package func compactionStatus() async -> CompactionStatus {
    switch await perform({ $0.compaction?.status ?? .notRun }) {
    case .notRun: CompactionStatus(.notRun)
    case .running: CompactionStatus(.running)
    case .success: CompactionStatus(.success)
    case .failed(let reason): CompactionStatus(.error, lastError: reason)
    }
  }

  /// The last message that a `readCompacted` consumer receives; entry -1 if there is none.
  package func lastCompactedMessageID() async throws -> MessageIDData {
    // The view is asked first, because the log's last entry may be in tiered storage.
    if let view: CompactedView = await perform({ $0.view(covering: $0.log.lastConfirmed) }) {
      return lastMessageID(in: view)
    }
    let inLog: MessageIDData = try await lastMessageID()
    let end: Position = Position(ledgerID: inLog.ledgerID, entryID: inLog.entryID)
    return await perform { $0.view(covering: end) }.map(lastMessageID(in:)) ?? inLog
  }

  private func view(covering position: Position) -> CompactedView? {
    compaction.flatMap { $0.view.horizon >= position ? $0.view : nil }
  }

  private func lastMessageID(in view: CompactedView) -> MessageIDData {
    var id: MessageIDData = MessageIDData(ledgerID: -1, entryID: -1, partition: Int32(name.partition ?? -1))
    guard let last: CompactedView.LastMessage = view.lastMessage else { return id }
    (id.ledgerID, id.entryID) = (last.position.ledgerID, last.position.entryID)
    if last.batchSize > 0 { (id.batchIndex, id.batchSize) = (last.batchIndex, last.batchSize) }
    return id
  }

  /// The first entry of the compacted view that was stored at or after a time.
  func compactedPosition(storedSinceMs ms: Int64) async throws -> Position? {
    try await perform { $0.compaction }?.firstPosition { EntryTime.storedMs($0.payload) < ms }
  }

  // MARK: Statistics

  func addCompaction(to stats: inout TopicStats, _ options: StatsOptions) {
    guard let compaction, let cursor: TopicCursor = compaction.cursor else { return }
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
    subscription.msgBacklog = cursor.backlogEntries
    subscription.msgBacklogNoDelayed = cursor.backlogEntries
    subscription.backlogSize = options.subscriptionBacklogSize ? cursor.backlogSize : -1
    subscription.lastMarkDeleteAdvancedTimestamp = stats.compaction.lastCompactionSucceedTimestamp
    stats.subscriptions[CompactionCursor.name] = subscription
  }

  /// The view's first ledger with the totals of all its ledgers. Pulsar reports -1 where there is none.
  var compactedLedger: LedgerInfo {
    guard let view: CompactedView = compaction?.view, let first: CompactedView.Segment = view.segments.first else {
      return LedgerInfo(ledgerId: -1, entries: -1, size: -1)
    }
    return LedgerInfo(ledgerId: first.ledgerID, entries: view.entries, size: view.size)
  }

  /// The subscriptions that the admin API lists besides ``subscriptions``. On the loop.
  package var internalSubscriptionNames: [String] { hasCompactionCursor ? [CompactionCursor.name] : [] }
}
