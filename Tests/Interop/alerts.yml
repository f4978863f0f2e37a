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
