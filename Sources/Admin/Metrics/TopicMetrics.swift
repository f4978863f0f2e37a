import Statistics
import Catalog

/// Pulsar's metrics of topics, subscriptions and replicators, made from stats.
struct TopicMetrics {
  typealias Label = MetricSample.Label

  var cluster: String
  /// Stored topics that are not loaded.
  var idle: [TopicName: TopicStats]
  /// Whether each consumer has series of its own.
  var showsConsumers = false
  private(set) var samples: [MetricSample] = []

  init(cluster: String, idle: [TopicName: TopicStats] = [:]) {
    self.cluster = cluster
    self.idle = idle
  }

  private mutating func add(
    _ name: String, _ value: some BinaryInteger, _ labels: [Label], _ kind: MetricSample.Kind = .gauge
  ) {
    samples.append(MetricSample("pulsar_\(name)", Double(value), labels: labels, kind: kind))
  }

  private mutating func add(_ name: String, _ value: Double, _ labels: [Label], _ kind: MetricSample.Kind = .gauge) {
    samples.append(MetricSample("pulsar_\(name)", value, labels: labels, kind: kind))
  }

  private mutating func add(_ name: String, _ value: Bool, _ labels: [Label]) {
    add(name, value ? 1 : 0, labels)
  }

  /// The statistics have -1 both for an unknown age and for an empty backlog.
  private static func backlogAge(_ stats: TopicStats) -> Int64 {
    max(stats.oldestBacklogMessageAgeSeconds, stats.backlogSize == 0 ? 0 : -1)
  }

  /// Adds a topic with its subscriptions and replicators; `more` are labels that its namespace wants.
  mutating func add(_ topic: TopicName, _ stats: TopicStats, more: [Label] = []) {
    let labels =
      [Label("cluster", cluster), Label("namespace", topic.namespace.description), Label("topic", topic.description)]
      + more
    let consumers = stats.subscriptions.values.reduce(0) { $0 + $1.consumers.count }
    add("subscriptions_count", stats.summedSubscriptions ?? stats.subscriptions.count, labels)
    add("producers_count", stats.publishers.count, labels)
    samples += ActivityMetrics.topic(stats.activity, labels)
    add("consumers_count", consumers, labels)
    add("rate_in", stats.msgRateIn, labels)
    add("rate_out", stats.msgRateOut, labels)
    add("throughput_in", stats.msgThroughputIn, labels)
    add("throughput_out", stats.msgThroughputOut, labels)
    add("average_msg_size", stats.averageMsgSize, labels)
    add("in_bytes_total", stats.bytesInCounter, labels, .counter)
    add("in_messages_total", stats.msgInCounter, labels, .counter)
    add("out_bytes_total", stats.bytesOutCounter, labels, .counter)
    add("out_messages_total", stats.msgOutCounter, labels, .counter)
    add("storage_size", stats.storageSize, labels)
    add("storage_logical_size", stats.storageSize, labels)
    add("storage_backlog_size", stats.backlogSize, labels)
    add("storage_offloaded_size", stats.offloadedStorageSize, labels)
    add("storage_backlog_quota_limit", stats.backlogQuotaLimitSize, labels)
    add("storage_backlog_quota_limit_time", stats.backlogQuotaLimitTime, labels)
    add("storage_backlog_age_seconds", Self.backlogAge(stats), labels)
    add("msg_backlog", stats.subscriptions.values.reduce(0) { $0 &+ $1.msgBacklog }, labels)
    add("publish_rate_limit_times", stats.publishRateLimitedTimes, labels, .counter)
    add("delayed_message_index_size_bytes", stats.delayedMessageIndexSizeInBytes, labels)
    if let isHolding = stats.backlogQuotaHoldsProducers {
      samples.append(MetricSample("meridian_backlog_quota_holding_producers", isHolding ? 1 : 0, labels: labels))
    }
    samples += TransactionMetrics.topic(stats, labels)
    if let quorum = stats.replicationQuorum { add(quorum, labels) }
    if let entries = stats.compaction.compactedEntries, let size = stats.compaction.compactedSize {
      add("compaction_compacted_entries_count", entries, labels)
      add("compaction_compacted_entries_size", size, labels)
      add("compaction_last_succeed_timestamp", stats.compaction.lastCompactionSucceedTimestamp, labels)
      add("compaction_last_failed_timestamp", stats.compaction.lastCompactionFailedTimestamp, labels)
    }
    for (name, subscription) in stats.subscriptions.sorted(by: { $0.key < $1.key }) {
      add(subscription, labels + [Label("subscription", name)])
    }
    for (remote, replicator) in stats.replication.sorted(by: { $0.key < $1.key }) {
      add(replicator, labels + [Label("remote_cluster", remote)])
    }
    for relay in stats.relays.map(RelayStats.uniting) ?? [] {
      add(relay, labels + [Label("origin_cluster", relay.origin), Label("remote_cluster", relay.to)])
    }
  }

