extension MetricGroup {
  static let brokerTotals: MetricGroup = MetricGroup(
    title: "Broker totals",
    note: "Each broker reports totals over the topics that it owns.",
    labels: ["cluster"],
    metrics: [
      .gauge("pulsar_version_info", "Always 1. The version label contains Meridian's version.", labels: ["version"]),
      .gauge(
        "pulsar_topics_count", "Number of topics of the namespace that are owned by this broker.", labels: ["namespace"]
      ),
      .gauge("pulsar_broker_topics_count", "Topics that the broker owns."),
      .gauge("pulsar_broker_subscriptions_count", "Subscriptions of the broker's topics."),
      .gauge("pulsar_broker_producers_count", "Producers connected to the broker."),
      .gauge("pulsar_broker_consumers_count", "Consumers connected to the broker."),
      .gauge("pulsar_broker_rate_in", "Messages per second published to the broker."),
      .gauge("pulsar_broker_rate_out", "Messages per second delivered by the broker."),
      .gauge("pulsar_broker_throughput_in", "Bytes per second published to the broker."),
      .gauge("pulsar_broker_throughput_out", "Bytes per second delivered by the broker."),
      .counter("pulsar_broker_in_bytes_total", "Bytes published to the topics that are loaded on the broker."),
      .counter("pulsar_broker_out_bytes_total", "Bytes delivered from the topics that are loaded on the broker."),
      .gauge("pulsar_broker_storage_size", "Bytes stored for the broker's topics, not counting replicas."),
      .gauge(
        "pulsar_broker_storage_logical_size",
        "Bytes stored for the broker's topics. Always equal to pulsar_broker_storage_size."),
      .gauge("pulsar_broker_msg_backlog", "Unacknowledged entries, summed over all subscriptions."),
      .gauge("pulsar_ml_cache_used_size", "Bytes in the broker's entry cache."),
      .gauge(
        "pulsar_ml_cache_hits_rate", "Entries per second read from the entry cache, averaged over the last minute."),
      .gauge(
        "pulsar_ml_cache_hits_throughput", "Bytes per second read from the entry cache, averaged over the last minute."),
      .gauge("pulsar_ml_cache_misses_rate", "Entries per second read from bookies, averaged over the last minute."),
      .gauge("pulsar_ml_cache_misses_throughput", "Bytes per second read from bookies, averaged over the last minute."),
      .gauge("pulsar_ml_cache_evictions", "Evictions from the entry cache in the last minute."),
      .gauge(
        "meridian_broker_up",
        """
        1 if the broker responded to the request for its metrics, otherwise 0. Reported only by \
        /metrics?scope=region.
        """,
        labels: ["broker"]),
    ])

  static let brokerRequests: MetricGroup = MetricGroup(
    title: "Broker connections and requests",
    note: "Reported by each broker.",
    labels: ["cluster"],
    metrics: [
      .gauge("pulsar_active_connections", "Number of client connections that are currently open."),
      .counter("pulsar_connection_created_total_count", "Client connections opened."),
      .counter("pulsar_connection_create_success_count", "Client connections accepted."),
      .counter("pulsar_connection_create_fail_count", "Client connections rejected."),
      .counter("pulsar_authentication_success_total", "Successful authentications."),
      .counter("pulsar_authentication_failures_total", "Failed authentications."),
      .counter(
        "meridian_authorization_failures_total",
        "Number of requests denied because the client's role lacks a permission."),
      .counter(
        "meridian_audit_lost_lines_total",
        "Audit records that could not be written. Reported only when the audit log is enabled."),
      .latency("pulsar_broker_publish_latency", "Time to store a published message, in milliseconds."),
      .latency(
        "meridian_txn_commit_latency",
        "Duration of the successful commits of this broker's clients, in milliseconds. Only with transactions enabled."),
      .latency("pulsar_broker_lookup", "Duration of successful topic lookups, in milliseconds."),
      .counter("pulsar_broker_lookup_answers_total", "Successful topic lookups."),
      .counter("pulsar_broker_lookup_failures_total", "Failed topic lookups."),
      .gauge("pulsar_broker_lookup_pending_requests", "Topic lookups in progress."),
      .latency("pulsar_topic_load_times", "Time to load a topic, in milliseconds."),
      .counter("pulsar_topic_load_failed_count", "Number of failed attempts to load a topic."),
      .gauge("pulsar_broker_topic_load_pending_requests", "Number of topics that are currently being loaded."),
    ])

