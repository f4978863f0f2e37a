import Failover
import Subscriptions
import Statistics
import Catalog
import Compaction
import Bytes
import TopicLog

/// A stored topic that nobody has loaded: decides from what metadata say of it when it must be loaded to be looked after.
///
/// If a region is removed from the policy of a settled topic, a visit deletes that region's cursor.
package struct IdleTopic: Sendable {
  /// What the topic needs.
  package enum Need: Hashable, Sendable {
    case nothing
    /// To know when the entry at this position was stored: it may be too old.
    case age(of: Position)
    /// To be loaded: something is to be recovered, dropped or deleted.
    case loading
  }

  /// Maintenance that can take minutes.
  package enum SlowWork: Hashable, Sendable {
    case offload, compaction
  }

  /// What is stored.
  package let log: StoredLog
  /// Since when nobody has used it, at least.
  package let idleSinceMs: Int64
  /// When it was last loaded to be looked after.
  package var visitedMs: Int64?
  /// Whether it turned out that the topic must stay although nobody uses it.
  package var isKept = false
  /// When the oldest entry that a subscription has not acknowledged was stored.
  package var oldest: (position: Position, storedMs: Int64)?

  package init(_ log: StoredLog, idleSinceMs: Int64) {
    // Only a loaded topic reports its transactions.
    self.log = Self.mayHaveTransactionWork(log) ? log.needingOpening : log
    self.idleSinceMs = idleSinceMs
  }

  /// Whether a transaction may be undecided, or its acknowledgements unsaved.
  package var mayHaveTransactionWork: Bool { Self.mayHaveTransactionWork(log) }

  private static func mayHaveTransactionWork(_ log: StoredLog) -> Bool {
    guard log.hasTransactions else { return false }
    guard !log.needsOpening, let cursor = log.cursors[Topic.progressCursorName] else { return true }
    return cursor.backlogEntries > 0 || cursor.attachment.map(TopicProgress.hasTransactionWork) == true
  }

  /// The durable subscriptions.
  package var subscriptions: [(name: String, cursor: StoredLog.Cursor)] {
    log.cursors.filter { Self.isSubscription($0.key) }.map { (name: $0.key, cursor: $0.value) }
  }

  package var keys: FailoverFacts.Keys? {
    .init(compaction: log.cursors[CompactionCursor.name]?.properties, trimmedThrough: log.trimmedThrough)
  }

  static func isSubscription(_ cursor: String) -> Bool {
    cursor != Topic.progressCursorName && !Topic.isReplicatorCursor(cursor) && cursor != CompactionCursor.name
      && cursor != TopicBackup.cursorName
  }

  package func need(_ policies: EffectivePolicies, _ configuration: BrokerConfiguration, nowMs: Int64) -> Need {
    if log.hasBackupMark, !policies.common.isBackedUp { return .loading }
    // What a visit could not change waits as long as in a topic that is loaded.
    if let visitedMs,
      !MaintenanceSchedule.isDue(visitedMs, everyMs: configuration.retentionCheckInterval.milliseconds, nowMs: nowMs)
    {
      return .nothing
    }
    let subscriptions = subscriptions
    if log.needsOpening || isTrimmable(policies, configuration, nowMs: nowMs)
      || !slowWork(policies, nowMs: nowMs).isEmpty
      || subscriptions.contains(where: { policies.isExpired($0.cursor, nowMs: nowMs) })
      || hasObsoleteCursor(policies) || log.cursors[Topic.progressCursorName]?.hasRelayBacklog == true
      || (!isKept || retriesDeletion(policies, nowMs: nowMs)) && !CompactionCursor.keepsMessages(in: log)
        && policies.isLeft(by: subscriptions.map(\.cursor))
        && policies.givesUp(idleSinceMs: idleSinceMs, nowMs: nowMs)
    {
      return .loading
    }
    if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage], quota.evicts, quota.limitSize >= 0,
      subscriptions.contains(where: { $0.cursor.messageBacklog.bytes >= max(1, quota.limitSize) })
    {
      return .loading
    }
    guard let limitMs = policies.oldestBacklogMs, let next = subscriptions.compactMap(\.cursor.next).min(),
      let storedAfterMs = log.storedAfterMs(next), nowMs - storedAfterMs >= limitMs
    else { return .nothing }
    // A whole ledger expires even if its entries cannot be read.
    if let closedAtMs: Int64 = log.closedAtMs(next), nowMs - closedAtMs > limitMs { return .loading }
    guard let oldest, oldest.position == next else { return .age(of: next) }
    return nowMs - oldest.storedMs >= limitMs ? .loading : .nothing
  }

  package func slowWork(_ policies: EffectivePolicies, nowMs: Int64) -> Set<SlowWork> {
    var due: Set<SlowWork> = []
    if log.needsOffload(policies.offload, nowMs: nowMs) { due.insert(.offload) }
    if CompactionCursor.isDue(in: log, threshold: policies.compactionThreshold) { due.insert(.compaction) }
    return due
  }

  /// Whether acknowledged data may be deleted. As in a topic that is loaded, that waits: somebody may still come for it.
  package func mayBeTrimmed(_ configuration: BrokerConfiguration, nowMs: Int64) -> Bool {
    MaintenanceSchedule.isDue(idleSinceMs, everyMs: configuration.retentionCheckInterval.milliseconds, nowMs: nowMs)
  }

  private func isTrimmable(
    _ policies: EffectivePolicies, _ configuration: BrokerConfiguration, nowMs: Int64
  ) -> Bool {
    mayBeTrimmed(configuration, nowMs: nowMs)
      && log.isTrimmable(TopicLoader.logConfiguration(policies), ignoring: Topic.progressCursorName, nowMs: nowMs)
  }

  /// The bytes of the messages from the slowest cursor to the end.
  package var backlogSize: Int64 {
    log.cursors.filter { Self.isSubscription($0.key) || Topic.isReplicatorCursor($0.key) }
      .map(\.value.messageBacklog.bytes).max() ?? 0
  }
}

