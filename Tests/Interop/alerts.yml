# For `promtool test rules`: each series is healthy for ten minutes and then turns bad.
rule_files: [../../docker/observability/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series: [{ series: 'meridian_replication_backlog_limit_reached', values: "0+0x10 1+0x6" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ReplicationBacklogAtLimit", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_replication_backlog_limit_seconds_left', values: "Inf Inf Inf 7200+0x7 3000-60x6" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ReplicationBacklogNearLimit", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'up{job="broker"}', values: "1+0x10 0 0 0 0 0 0 0" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ProcessDown", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_broker_has_session', values: "1+0x10 0 0 0 0 0 0 0" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="BrokerWithoutSession", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_region_bundles_without_owner', values: "0+0x10 1 1 1 1 1 1 1" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="BundlesWithoutOwner", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_link_up', values: "1+0x10 0 0 0 0 0 0 0" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="LinkDown", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_link_blocked_topics', values: "0+0x10 1 1 1 1 1 1 1" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="LinkBlocked", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_link_behind_seconds', values: "60+0x10 NaN NaN NaN NaN NaN NaN NaN" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="LinkBehindOrUnknown", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'bookie_SERVER_STATUS', values: "1+0x10 0 0 0 0 0 0 0" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="BookieReadOnly", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_disk_full_seconds', values: "80000+0x10 9000+0x6" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="BookieDiskFullSoon", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'bookie_ledger_dir_usage', values: "80+0x10 90 90 90 90 90 90 90" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="BookieDiskFills", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_certificate_expiry_timestamp_seconds', values: "9000000+0x10 900000 900000 900000 900000 900000 900000 900000" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="CertificateEnds", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'up{job="etcd"}', values: "1+0x10 0+0x7" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ProcessDown", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'etcd_server_has_leader', values: "1+0x10 0+0x7" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="EtcdWithoutLeader", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'up{job="peer", region="eu"}', values: "1+0x10 0+0x7" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="PeerRegionUnreachable", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  # The alert ends an hour after the first gap, and returns with the second.
  - interval: 1m
    input_series: [{ series: 'meridian_link_gaps', values: "0+0x10 1+0x80 2+0x10" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ReplicationGap", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: count(ALERTS), eval_time: 80m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="ReplicationGap"})', eval_time: 95m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'auditor_NUM_UNDER_REPLICATED_LEDGERS', values: "3+0x10 5+0x30" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="LedgersUnderReplicated", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: count(ALERTS), eval_time: 30m, exp_samples: [] }
  - interval: 1m
    input_series: [{ series: 'replication_worker_rereplicate_count{success="false"}', values: "0+0x10 1+1x30" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="LedgerRepairFails", alertstate="firing"})', eval_time: 35m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_quorum_holding_producers', values: "0+0x10 1 1 1 1 1 1 1" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="QuorumHoldsProducers", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_quorum_not_in_force', values: "0+0x10 1 1 1 1 1 1 1" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="QuorumNotInForce", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_subscription_copy_stale_seconds', values: "0+0x10 NaN NaN NaN NaN NaN NaN NaN" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="SubscriptionCopyStaleOrUnknown", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_subscription_copy_would_skip', values: "0+0x10 1 1 1 1 1 1 1" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertname="SubscriptionCopyWouldSkip", alertstate="firing"})', eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }
  # With two regions, only the one that turns bad is reported, although the instances have the same names.
  - interval: 1m
    input_series:
      - { series: 'auditor_meridian_under_replicated_ledgers{cluster="us"}', values: "0+0x60" }
      - { series: 'auditor_meridian_under_replicated_ledgers{cluster="eu"}', values: "0+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: &firing 'count by (alertname, cluster) (ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: [{ labels: '{alertname="LedgersUnderReplicated", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'auditor_meridian_unrecoverable_ledgers{cluster="us"}', values: "0+0x60" }
      - { series: 'auditor_meridian_unrecoverable_ledgers{cluster="eu"}', values: "0+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 17m, exp_samples: [{ labels: '{alertname="LedgersUnrecoverable", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_backlog_quota_holding_producers{cluster="us"}', values: "0+0x60" }
      - { series: 'meridian_backlog_quota_holding_producers{cluster="eu"}', values: "0+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [{ labels: '{alertname="BacklogQuotaHoldsProducers", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_txn_held_back_seconds{cluster="us"}', values: "0+60x9 0+60x9 0+60x9" }
      - { series: 'meridian_txn_held_back_seconds{cluster="eu"}', values: "0+60x29" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [{ labels: '{alertname="TransactionHoldsTopicBack", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_failover_missing_clients{cluster="us"}', values: "0+0x4 2 0+0x55" }
      - { series: 'meridian_failover_missing_clients{cluster="eu"}', values: "0+0x10 2+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [{ labels: '{alertname="FailoverClientsMissing", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_policy_drift{cluster="us"}', values: "0+0x60" }
      - { series: 'meridian_policy_drift{cluster="eu"}', values: "0+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="PolicyDrift", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_link_canary_failing{cluster="us"}', values: "0+0x60" }
      - { series: 'meridian_link_canary_failing{cluster="eu"}', values: "0+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 13m, exp_samples: [{ labels: '{alertname="CanaryFailing", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_link_canary_skipped{cluster="us", instance="leader"}', values: "1+0x60" }
      - { series: 'meridian_link_canary_skipped{cluster="us", instance="other"}', values: "0+0x60" }
      - { series: 'meridian_link_canary_skipped{cluster="eu", instance="other"}', values: "0+0x60" }
      - { series: 'meridian_link_canary_failing{cluster="eu", instance="leader"}', values: "0+0x10 stale" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 22m, exp_samples: [{ labels: '{alertname="CanaryUnknown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'auditor_meridian_is_auditor{cluster="us"}', values: "1+0x60" }
      - { series: 'auditor_meridian_is_auditor{cluster="eu"}', values: "1+0x10 0+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 42m, exp_samples: [{ labels: '{alertname="AutoRecoveryOffOrUnknown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'auditor_meridian_recovery_enabled{cluster="us"}', values: "1+0x60" }
      - { series: 'auditor_meridian_recovery_enabled{cluster="eu"}', values: "1+0x10 0+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 42m, exp_samples: [{ labels: '{alertname="AutoRecoveryOffOrUnknown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'up{cluster="us", job="etcd", scrape="gateway"}', values: "1+0x60" }
      - { series: 'up{cluster="eu", job="etcd", scrape="gateway"}', values: "1+0x10 0+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 14m, exp_samples: [{ labels: '{alertname="MetricsGatewayDown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'up{cluster="us", job="broker", scrape="remote"}', values: "1+0x60" }
      - { series: 'up{cluster="eu", job="broker", scrape="remote"}', values: "1+0x10 0+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 14m, exp_samples: [{ labels: '{alertname="PeerRegionUnreachable", cluster="eu"}', value: 1 }, { labels: '{alertname="ProcessDown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'up{cluster="us", job="etcd", scrape="gateway"}', values: "1+0x60" }
      - { series: 'up{cluster="eu", job="etcd", scrape="gateway"}', values: "1+0x10 0+0x50" }
      - { series: 'up{cluster="us", job="proxy", scrape="gateway"}', values: "1+0x60" }
      - { series: 'up{cluster="eu", job="proxy", scrape="gateway"}', values: "1+0x10 1+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 14m, exp_samples: [{ labels: '{alertname="ProcessDown", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'pulsar_storage_backlog_age_seconds{cluster="us"}', values: "80000+0x60" }
      - { series: 'pulsar_storage_backlog_age_seconds{cluster="eu"}', values: "80000+0x10 90000+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="SubscriptionBacklogOld", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'etcd_mvcc_db_total_size_in_bytes{cluster="us"}', values: "69+0x60" }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{cluster="eu"}', values: "69+0x10 71+0x50" }
      - { series: 'etcd_server_quota_backend_bytes{cluster="us"}', values: "100+0x60" }
      - { series: 'etcd_server_quota_backend_bytes{cluster="eu"}', values: "100+0x10 100+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 17m, exp_samples: [{ labels: '{alertname="EtcdNearQuota", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_metadata_bytes{cluster="us"}', values: "69+0x60" }
      - { series: 'meridian_metadata_bytes{cluster="eu"}', values: "69+0x10 71+0x50" }
      - { series: 'meridian_metadata_quota_bytes{cluster="us"}', values: "100+0x60" }
      - { series: 'meridian_metadata_quota_bytes{cluster="eu"}', values: "100+0x10 100+0x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 17m, exp_samples: [{ labels: '{alertname="EtcdNearQuota", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="us", le="0.1"}', values: "0+10x60" }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="eu", le="0.1"}', values: "0+10x10 100+0x50" }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="us", le="1"}', values: "0+10x60" }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="eu", le="1"}', values: "0+10x10 110+10x50" }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="us", le="+Inf"}', values: "0+10x60" }
      - { series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="eu", le="+Inf"}', values: "0+10x10 110+10x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="EtcdSlowDisk", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{cluster="us"}', values: "9+0x60" }
      - { series: 'etcd_server_leader_changes_seen_total{cluster="eu"}', values: "9+0x10 10+1x50" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 25m, exp_samples: [{ labels: '{alertname="EtcdLeaderUnstable", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_failover_epochs_left{cluster="eu", namespace="a/b"}', values: "201+0x10 200+0x20" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 20m, exp_samples: [{ labels: '{alertname="FailoverEpochsLow", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_not_ready{cluster="eu"}', values: "0+0x10 1+0x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 12m, exp_samples: [{ labels: '{alertname="AutoFailoverNotReady", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_without_standby{cluster="eu"}', values: "0+0x10 1+0x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverNoStandby", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_voter_silent{cluster="eu", voter="ap"}', values: "0+0x10 1+0x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverVoterSilent", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_without_lease{cluster="eu"}', values: "0+0x10 1+0x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverNoLease", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_takeover_seconds{cluster="eu"}', values: "0+0x9 12 72+60x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverTakeoverStuck", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_last_timestamp_seconds{cluster="eu"}', values: "0+0x10 650+0x80" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverHappened", cluster="eu"}', value: 1 }] }
      - { expr: count(ALERTS), eval_time: 75m, exp_samples: [] }
  - interval: 1m
    input_series: [{ series: 'meridian_auto_failover_last_observed_timestamp_seconds{cluster="eu"}', values: "0+0x10 650+0x80" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="AutoFailoverObserved", cluster="eu"}', value: 1 }] }
      - { expr: count(ALERTS), eval_time: 75m, exp_samples: [] }
  # One failed read causes no alert. One failed sweep does.
  - interval: 1m
    input_series:
      - { series: 'meridian_offload_errors_total{cluster="eu", operation="upload"}', values: "0+0x10 1+1x30" }
      - { series: 'meridian_offload_errors_total{cluster="us", operation="read"}', values: "0+0x10 1+0x30" }
      - { series: 'meridian_offload_errors_total{cluster="ap", operation="sweep"}', values: "0+0x10 1+0x30" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - expr: *firing
        eval_time: 27m
        exp_samples:
          - { labels: '{alertname="OffloadFails", cluster="ap"}', value: 1 }
          - { labels: '{alertname="OffloadFails", cluster="eu"}', value: 1 }
  - interval: 1m
    input_series: [{ series: 'meridian_offload_ineffective_policies{cluster="eu"}', values: "0+0x10 1+0x20" }]
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="OffloadPolicyIneffective", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_backup_age_seconds{cluster="eu"}', values: "70+0x10 130+60x20" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="BackupBehind", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_backup_failing{cluster="eu"}', values: "0+0x10 1+0x20" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="BackupFailing", cluster="eu"}', value: 1 }] }
  - interval: 1m
    input_series:
      - { series: 'meridian_backup_last_hole_timestamp_seconds{cluster="eu"}', values: "0+0x10 660+0x80" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 10m, exp_samples: [] }
      - { expr: *firing, eval_time: 27m, exp_samples: [{ labels: '{alertname="BackupSkipped", cluster="eu"}', value: 1 }] }
      - { expr: count(ALERTS), eval_time: 80m, exp_samples: [] }
  # A gap that exists at the first scrape fires. It does not fire again when its topic moves to another broker.
  - interval: 1m
    input_series:
      - { series: 'meridian_link_last_gap_timestamp_seconds{instance="a"}', values: "_x10 590+0x80 0+0x20" }
      - { series: 'meridian_link_last_gap_timestamp_seconds{instance="b"}', values: "0+0x90 590+0x20" }
      - { series: 'meridian_link_gaps{instance="b"}', values: "0+0x90 1+0x20" }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 9m, exp_samples: [] }
      - { expr: count(ALERTS), eval_time: 100m, exp_samples: [] }
    alert_rule_test:
      - alertname: ReplicationGap
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              action: "Some messages will never reach the remote region. Run `meridian lag` for the topics and the reason."
              runbook_url: docs/guides/runbook.md#replicationgap
  # Ledgers that were repaired at once cause no alert.
  - interval: 1m
    input_series:
      - { series: 'auditor_NUM_UNDER_REPLICATED_LEDGERS', values: "0+0x10 5+0x10" }
      - { series: 'auditor_meridian_under_replicated_ledgers', values: "0+0x10 5 0+0x9" }
    promql_expr_test: [{ expr: count(ALERTS), eval_time: 18m, exp_samples: [] }]
