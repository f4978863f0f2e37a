import Catalog
import EventLoops
import Statistics
import Subscriptions
import TopicLog

extension StalledConsumer {
  private static let leastMs: Int64 = 5000

  /// The consumers of a replicated topic that may be discarding every message, and the subscriptions that cannot read
  /// or have dropped chunks. On the topic's loop.
  static func all(in topic: Topic) -> [StalledConsumer] {
    var all: [StalledConsumer] = []
    for subscription in topic.subscriptions.values {
      // Reads are retried only while a consumer waits.
      guard let failure = subscription.readFailure, failure.lastMs - failure.firstMs >= leastMs,
        WallClock.nowMs() - failure.lastMs < 60_000
      else { continue }
      var stalled: StalledConsumer = StalledConsumer(
        topic: topic.name.description, subscription: subscription.name, consumer: "", address: "",
        seconds: (failure.lastMs - failure.firstMs) / 1000)
      stalled.readFailure = String(failure.reason.prefix(300))
      all.append(stalled)
    }
    for subscription in topic.subscriptions.values {
      guard let atMs: Int64 = subscription.droppedChunksAtMs else { continue }
      var dropped: StalledConsumer = StalledConsumer(
        topic: topic.name.description, subscription: subscription.name, consumer: "", address: "",
        seconds: max(0, WallClock.nowMs() - max(0, atMs)) / 1000)
      dropped.droppedChunksAtMs = atMs
      all.append(dropped)
    }
    for subscription in topic.subscriptions.values
    where subscription.type == .exclusive || subscription.type == .failover {
      for consumer in subscription.consumers where !consumer.hasAcknowledged {
        guard let epoch = consumer.options.idEpoch, let sinceMs = consumer.firstSentMs else { continue }
        let waitedMs: Int64 = WallClock.nowMs() - sinceMs
        guard waitedMs >= leastMs, subscription.cursor.firstMessage != nil, mayHaveFallen(to: epoch, in: topic) else {
          continue
        }
        all.append(
          StalledConsumer(
            topic: topic.name.description, subscription: subscription.name, consumer: consumer.name,
            address: consumer.options.address, seconds: waitedMs / 1000))
      }
    }
    return all
  }

  /// An active region's epoch is above all IDs, except those that were raised for a subscription or are of an earlier cycle.
  private static func mayHaveFallen(to epoch: Int, in topic: Topic) -> Bool {
    guard let home = topic.fence?.home, home.region != nil else {
      return !topic.policies.plan.remoteClusters.isEmpty || !topic.watermarks.isEmpty
    }
    // Without voters, a region that does not answer may have begun a later epoch.
    if !topic.lease.terms.needsLease, topic.replicators.all.contains(where: { $0.progress?.reason.isEmpty == false }) {
      return true
    }
    let mayBeRaised: Bool = epoch != home.epoch || home.previous == nil && home.takeover != nil
    return mayBeRaised || home.epochsLeft == 0 || home.epoch >= NamespaceHome.epochsPerCycle
  }
}
