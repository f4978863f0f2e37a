import Catalog
import TopicLog

extension Topic {
  /// When the topic was last used; nil if it must stay loaded. On the topic's loop.
  ///
  /// A replicated topic always stays loaded, because lag reports and failovers read its replicators and watermarks.
  package func unloadableSinceMs(nowMs: Int64) -> Int64? {
    let hasConsumers: Bool = subscriptions.values.contains { !$0.consumers.isEmpty }
    // A consumer that leaves does not record the time.
    if hasConsumers { lastUseMs = nowMs }
    guard state == .open, !lifecycle.isReserved, producers.isEmpty, openingSubscriptions.isEmpty,
      !hasConsumers,
      !maintenance.hasRunningJob, log.offloadStatus != .running, compaction?.isUnfinished != true,
      regionsToAsk.isEmpty, sendingRegions.isEmpty, fence == nil
    else { return nil }
    return max(lastUseMs, traffic.lastPublishMs)
  }
}