  private mutating func add(_ stats: RelayStats, _ labels: [Label]) {
    samples += [
      MetricSample("meridian_relay_backlog_bytes", Double(stats.backlogBytes), labels: labels),
      MetricSample("meridian_relay_blocked", stats.state == .blocked ? 1 : 0, labels: labels),
      MetricSample("meridian_relay_out_messages_total", Double(stats.msgOutCount), labels: labels, kind: .counter),
      MetricSample("meridian_relay_out_bytes_total", Double(stats.bytesOutCount), labels: labels, kind: .counter),
    ]
  }

  private mutating func add(_ stats: SubscriptionStats, _ labels: [Label]) {
    add("subscription_back_log", stats.msgBacklog, labels)
    add("subscription_back_log_no_delayed", stats.msgBacklogNoDelayed, labels)
    add("subscription_delayed", stats.msgDelayed, labels)
    add("subscription_in_replay", stats.msgInReplay, labels)
    add("subscription_msg_rate_redeliver", stats.msgRateRedeliver, labels)
    add("subscription_unacked_messages", stats.unackedMessages, labels)
    add("subscription_blocked_on_unacked_messages", stats.blockedSubscriptionOnUnackedMsgs, labels)
    add("subscription_msg_rate_out", stats.msgRateOut, labels)
    add("subscription_msg_ack_rate", stats.messageAckRate, labels)
    add("subscription_msg_throughput_out", stats.msgThroughputOut, labels)
    add("subscription_last_expire_timestamp", stats.lastExpireTimestamp, labels)
    add("subscription_last_acked_timestamp", stats.lastAckedTimestamp, labels)
    add("subscription_last_consumed_flow_timestamp", stats.lastConsumedFlowTimestamp, labels)
    add("subscription_last_consumed_timestamp", stats.lastConsumedTimestamp, labels)
    add("subscription_last_mark_delete_advanced_timestamp", stats.lastMarkDeleteAdvancedTimestamp, labels)
    add("subscription_msg_rate_expired", stats.msgRateExpired, labels)
    add("subscription_total_msg_expired", stats.totalMsgExpired, labels, .counter)
    add("subscription_consumers_count", stats.consumers.count, labels)
    for (index, consumer) in stats.consumers.enumerated() where showsConsumers {
      let labels = labels + [Label("consumer_name", consumer.consumerName ?? ""), Label("consumer_id", "\(index)")]
      add("consumer_msg_rate_out", consumer.msgRateOut, labels)
      add("consumer_msg_throughput_out", consumer.msgThroughputOut, labels)
      add("consumer_msg_rate_redeliver", consumer.msgRateRedeliver, labels)
      add("consumer_unacked_messages", consumer.unackedMessages, labels)
      add("consumer_available_permits", consumer.availablePermits, labels)
    }
    add("subscription_delayed_message_index_size_bytes", stats.delayedMessageIndexSizeInBytes, labels)
    for copy in stats.copies ?? [] {
      let labels = labels + [Label("remote_cluster", copy.region)]
      samples += [
        MetricSample("meridian_subscription_copy_stale_seconds", copy.staleSeconds ?? .nan, labels: labels),
        MetricSample("meridian_subscription_copy_would_skip", copy.wouldSkip ? 1 : 0, labels: labels),
      ]
    }
  }

  private mutating func add(_ stats: ReplicationQuorumStats, _ labels: [Label]) {
    samples += [
      MetricSample("meridian_quorum_held_receipts", Double(stats.heldReceipts), labels: labels),
      MetricSample("meridian_quorum_held_seconds", stats.heldSeconds, labels: labels),
      MetricSample("meridian_quorum_holding_producers", stats.isHoldingProducers ? 1 : 0, labels: labels),
      MetricSample("meridian_quorum_not_in_force", stats.isInForce ? 0 : 1, labels: labels),
      MetricSample(
        "meridian_quorum_failed_receipts_total", Double(stats.failedReceipts), labels: labels, kind: .counter),
    ]
  }

  private mutating func add(_ stats: ReplicatorStats, _ labels: [Label]) {
    add("replication_rate_in", stats.msgRateIn, labels)
    add("replication_rate_out", stats.msgRateOut, labels)
    add("replication_throughput_in", stats.msgThroughputIn, labels)
    add("replication_throughput_out", stats.msgThroughputOut, labels)
    add("replication_backlog", stats.replicationBacklog, labels)
    add("replication_rate_expired", stats.msgRateExpired, labels)
    add("replication_connected_count", stats.connected, labels)
    add("replication_disconnected_count", stats.isDisconnected, labels)
    add("replication_delay_in_seconds", stats.replicationDelayInSeconds, labels)
    add("replication_duplicates_total", stats.msgDuplicateCount ?? 0, labels, .counter)
    add("replication_withheld_total", stats.msgDeniedCount ?? 0, labels, .counter)
  }