  static let ownership: MetricGroup = MetricGroup(
    title: "Bundle ownership and load balancing",
    note: """
      Reported by `meridian broker`, but not by `meridian standalone`. The bandwidth metrics require \
      `loadBalancerOverrideBrokerNicSpeedGbps`.
      """,
    labels: ["cluster"],
    metrics: [
      .gauge("meridian_broker_has_session", "1 if the broker has a session with the metadata store, otherwise 0."),
      .gauge("meridian_broker_is_leader", "1 if the broker is the region's leader, otherwise 0."),
      .gauge("meridian_broker_bundles", "Bundles that the broker owns."),
      .gauge("meridian_region_bundles_without_owner", "Bundles in the region that no broker owns."),
      .counter("meridian_broker_bundles_handed_over_total", "Bundles that the broker transferred to another broker."),
      .counter("pulsar_lb_unload_bundle_count", "Bundles moved by load shedding while this broker was the leader."),
      .counter(
        "pulsar_lb_unload_broker_count", "Number of times that this broker, as the leader, started load shedding."),
      .counter("pulsar_lb_bundles_split_count", "Number of bundles that were split automatically."),
      .gauge("pulsar_lb_cpu_usage", "CPU usage of the broker, in percent of all CPUs."),
      .gauge("pulsar_lb_memory_usage", "Memory usage of the broker, in percent of its limit."),
      .gauge("pulsar_lb_bandwidth_in_usage", "Publish throughput, in percent of the configured network speed."),
      .gauge("pulsar_lb_bandwidth_out_usage", "Delivery throughput, in percent of the configured network speed."),
    ])

  static let process: MetricGroup = MetricGroup(
    title: "Process",
    note: "Reported by brokers and bookies, unless the description says otherwise.",
    labels: [],
    metrics: [
      .gauge("process_resident_memory_bytes", "Resident memory of the process, in bytes."),
      .gauge("meridian_heap_used_bytes", "Heap memory in use, in bytes."),
      .gauge(
        "meridian_heap_held_bytes", "Heap memory that is free but not yet returned to the operating system, in bytes."),
      .gauge("meridian_metadata_bytes", "Database size of the fullest etcd member, in bytes."),
      .gauge("meridian_metadata_quota_bytes", "Storage quota of the fullest etcd member, in bytes."),
      .gauge(
        "meridian_certificate_expiry_timestamp_seconds",
        "Time at which the certificate expires, in seconds since the Unix epoch.", labels: ["role", "file"]),
      .counter(
        "meridian_limit_refusals_total",
        """
        Number of requests or connections rejected, for each limit. Proxies also report this metric, but only \
        brokers add the cluster label.
        """,
        labels: ["cluster", "limit"]),
      .counter(
        "meridian_invariant_violations_total",
        """
        Number of topics that the broker fenced because an invariant was violated. Any value above 0 is a bug; see \
        the log.
        """),
      .counter(
        "meridian_illegal_events_total",
        """
        Number of internal events that occurred in an unexpected state. Any value above 0 is a bug; see the log. \
        Bookies also report this metric.
        """),
    ])

  static let proxy: MetricGroup = MetricGroup(
    title: "Proxy",
    note: "Reported by `meridian proxy`.",
    labels: [],
    metrics: [
      .gauge("pulsar_proxy_active_connections", "Number of client connections that are currently open."),
      .counter("pulsar_proxy_new_connections_total", "Client connections accepted."),
      .counter("pulsar_proxy_rejected_connections_total", "Client connections rejected by a connection limit."),
      .counter("pulsar_proxy_binary_ops_total", "Pulsar protocol commands received from clients."),
      .counter("pulsar_proxy_lookup_requests_total", "Topic lookups received."),
      .counter("pulsar_proxy_partitions_metadata_requests_total", "Partition metadata requests received."),
      .counter("pulsar_proxy_get_topics_of_namespace_requests_total", "Topic list requests received."),
      .counter("pulsar_proxy_rejected_lookup_requests_total", "Topic lookups rejected. Always 0."),
      .counter(
        "pulsar_proxy_rejected_partitions_metadata_requests_total", "Partition metadata requests rejected. Always 0."),
      .counter(
        "pulsar_proxy_rejected_get_topics_of_namespace_requests_total", "Topic list requests rejected. Always 0."),
      .counter("jetty_requests_total", "HTTP requests received."),
    ])
}