extension BacklogQuota {
  /// Whether subscriptions lose what is beyond the limit; otherwise producers wait, and nothing is to be done without one.
  var evicts: Bool { policy == .consumerBacklogEviction }
}

extension EffectivePolicies {
  /// The age in milliseconds at which unacknowledged messages are dropped; nil for never.
  var oldestBacklogMs: Int64? {
    var seconds: [Int] = []
    if messageTTLSeconds > 0 { seconds.append(messageTTLSeconds) }
    if let quota = backlogQuotas[BacklogQuota.messageAge], quota.evicts, quota.limitTime > 0 {
      seconds.append(quota.limitTime)
    }
    return seconds.min().map { Int64(min($0, Int(Int32.max))) * 1000 }
  }

  /// Whether a subscription has been without a consumer for too long, or it is yet to be written down since when.
  func isExpired(_ cursor: StoredLog.Cursor, nowMs: Int64) -> Bool {
    guard subscriptionExpirationMinutes > 0, cursor.properties[.replicated] != 1 else {
      return false
    }
    guard let since = cursor.properties[.idleSinceMs] else { return true }
    return since <= nowMs - Int64(subscriptionExpirationMinutes) * 60_000
  }

  /// Whether no subscription keeps a topic from being deleted for want of use.
  func isLeft(by subscriptions: [StoredLog.Cursor]) -> Bool {
    deletesCaughtUp ? subscriptions.allSatisfy { $0.backlogEntries == 0 } : subscriptions.isEmpty
  }

  /// Whether a topic that has neither clients nor subscriptions since then is deleted.
  package func givesUp(idleSinceMs: Int64, nowMs: Int64) -> Bool {
    deletesInactive && retentionTimeMinutes == 0 && protectionMs == nil && nowMs - idleSinceMs >= inactiveMs
  }

  /// How long a topic must be without clients to be inactive.
  var inactiveMs: Int64 { Int64(min(inactiveSeconds, Int(Int32.max))) * 1000 }
}
