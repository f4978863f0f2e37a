import Catalog
import EventLoops
import Telemetry
import TopicLog

extension Topic {
  /// Does the maintenance of a topic that was loaded for nothing else, and returns whether it is to be deleted as inactive.
  /// The caller lifts the log's `trimFloor` afterwards.
  package func visit(idleSinceMs: Int64, including slow: Set<IdleTopic.SlowWork>) async -> Bool {
    await perform { topic in
      topic.maintenance.begin(.visit)
      // As in a loaded topic, acknowledged data stays for one interval: somebody may still come for it.
      let intervalMs: Int64 = topic.configuration.retentionCheckInterval.milliseconds
      if !MaintenanceSchedule.isDue(idleSinceMs, everyMs: intervalMs, nowMs: WallClock.nowMs()) {
        topic.log.trimFloor = .earliest
      }
    }
    await lookAfter(including: slow)
    return await perform { topic in
      let nowMs: Int64 = WallClock.nowMs()
      topic.maintenance.end(.visit)
      if topic.lastUseMs <= topic.createdAtMs { topic.lastUseMs = min(topic.lastUseMs, idleSinceMs) }
      topic.dormancy.visitedMs = nowMs
      topic.dormancy.isKept = topic.policies.givesUp(idleSinceMs: topic.lastUseMs, nowMs: nowMs)
      guard topic.isForsaken(nowMs: nowMs) else { return false }
      topic.log.trimFloor = nil
      return true
    }
  }

  /// Does at once what a topic does from time to time, for one that was loaded for nothing else.
  private func lookAfter(including slow: Set<IdleTopic.SlowWork>) async {
    let nowMs: Int64 = WallClock.nowMs()
    await step("delete expired subscriptions") {
      for expired in try await onLoop({ $0.expiredSubscriptions(nowMs: nowMs) }) {
        try await deleteSubscription(expired.name, force: false)
      }
    }
    let (policies, subscriptions) = await perform { ($0.policies, $0.durableSubscriptions) }
    if let limitMs = policies.oldestBacklogMs { await expireMessages(of: subscriptions, before: nowMs - limitMs) }
    if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage], quota.evicts, quota.limitSize >= 0 {
      await step("evict backlog") { try await evictBacklog(keeping: quota.limitSize) }
    }
    if slow.contains(.compaction) { await compactIfDue() }
    await step("trim the topic's old ledgers") {
      // What all have acknowledged is deleted once that is saved.
      try await saveSnapshot()
      for subscription in subscriptions { try await subscription.cursor.flush() }
      try await log.trim()
    }
    if slow.contains(.offload) { await log.offloadDue() }
  }

  /// A step that fails does not prevent the next ones.
  private func step(_ action: String, _ body: () async throws -> Void) async {
    do { try await body() } catch { await reportFailure(to: action, error) }
  }
}
