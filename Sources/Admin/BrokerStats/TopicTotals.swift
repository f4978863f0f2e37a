import Bytes
import Statistics

/// The summed statistics of some topics. Its JSON is Pulsar's `NamespaceBundleStats`.
struct TopicTotals: Encodable {
  private enum CodingKeys: CodingKey {
    case topics, producerCount, consumerCount, msgRateIn, msgRateOut, msgThroughputIn, msgThroughputOut
  }

  private(set) var topics: Int = 0
  private(set) var producerCount: Int = 0
  private(set) var consumerCount: Int = 0
  private(set) var msgRateIn: Double = 0
  private(set) var msgRateOut: Double = 0
  private(set) var msgThroughputIn: Double = 0
  private(set) var msgThroughputOut: Double = 0
  private var subscriptions: Int = 0
  private var replicators: Int = 0
  private var storageSize: Int64 = 0
  private var backlog: Int64 = 0
  private var replicationBacklog: Int64 = 0
  private var replicationDelaySeconds: Int64 = 0

  mutating func add(_ stats: TopicStats) {
    topics += 1
    producerCount += stats.publishers.count
    msgRateIn += stats.msgRateIn
    msgRateOut += stats.msgRateOut
    msgThroughputIn += stats.msgThroughputIn
    msgThroughputOut += stats.msgThroughputOut
    storageSize += stats.storageSize
    for subscription in stats.subscriptions.values {
      subscriptions += 1
      consumerCount += subscription.consumers.count
      backlog += subscription.msgBacklog
    }
    for replicator in stats.replication.values {
      replicators += 1
      replicationBacklog += replicator.replicationBacklog
      replicationDelaySeconds = max(replicationDelaySeconds, replicator.replicationDelayInSeconds)
    }
  }

  /// Under the names that Pulsar's monitoring metrics have for a namespace.
  var metrics: [String: Double] {
    [
      "brk_in_rate": msgRateIn, "brk_in_tp_rate": msgThroughputIn,
      "brk_out_rate": msgRateOut, "brk_out_tp_rate": msgThroughputOut,
      "brk_no_of_producers": Double(producerCount), "brk_no_of_consumers": Double(consumerCount),
      "brk_no_of_subscriptions": Double(subscriptions), "brk_no_of_replicators": Double(replicators),
      "brk_storage_size": Double(storageSize), "brk_msg_backlog": Double(backlog),
      "brk_replication_backlog": Double(replicationBacklog),
      "brk_max_replication_delay_second": Double(replicationDelaySeconds),
    ]
  }
}