  /// Adds a topic that is not loaded: what it holds, and nothing of what would happen in it.
  private mutating func addIdle(_ topic: TopicName, _ stats: TopicStats) {
    let labels = [
      Label("cluster", cluster), Label("namespace", topic.namespace.description), Label("topic", topic.description),
    ]
    add("subscriptions_count", stats.summedSubscriptions ?? stats.subscriptions.count, labels)
    add("storage_size", stats.storageSize, labels)
    add("storage_backlog_size", stats.backlogSize, labels)
    add("storage_backlog_age_seconds", Self.backlogAge(stats), labels)
    add("storage_backlog_quota_limit", stats.backlogQuotaLimitSize, labels)
    add("storage_backlog_quota_limit_time", stats.backlogQuotaLimitTime, labels)
    add("msg_backlog", stats.subscriptions.values.reduce(0) { $0 &+ $1.msgBacklog }, labels)
    for (name, subscription) in stats.subscriptions.sorted(by: { $0.key < $1.key }) {
      let labels = labels + [Label("subscription", name)]
      add("subscription_back_log", subscription.msgBacklog, labels)
      add("subscription_back_log_no_delayed", subscription.msgBacklogNoDelayed, labels)
      add("subscription_consumers_count", subscription.consumers.count, labels)
    }
    for (remote, replicator) in stats.replication.sorted(by: { $0.key < $1.key }) {
      let labels = labels + [Label("remote_cluster", remote)]
      add("replication_backlog", replicator.replicationBacklog, labels)
      add("replication_delay_in_seconds", replicator.replicationDelayInSeconds, labels)
    }
  }

  /// Adds the idle topics, and what holds for the whole broker and for its namespaces with `topics`, which are loaded.
  mutating func addSums(_ topics: [(topic: TopicName, stats: TopicStats)]) {
    for (topic, _) in topics { idle[topic] = nil }
    for (topic, stats) in idle.sorted(by: { $0.key < $1.key }) { addIdle(topic, stats) }
    let topics = topics + idle.map { (topic: $0.key, stats: $0.value) }
    var total = TopicStats()
    var subscriptions = 0
    var consumers = 0
    var producers = 0
    var backlog: Int64 = 0
    var topicsByNamespace: [String: Int] = [:]
    for (topic, stats) in topics {
      total.msgRateIn += stats.msgRateIn
      total.msgRateOut += stats.msgRateOut
      total.msgThroughputIn += stats.msgThroughputIn
      total.msgThroughputOut += stats.msgThroughputOut
      total.bytesInCounter &+= stats.bytesInCounter
      total.bytesOutCounter &+= stats.bytesOutCounter
      total.storageSize &+= stats.storageSize
      subscriptions += stats.summedSubscriptions ?? stats.subscriptions.count
      producers += stats.publishers.count
      for subscription in stats.subscriptions.values {
        consumers += subscription.consumers.count
        backlog &+= subscription.msgBacklog
      }
      topicsByNamespace[topic.namespace.description, default: 0] += stats.summedTopics ?? 1
    }
    let labels = [Label("cluster", cluster)]
    add("broker_topics_count", topicsByNamespace.values.reduce(0, +), labels)
    add("broker_subscriptions_count", subscriptions, labels)
    add("broker_producers_count", producers, labels)
    add("broker_consumers_count", consumers, labels)
    add("broker_rate_in", total.msgRateIn, labels)
    add("broker_rate_out", total.msgRateOut, labels)
    add("broker_throughput_in", total.msgThroughputIn, labels)
    add("broker_throughput_out", total.msgThroughputOut, labels)
    add("broker_in_bytes_total", total.bytesInCounter, labels, .counter)
    add("broker_out_bytes_total", total.bytesOutCounter, labels, .counter)
    add("broker_storage_size", total.storageSize, labels)
    add("broker_storage_logical_size", total.storageSize, labels)
    add("broker_msg_backlog", backlog, labels)
    samples += ActivityMetrics.broker(topics.compactMap(\.stats.activity), labels)
    for (namespace, count) in topicsByNamespace.sorted(by: { $0.key < $1.key }) {
      add("topics_count", count, labels + [Label("namespace", namespace)])
    }
  }

  /// The samples with one series for each namespace instead of those of its topics. What has no sum is left out.
  var byNamespace: [MetricSample] {
    var sums: [MetricSample] = []
    var places: [MetricSample: Int] = [:]
    for sample in samples {
      var series = sample
      series.value = 0
      series.labels.removeAll { !["cluster", "namespace", "origin_cluster", "remote_cluster"].contains($0.name) }
      guard let place = places[series] else {
        places[series] = sums.count
        series.value = sample.value
        sums.append(series)
        continue
      }
      // A maximum is unknown if one of its parts is.
      let isMaximum = sample.name.hasSuffix("_seconds") && !sample.value.isNaN && !sums[place].value.isNaN
      sums[place].value = isMaximum ? max(sums[place].value, sample.value) : sums[place].value + sample.value
    }
    return sums.filter { sum in !["_timestamp", "_average_", "_quota_limit"].contains { sum.name.contains($0) } }
  }
}
