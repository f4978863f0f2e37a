import Subscriptions
import Catalog
import Compaction
import Telemetry
import TopicLog

/// What happens when too much is stored that nobody has consumed, or for too long. Replicators' cursors count, but are
/// never moved (ARCHITECTURE.md, R8); readers hold nothing back.
extension Topic {
  /// Bytes that the slowest cursor still needs, replicators included.
  var backlogSize: Int64 {
    slowestCursor.map { log.sizeInBytes(from: log.position(after: $0.markDelete)) } ?? 0
  }

  var slowestCursor: TopicCursor? {
    log.cursors.values.filter { $0.isDurable && $0.name != Self.progressCursorName && $0.name != CompactionCursor.name }
      .min { $0.markDelete < $1.markDelete }
  }

  /// What a producer that comes now is refused for. Looked at anew: the backlog may have gone a moment ago.
  func exceededQuota(nowMs: Int64) -> BacklogQuota.Policy? {
    if backlog.blockingPolicy != nil { checkBacklogQuotas(nowMs: nowMs) }
    return backlog.blockingPolicy
  }

  package func checkBacklogQuotas(nowMs: Int64) {
    let type = BacklogQuota.destinationStorage
    if let quota = policies.backlogQuotas[type], quota.limitSize >= 0 {
      let isOver = backlogSize >= quota.limitSize
      enforce(quota, type, isOver: isOver) { $0.evictSoon(keeping: quota.limitSize) }
    } else {
      backlog.clear(type)
    }
    guard let quota = policies.backlogQuotas[BacklogQuota.messageAge], quota.limitTime > 0 else {
      backlog.clear(BacklogQuota.messageAge)
      return
    }
    guard let next = backlogStart?.position else {
      return enforce(quota, BacklogQuota.messageAge, isOver: false) { _ in }
    }
    // While producers are kept out, every tick counts.
    let isExceeded = backlog.exceeds(BacklogQuota.messageAge)
    let intervalMs = isExceeded ? 0 : configuration.backlogQuotaCheckInterval.milliseconds
    guard maintenance.takeTurn(.backlogAge, everyMs: intervalMs, nowMs: nowMs) else { return }
    checkAge(of: next, quota, nowMs: nowMs)
  }

  private func enforce(_ quota: BacklogQuota, _ type: String, isOver: Bool, evict: (Topic) -> Void) {
    guard isOver, quota.policy != .consumerBacklogEviction else {
      backlog.clear(type)
      if isOver { evict(self) }
      return
    }
    guard backlog.markExceeded(type, policy: quota.policy) else { return }
    logger.warning("backlog quota exceeded; disconnecting producers", metadata: ["quota": "\(type)"])
    for producer in producers.values where producer.kind == .client { disconnect(producer) }
  }

  // MARK: Size

  private func evictSoon(keeping limit: Int64) {
    guard !maintenance.isRunning(.eviction) else { return }
    maintenance.begin(.eviction)
    Task(on: eventLoop) { [self] in
      do {
        try await evictBacklog(keeping: limit)
      } catch {
        logger.debug("failed to evict backlog", metadata: ["reason": "\(error)"])
      }
      await perform { $0.maintenance.end(.eviction) }
    }
  }

  /// Moves subscriptions forward until the rest fits, by half of what they have at a time.
  func evictBacklog(keeping limit: Int64) async throws {
    while true {
      let slow = try await onLoop { topic in
        topic.durableSubscriptions.filter {
          $0.backlogEntries > 0 && topic.log.sizeInBytes(from: topic.log.position(after: $0.markDelete)) >= limit
        }.map { ($0, Int(clamping: $0.backlogEntries / 2 + 1)) }
      }
      guard !slow.isEmpty else { return }
      for (subscription, count) in slow { try await subscription.evict(count) }
    }
  }

  // MARK: Age

  /// Reads the oldest entry that a cursor still needs: its age decides.
  private func checkAge(of oldest: Position, _ quota: BacklogQuota, nowMs: Int64) {
    maintenance.begin(.backlogAge)
    log.read(from: oldest, maxEntries: 1, maxBytes: 1) { [weak self] result in
      guard let self else { return }
      maintenance.end(.backlogAge)
      // It may have been acknowledged meanwhile.
      guard state == .open, let entry = try? result.get().first, let slowest = slowestCursor?.markDelete,
        slowest < entry.position
      else { return }
      let storedMs = EntryTime.storedMs(entry.payload)
      let ageMs = max(0, nowMs - storedMs)
      backlog.record(BacklogAge(position: entry.position, storedMs: storedMs, readAtMs: nowMs))
      let limitMs = Int64(min(quota.limitTime, Int(Int32.max))) * 1000
      enforce(quota, BacklogQuota.messageAge, isOver: ageMs >= limitMs) { $0.expire(before: nowMs - limitMs) }
    }
  }
}
