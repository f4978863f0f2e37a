import Access
import Catalog
import Compaction
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TopicLog
import Transactions

/// The facts about one topic that the health report of a mesh needs.
package struct TopicInventory: Sendable {
  /// The last entry that the topic received from one incarnation of another region.
  package struct Origin: Sendable {
    package let key: OriginKey
    package let position: OriginPosition
    /// When the origin stored that entry, by the origin's clock.
    package let storedAtMs: Int64
    package let hasStream: Bool
  }

  package let name: TopicName
  /// Whether retention or a durable subscription keeps messages.
  package let keepsMessages: Bool
  /// The regions that have a replication cursor but no replicator.
  package let unservedCursors: [String]
  package let inboundGaps: [InboundGaps]
  package var origins: [Origin] = []
  /// The oldest stored entry, or the end of the view before it; it changes when the log is trimmed.
  package var firstEntry: OriginPosition?
  /// The copies of its replicated subscriptions, in all destinations.
  package var copies: [SubscriptionCopyStats] = []
  /// For each destination, the number of durable subscriptions that have no copy there. Zero is left out.
  package var uncopied: [(region: String, count: Int)] = []
  package var quorum: ReplicationQuorumStats?
  package var relays: [RelayStats] = []
  package var stalledConsumers: [StalledConsumer] = []
  package var stuckProducers: [StuckProducer] = []
  /// They count as abandoned once they stop changing.
  package var inheritedTransactions: [AbandonedTransaction] = []
}

extension IdleTopic {
  /// Watermarks are not included, because they are known only once the topic is loaded.
  package func inventory(_ name: TopicName, plan: ReplicationPlan?, hasRetention: Bool) -> TopicInventory {
    TopicInventory(
      name: name, keepsMessages: hasRetention || !subscriptions.isEmpty || log.cursors[CompactionCursor.name] != nil,
      unservedCursors: log.cursors.compactMap { Topic.cluster(ofCursor: $0.key) }.filter {
        plan?.remoteClusters.contains($0) == false
      },
      inboundGaps: InboundGaps.all(of: name, in: log.cursors[Topic.progressCursorName]?.properties ?? [:]))
  }
}

extension Topic {
  /// Call it on the topic's loop. It does not count as a use of the topic.
  package var inventory: TopicInventory {
    eventLoop.assertInEventLoop()
    let watermarks = writer.origins
    var inventory = TopicInventory(
      name: name,
      keepsMessages: sharedPolicies.value.retentionTimeMinutes != 0
        || subscriptions.values.contains(where: \.isDurable) || compactor.hasCursor,
      unservedCursors: log.cursors.values.compactMap { Self.cluster(ofCursor: $0.name) }.filter {
        !sharedPolicies.value.plan.remoteClusters.contains($0) && !replicators.clusters.contains($0)
      },
      inboundGaps: InboundGaps.all(of: name, in: progressCursor.properties),
      origins: watermarks.persisted.filter { !$0.key.isPulsar && $0.value > OriginPosition.none }.map { key, position in
        .init(
          key: key, position: position, storedAtMs: watermarks.stamp(key).storedAtMs,
          hasStream: inbound.stream(of: key) != nil)
      },
      firstEntry: (history.viewThrough ?? log.firstPosition).map {
        OriginPosition(ledgerID: $0.ledgerID, entryID: $0.entryID)
      })
    inventory.quorum = quorumStats
    inventory.relays = relayStats
    inventory.stalledConsumers = StalledConsumer.all(in: self)
    // A rejected replica shows as a blocked link.
    inventory.stuckProducers = admission.rejections.stuck(nowMs: WallClock.nowMs()).filter {
      !$0.producer.hasPrefix(Self.replicatorPrefix)
    }.map {
      StuckProducer(topic: name.description, producer: $0.producer, reason: $0.reason)
    }
    inventory.inheritedTransactions = inheritedTransactions
    let durable = subscriptions.values.count { $0.isDurable }
    for region in sharedPolicies.value.plan.remoteClusters where durable > 0 {
      let copies = subscriptionSync.copies(in: region)
      inventory.copies += copies
      if copies.count < durable { inventory.uncopied.append((region, durable - copies.count)) }
    }
    return inventory
  }
}
