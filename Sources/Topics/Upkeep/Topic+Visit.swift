import Catalog
import EventLoops
import Telemetry
import TopicLog

extension Topic {
  /// Does at once what a topic does from time to time, for one that was loaded for nothing else.
  package func lookAfter() async {
    do {
      let nowMs = WallClock.nowMs()
      for expired in try await onLoop({ $0.expiredSubscriptions(nowMs: nowMs) }) {
        try await deleteSubscription(expired.name, force: false)
      }
      let (policies, subscriptions) = try await onLoop { ($0.policies, $0.durableSubscriptions) }
      if let limitMs = policies.oldestBacklogMs {
        for subscription in subscriptions { try await subscription.expireMessages(storedBeforeMs: nowMs - limitMs) }
      }
      if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage], quota.evicts, quota.limitSize >= 0 {
        try await evictBacklog(keeping: quota.limitSize)
      }
      await compactIfDue()
      // What all have acknowledged is deleted once that is saved.
      try await saveSnapshot()
      for subscription in subscriptions { try await subscription.cursor.flush() }
      try await log.trim()
      await log.offloadDue()
    } catch {
      logger.debug("topic maintenance failed", metadata: ["reason": "\(error)"])
    }
  }
}
