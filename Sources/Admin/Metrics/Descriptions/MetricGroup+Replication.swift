extension MetricGroup {
  static let links: MetricGroup = MetricGroup(
    title: "Replication links",
    note: """
      Each broker reports outbound link metrics for the topics that it owns. For a region's total, sum counts and \
      rates across brokers, and take the maximum of durations. A value that is not known is `NaN`.
      """,
    labels: ["cluster", "remote_cluster"],
    metrics: [
      .gauge(
        "meridian_link_up",
        "1 if the link to the remote region is connected, otherwise 0. Absent for a region that is reached only through relays."
      ),
      .gauge("meridian_link_relays", "Number of relays on the path to the remote region; 0 on the direct link."),
      .gauge(
        "meridian_link_behind_seconds",
        "Replication lag: age of the oldest message that the remote region has not stored, in seconds."),
      .gauge(
        "meridian_link_behind_messages",
        "Replication backlog: upper bound on the messages that the remote region has not stored."),
      .gauge(
        "meridian_link_behind_bytes",
        "Replication backlog: upper bound on the bytes that the remote region has not stored."),
      .gauge(
        "meridian_link_in_bytes_per_second",
        "Bytes per second published in this region to the topics that are replicated to the remote region."),
      .gauge("meridian_link_out_bytes_per_second", "Bytes per second acknowledged by the remote region."),
      .gauge(
        "meridian_link_round_trip_seconds",
        "Round-trip time to the remote region, in seconds, as measured by heartbeats."),
      .gauge(
        "meridian_link_clock_skew_seconds",
        "Estimated clock offset of the remote region (remote minus local), in seconds."),
      .gauge("meridian_link_in_flight_bytes", "Bytes sent to the remote region and not yet acknowledged."),
      .gauge("meridian_link_topics", "Number of topics and partitions that are replicated to the remote region."),
      .gauge(
        "meridian_link_pauses",
        "Replication pauses that apply to the link or a part of it. Every broker reports the region's number."),
      .gauge("meridian_link_paused_topics", "Topics and partitions whose replication backlog is held back by a pause."),
      .gauge(
        "meridian_link_canary_failing",
        "1 if the link's canary is failing, otherwise 0. Only the broker that sends the canary reports it."),
      .gauge(
        "meridian_link_canary_latency_seconds",
        "Time from publishing the last delivered canary message to receiving the remote region's receipt."),
      .gauge("meridian_link_canary_age_seconds", "Time since a canary message was last delivered."),
      .gauge(
        "meridian_link_canary_skipped",
        "1 if this broker knows that the link's canary is skipped, otherwise 0. Absent if the canary is disabled."),
      .gauge("meridian_link_blocked_topics", "Topics and partitions whose replication is blocked."),
      .gauge("meridian_link_gaps", "Replication gaps: ranges of messages that the remote region will never receive."),
      .gauge(
        "meridian_link_last_gap_timestamp_seconds",
        "When the newest replication gap was recorded, in seconds since 1970; 0 if there is none."),
    ])

  static let linkTraffic: MetricGroup = MetricGroup(
    title: "Link traffic",
    note: """
      Each broker counts the entries that it has sent since it started, including relayed and resent entries and their \
      framing. TLS and TCP overhead, receipts and control messages are not counted.
      """,
    labels: ["cluster", "namespace", "remote_cluster"],
    metrics: [
      .counter("meridian_link_sent_bytes_total", "Bytes sent to the remote region, before link compression."),
      .counter("meridian_link_wire_bytes_total", "Bytes sent to the remote region, after link compression."),
    ])

  static let relays: MetricGroup = MetricGroup(
    title: "Relays",
    note: "A region that forwards messages reports one series per loaded topic, origin and destination.",
    labels: ["cluster", "namespace", "topic", "origin_cluster", "remote_cluster"],
    metrics: [
      .gauge(
        "meridian_relay_backlog_bytes",
        "Size of the topic from the first message of the origin that the remote region may lack."),
      .gauge("meridian_relay_blocked", "1 if the origin's next message cannot be forwarded, otherwise 0."),
      .counter("meridian_relay_out_messages_total", "Forwarded messages that the remote region has confirmed."),
      .counter("meridian_relay_out_bytes_total", "Forwarded bytes that the remote region has confirmed."),
    ])

  static let failoverEpochs: MetricGroup = MetricGroup(
    title: "Failover epochs",
    note: "Only for namespaces that have failed over. Every broker reports the same value.",
    labels: ["cluster", "namespace"],
    metrics: [.gauge("meridian_failover_epochs_left", "Failovers that are possible before the epochs must be reset.")])

  static let autoFailover: MetricGroup = MetricGroup(
    title: "Automatic failover",
    note: """
      Only the leader broker of a region and the witness report these, while they vote on a namespace. \
      `meridian lag` shows which namespaces are affected.
      """,
    labels: ["cluster"],
    metrics: [
      .gauge("meridian_auto_failover_namespaces", "Namespaces that are enforcing or observing.", labels: ["mode"]),
      .gauge("meridian_auto_failover_without_standby", "Namespaces that have no eligible standby."),
      .gauge(
        "meridian_auto_failover_not_ready", "Namespaces in which this voter knows of a problem of a standby or voter."),
      .gauge("meridian_auto_failover_without_lease", "Namespaces that are active in this region and have no lease."),
      .gauge(
        "meridian_auto_failover_damped",
        "Namespaces that have moved so recently that only an outage of 30 s moves them."),
      .gauge("meridian_auto_failover_voter_silent", "1 if the voter does not answer, otherwise 0.", labels: ["voter"]),
      .gauge("meridian_auto_failover_takeover_seconds", "Age of the oldest unfinished takeover; 0 if there is none."),
      .gauge(
        "meridian_auto_failover_last_timestamp_seconds",
        "Unix time at which this region last took over without an operator; 0 if no such decision is known."),
      .gauge(
        "meridian_auto_failover_last_observed_timestamp_seconds",
        "Unix time at which an observing namespace would last have failed over; 0 if no such decision is known."),
      .counter("meridian_auto_failover_decisions_total", "Audited decisions of this voter.", labels: ["kind"]),
    ])

  static let backlogLimits: MetricGroup = MetricGroup(
    title: "Replication backlog limits",
    note: "Only for namespaces with a limit. Every broker reports the region's totals, so do not sum across brokers.",
    labels: ["cluster", "namespace", "remote_cluster"],
    metrics: [
      .gauge("meridian_replication_backlog_limit_bytes", "The size limit, or +Inf if only the age is limited."),
      .gauge("meridian_replication_backlog_limit_used_bytes", "Bytes that count toward the size limit."),
      .gauge(
        "meridian_replication_backlog_limit_seconds_left",
        "Estimated time until the size or age limit is reached; +Inf if the backlog is not growing, NaN if unknown."),
      .gauge(
        "meridian_replication_backlog_limit_reached",
        "1 while the limit holds producers or drops messages, otherwise 0."),
    ])

  static let policyDrift: MetricGroup = MetricGroup(
    title: "Policy drift",
    note: """
      One series per replicated namespace and destination. Every broker reports the region's values, so do not sum \
      across brokers. All grants of one kind count as one policy, and so do all properties and both backlog quotas.
      """,
    labels: ["cluster", "namespace", "remote_cluster"],
    metrics: [
      .gauge(
        "meridian_policy_drift",
        "Namespace policies that differ in the remote region and that neither region overrides; NaN if unknown.")
    ])

  static let failover: MetricGroup = MetricGroup(
    title: "Failover",
    note: """
      The series exist while clients are missing. `kind` is `producer` or `consumer`. Every broker reports the region's \
      values, so do not sum across brokers.
      """,
    labels: ["cluster", "namespace", "kind"],
    metrics: [
      .gauge(
        "meridian_failover_missing_clients",
        "Clients that left another region in the last failover and have not connected to this region.")
    ])

  static let subscriptionCopies: MetricGroup = MetricGroup(
    title: "Replicated subscriptions",
    note: "Brokers report one series per replicated subscription and remote region.",
    labels: ["cluster", "namespace", "topic", "subscription", "remote_cluster"],
    metrics: [
      .gauge(
        "meridian_subscription_copy_stale_seconds",
        "Age of the oldest change of the subscription that the remote region has not confirmed, or NaN if unknown."),
      .gauge(
        "meridian_subscription_copy_would_skip",
        "1 if a consumer that moved to the remote region would miss unacknowledged messages, otherwise 0."),
    ])

  static let quorums: MetricGroup = MetricGroup(
    title: "Replication quorum",
    note: "Reported for the topics of namespaces that have a replication quorum.",
    labels: ["cluster", "namespace", "topic"],
    metrics: [
      .gauge("meridian_quorum_held_receipts", "Entries whose receipts wait for other regions. A batch is one entry."),
      .gauge("meridian_quorum_held_seconds", "How long the oldest held receipt has waited, in seconds."),
      .gauge(
        "meridian_quorum_holding_producers",
        "1 if a receipt has waited for a second or more, or if the quorum refuses producers, otherwise 0."),
      .gauge(
        "meridian_quorum_not_in_force",
        "1 if the quorum does not apply yet because the topic is replicating an earlier backlog, otherwise 0."),
      .counter(
        "meridian_quorum_failed_receipts_total", "Entries that got an error because they can never reach the quorum."),
    ])

  static let replicators: MetricGroup = MetricGroup(
    title: "Replicators",
    note: "Brokers report one series per topic and remote region.",
    labels: ["cluster", "namespace", "topic", "remote_cluster"],
    metrics: [
      .gauge("pulsar_replication_rate_in", "Messages per second received from the remote region."),
      .gauge("pulsar_replication_rate_out", "Messages per second sent to the remote region."),
      .gauge("pulsar_replication_throughput_in", "Bytes per second received from the remote region."),
      .gauge("pulsar_replication_throughput_out", "Bytes per second sent to the remote region."),
      .gauge(
        "pulsar_replication_backlog", "Entries that the remote region has not acknowledged. A batch is one entry."),
      .gauge(
        "pulsar_replication_rate_expired",
        "Rate, in messages per second, at which messages expired before they were replicated."),
      .gauge("pulsar_replication_connected_count", "1 if the replicator is connected, otherwise 0."),
      .gauge(
        "pulsar_replication_disconnected_count",
        "1 if the replicator is disconnected. 0 if it is connected, or if the topic does not send to the region."),
      .gauge(
        "pulsar_replication_delay_in_seconds",
        "Age of the oldest unreplicated message, in seconds. Also reported while disconnected."),
      .counter(
        "pulsar_replication_duplicates_total", "Messages from an Apache Pulsar cluster that were dropped as duplicates."
      ),
      .counter(
        "pulsar_replication_withheld_total",
        "Messages that a residency rule or the allowed clusters kept out of the remote region."),
    ])
}
