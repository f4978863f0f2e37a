extension MetricGroup {
  static let topics: MetricGroup = MetricGroup(
    title: "Topics",
    note: """
      Reported by the broker that owns the topic. Topics that are not loaded report only their size, backlog, quotas \
      and subscriptions. Above 10,000 unloaded topics, a broker sums those of its largest namespaces under the topic \
      name `__unloaded__`. The namespace policy `allowedTopicPropertyKeysForMetrics` adds topic properties as \
      labels.
      """,
    labels: ["cluster", "namespace", "topic"],
    metrics: [
      .gauge("pulsar_subscriptions_count", "Subscriptions of the topic."),
      .gauge("pulsar_producers_count", "Producers connected to the topic."),
      .gauge("pulsar_consumers_count", "Consumers connected to the topic."),
      .gauge("pulsar_rate_in", "Messages per second published to the topic."),
      .gauge("pulsar_rate_out", "Messages per second delivered to the topic's consumers."),
      .gauge("pulsar_throughput_in", "Bytes per second published to the topic."),
      .gauge("pulsar_throughput_out", "Bytes per second delivered to the topic's consumers."),
      .gauge("pulsar_average_msg_size", "Average size of recently published messages, in bytes."),
      .counter("pulsar_in_bytes_total", "Bytes published to the topic since it was loaded."),
      .counter("pulsar_in_messages_total", "Messages published to the topic since it was loaded."),
      .counter("pulsar_out_bytes_total", "Bytes delivered to consumers since the topic was loaded."),
      .counter("pulsar_out_messages_total", "Messages delivered to consumers since the topic was loaded."),
      .gauge("pulsar_msg_backlog", "Unacknowledged entries, summed over the topic's subscriptions."),
      .gauge("pulsar_compaction_compacted_entries_count", "Entries in the topic's compacted view."),
      .gauge("pulsar_compaction_compacted_entries_size", "Size of the topic's compacted view, in bytes."),
      .gauge(
        "pulsar_compaction_last_succeed_timestamp",
        "End of the last successful compaction, in milliseconds since 1970; 0 if there was none."),
      .gauge(
        "pulsar_compaction_last_failed_timestamp",
        "Time of the last failed compaction since the topic was loaded, in milliseconds since 1970; 0 if there was none."
      ),
      .counter("pulsar_publish_rate_limit_times", "Number of times the publish rate limit throttled a producer."),
      .gauge(
        "pulsar_delayed_message_index_size_bytes", "Memory used by the topic's indexes of delayed messages, in bytes."),
    ])

  static let topicStorage: MetricGroup = MetricGroup(
    title: "Topic storage",
    note: """
      As in Pulsar, the `_le_` buckets count the last minute and are not cumulative: a bucket does not include the \
      buckets below it.
      """,
    labels: ["cluster", "namespace", "topic"],
    metrics: [
      .gauge("pulsar_storage_size", "Bytes stored for the topic, not counting replicas."),
      .gauge("pulsar_storage_logical_size", "Bytes stored for the topic. Always equal to pulsar_storage_size."),
      .gauge("pulsar_storage_backlog_size", "Size of the topic's backlog, in bytes."),
      .gauge("pulsar_storage_offloaded_size", "Bytes that have a verified copy in tiered storage."),
      .gauge("pulsar_storage_backlog_quota_limit", "Backlog quota in bytes, or -1 if there is none."),
      .gauge("pulsar_storage_backlog_quota_limit_time", "Backlog quota in seconds, or -1 if there is none."),
      .gauge(
        "meridian_backlog_quota_holding_producers",
        "1 while a backlog quota holds or rejects producers, otherwise 0. Only for loaded topics with a quota."),
      .gauge(
        "pulsar_storage_backlog_age_seconds",
        "Age of the oldest unacknowledged message in seconds: 0 without a backlog, and -1 if it could not be read yet."),
      .gauge("pulsar_storage_write_rate", "Entries per second written to bookies, averaged over the last minute."),
      .gauge("pulsar_storage_read_rate", "Entries per second read from bookies, averaged over the last minute."),
      .gauge("pulsar_storage_write_latency_count", "Entries written in the last minute."),
      .gauge(
        "pulsar_storage_write_latency_sum",
        "Total write latency of the entries written in the last minute, in milliseconds."),
      .gauge("pulsar_storage_write_latency_le_0_5", "Number of writes in the last minute that took at most 0.5 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_1",
        "Number of writes in the last minute that took more than 0.5 ms and at most 1 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_5",
        "Number of writes in the last minute that took more than 1 ms and at most 5 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_10",
        "Number of writes in the last minute that took more than 5 ms and at most 10 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_20",
        "Number of writes in the last minute that took more than 10 ms and at most 20 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_50",
        "Number of writes in the last minute that took more than 20 ms and at most 50 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_100",
        "Number of writes in the last minute that took more than 50 ms and at most 100 ms."
      ),
      .gauge(
        "pulsar_storage_write_latency_le_200",
        "Number of writes in the last minute that took more than 100 ms and at most 200 ms."),
      .gauge(
        "pulsar_storage_write_latency_le_1000",
        "Number of writes in the last minute that took more than 200 ms and at most 1000 ms."),
      .gauge(
        "pulsar_storage_write_latency_overflow", "Number of writes in the last minute that took more than 1000 ms."),
      .gauge("pulsar_entry_size_count", "Entries written in the last minute."),
      .gauge("pulsar_entry_size_sum", "Bytes written in the last minute."),
      .gauge("pulsar_entry_size_le_128", "Entries of at most 128 bytes written in the last minute."),
      .gauge("pulsar_entry_size_le_512", "Entries of more than 128 and at most 512 bytes written in the last minute."),
      .gauge(
        "pulsar_entry_size_le_1_kb", "Entries of more than 512 bytes and at most 1 KiB written in the last minute."),
      .gauge("pulsar_entry_size_le_2_kb", "Entries of more than 1 KiB and at most 2 KiB written in the last minute."),
      .gauge("pulsar_entry_size_le_4_kb", "Entries of more than 2 KiB and at most 4 KiB written in the last minute."),
      .gauge("pulsar_entry_size_le_16_kb", "Entries of more than 4 KiB and at most 16 KiB written in the last minute."),
      .gauge(
        "pulsar_entry_size_le_100_kb", "Entries of more than 16 KiB and at most 100 KiB written in the last minute."),
      .gauge("pulsar_entry_size_le_1_mb", "Entries of more than 100 KiB and at most 1 MiB written in the last minute."),
      .gauge("pulsar_entry_size_overflow", "Entries of more than 1 MiB written in the last minute."),
    ])

  static let subscriptions: MetricGroup = MetricGroup(
    title: "Subscriptions",
    note: "Timestamps are in milliseconds since the Unix epoch.",
    labels: ["cluster", "namespace", "topic", "subscription"],
    metrics: [
      .gauge(
        "pulsar_subscription_back_log", "Entries that the subscription has not acknowledged. A batch is one entry."),
      .gauge("pulsar_subscription_back_log_no_delayed", "Backlog of the subscription, excluding delayed messages."),
      .gauge("pulsar_subscription_delayed", "Delayed messages that are not yet due."),
      .gauge("pulsar_subscription_in_replay", "Messages waiting for redelivery."),
      .gauge("pulsar_subscription_msg_rate_redeliver", "Messages redelivered per second."),
      .gauge("pulsar_subscription_unacked_messages", "Messages delivered to consumers and not yet acknowledged."),
      .gauge(
        "pulsar_subscription_blocked_on_unacked_messages",
        "1 if delivery is paused because of too many unacknowledged messages, otherwise 0."),
      .gauge("pulsar_subscription_msg_rate_out", "Messages per second delivered to the subscription's consumers."),
      .gauge("pulsar_subscription_msg_ack_rate", "Messages acknowledged per second."),
      .gauge("pulsar_subscription_msg_throughput_out", "Bytes per second delivered to the subscription's consumers."),
      .gauge("pulsar_subscription_last_expire_timestamp", "Time at which messages last expired."),
      .gauge("pulsar_subscription_last_acked_timestamp", "Time of the last acknowledgement."),
      .gauge(
        "pulsar_subscription_last_consumed_flow_timestamp", "Time at which a consumer last requested more messages."),
      .gauge("pulsar_subscription_last_consumed_timestamp", "Time of the last delivery."),
      .gauge(
        "pulsar_subscription_last_mark_delete_advanced_timestamp",
        "Time at which the mark-delete position last advanced."),
      .gauge("pulsar_subscription_msg_rate_expired", "Messages expired per second."),
      .counter("pulsar_subscription_total_msg_expired", "Messages expired since the topic was loaded."),
      .gauge("pulsar_subscription_consumers_count", "Consumers connected to the subscription."),
      .gauge(
        "pulsar_subscription_delayed_message_index_size_bytes",
        "Memory used by the subscription's index of delayed messages, in bytes."),
    ])

  static let consumers: MetricGroup = MetricGroup(
    title: "Consumers",
    note: "Reported only with `exposeConsumerLevelMetricsInPrometheus=true`.",
    labels: ["cluster", "namespace", "topic", "subscription", "consumer_name", "consumer_id"],
    metrics: [
      .gauge("pulsar_consumer_msg_rate_out", "Messages per second delivered to the consumer."),
      .gauge("pulsar_consumer_msg_throughput_out", "Bytes per second delivered to the consumer."),
      .gauge("pulsar_consumer_msg_rate_redeliver", "Messages per second redelivered at the consumer's request."),
      .gauge("pulsar_consumer_unacked_messages", "Messages delivered to the consumer and not yet acknowledged."),
      .gauge("pulsar_consumer_available_permits", "Messages that the consumer has requested and not yet received."),
    ])
}
