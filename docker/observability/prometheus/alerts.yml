# Every target needs the label `cluster` if one Prometheus scrapes several regions. The external label `runbook` sets the
# address of the runbook. See docs/guides/monitoring.md.
groups:
  - name: meridian
    rules:
      - alert: ProcessDown
        # The state of the processes behind a failed gateway is unknown; MetricsGatewayDown reports that.
        expr: >-
          up{job=~"broker|bookie|proxy|etcd"} == 0
          unless on (cluster, scrape) max by (cluster, scrape) (up{scrape="gateway"}) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          action: "Check the log of the process for the cause, and restart it."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#processdown'
      - alert: BrokerWithoutSession
        expr: meridian_broker_has_session == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "The broker serves no topics until it reaches an etcd quorum. Check etcd and the network."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#brokerwithoutsession'
      - alert: BundlesWithoutOwner
        expr: meridian_region_bundles_without_owner > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "Start a broker that the isolation policies allow."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#bundleswithoutowner'
      - alert: LinkDown
        expr: meridian_link_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          action: "Run `meridian lag` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#linkdown'
      - alert: LinkBlocked
        expr: meridian_link_blocked_topics > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          action: "The remote region rejects a topic. Run `meridian lag` for the topic and the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#linkblocked'
      - alert: LinkBehindOrUnknown
        expr: meridian_link_behind_seconds unless meridian_link_behind_seconds <= 60
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Run `meridian lag` to see what limits the link."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#linkbehindorunknown'
      - alert: ReplicationBacklogNearLimit
        expr: min by (cluster, namespace, remote_cluster) (meridian_replication_backlog_limit_seconds_left) < 3600 > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          action: "In less than an hour, producers will be held or messages dropped. Run `meridian lag`, then repair the link or raise the limit."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#replicationbacklognearlimit'
      - alert: ReplicationBacklogAtLimit
        expr: max by (cluster, namespace, remote_cluster) (meridian_replication_backlog_limit_reached) > 0
        labels: { severity: critical }
        annotations:
          action: "Producers are held or unreplicated messages are dropped. Run `meridian lag`, then repair the link or raise the limit."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#replicationbacklogatlimit'
      - alert: QuorumHoldsProducers
        expr: count by (cluster, namespace) (meridian_quorum_holding_producers > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "Producers get no receipts until more regions store their messages. Run `meridian lag` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#quorumholdsproducers'
      - alert: QuorumNotInForce
        expr: count by (cluster, namespace) (meridian_quorum_not_in_force > 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Acknowledged messages can be lost until replication has caught up. Run `meridian lag`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#quorumnotinforce'
      - alert: SubscriptionCopyStaleOrUnknown
        expr: count by (cluster, namespace, remote_cluster) (meridian_subscription_copy_stale_seconds unless meridian_subscription_copy_stale_seconds <= 60)
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Consumers would repeat messages after a failover. Run `meridian lag --subs` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#subscriptioncopystaleorunknown'
      - alert: SubscriptionCopyWouldSkip
        expr: count by (cluster, namespace, remote_cluster) (meridian_subscription_copy_would_skip > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          action: "Consumers would miss messages after a failover. Run `meridian lag --subs` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#subscriptioncopywouldskip'
      - alert: BookieReadOnly
        expr: bookie_SERVER_STATUS == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Run `meridian bookie state`; the usual cause is a full disk."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#bookiereadonly'
      - alert: BookieDiskFills
        expr: bookie_ledger_dir_usage > 85
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Add a bookie, or shorten retention and backlogs."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#bookiediskfills'
      - alert: BookieDiskFullSoon
        expr: min by (cluster, bookie, tenant) (meridian_disk_full_seconds) < 6 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Add disk space, or limit the tenant in this alert's labels, which writes the most."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#bookiediskfullsoon'
      - alert: CertificateEnds
        expr: meridian_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "A certificate expires in less than 21 days. Check the log of the renewal service, or renew it with `meridian certs renew`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#certificateends'
      - alert: EtcdWithoutLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "The etcd member has no leader. Start the members that are down, and check the network between them."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#etcdwithoutleader'
      - alert: PeerRegionUnreachable
        expr: max by (cluster, region) (up{job="peer"} or up{scrape="remote"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          action: "No broker of the region can be scraped, so the mesh dashboard omits it. Run `meridian lag`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#peerregionunreachable'
      # A gap is permanent, so this fires for an hour after each new one. The second part is for brokers of earlier releases.
      - alert: ReplicationGap
        expr: >-
          time() - max by (cluster, remote_cluster) (max_over_time(meridian_link_last_gap_timestamp_seconds[1h]) > 0) < 3600
          or max by (cluster, remote_cluster) (
            meridian_link_gaps > 0 unless meridian_link_gaps <= max_over_time(meridian_link_gaps[1h] offset 1h)
            unless meridian_link_last_gap_timestamp_seconds)
        labels: { severity: critical }
        annotations:
          action: "Some messages will never reach the remote region. Run `meridian lag` for the topics and the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#replicationgap'
      # The second part is for auditors of earlier releases, and for a count that is unknown.
      - alert: LedgersUnderReplicated
        expr: >-
          (max by (cluster) (auditor_meridian_under_replicated_ledgers >= 0)
          or sum by (cluster) (increase(auditor_NUM_UNDER_REPLICATED_LEDGERS[15m]))) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Ledgers have lost a replica. Start the bookies that are down, and follow the repair with `meridian autorecovery status`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#ledgersunderreplicated'
      # Failed repairs are retried, so this keeps firing while a ledger cannot be repaired.
      - alert: LedgerRepairFails
        expr: sum by (cluster) (increase(replication_worker_rereplicate_count{success="false"}[15m])) > 0
        for: 20m
        labels: { severity: critical }
        annotations:
          action: "Ledgers remain under-replicated. Run `meridian ledgers underreplicated` for the reason; a spare bookie may be needed."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#ledgerrepairfails'
      - alert: LedgersUnrecoverable
        expr: max by (cluster) (auditor_meridian_unrecoverable_ledgers) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          action: "No running bookie has some entries. Start the bookies that are down, and do not erase their disks."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#ledgersunrecoverable'
      - alert: AutoRecoveryOffOrUnknown
        expr: max by (cluster) (auditor_meridian_is_auditor) == 0 or count by (cluster) (auditor_meridian_recovery_enabled != 1)
        for: 30m
        labels: { severity: warning }
        annotations:
          action: "Lost replicas may be neither detected nor repaired. Run `meridian autorecovery status`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autorecoveryofforunknown'
      - alert: BacklogQuotaHoldsProducers
        expr: sum by (cluster, namespace) (meridian_backlog_quota_holding_producers) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "A backlog quota holds or rejects producers. Consume the backlog, or raise the quota."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#backlogquotaholdsproducers'
      - alert: SubscriptionBacklogOld
        expr: max by (cluster, namespace) (pulsar_storage_backlog_age_seconds) > 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          action: "A message has been unacknowledged for more than a day. Run `meridian topics stats` to find the subscription."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#subscriptionbacklogold'
      - alert: TransactionHoldsTopicBack
        expr: max by (cluster, namespace) (meridian_txn_held_back_seconds) > 600
        for: 1m
        labels: { severity: warning }
        annotations:
          action: "Consumers have waited for a transaction for more than ten minutes. Run `meridian transactions list`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#transactionholdstopicback'
      - alert: FailoverClientsMissing
        expr: max by (cluster, namespace) (meridian_failover_missing_clients) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          action: "Clients have not followed a failover. Check their address, credentials and trusted CAs."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#failoverclientsmissing'
      - alert: PolicyDrift
        expr: max by (cluster, namespace, remote_cluster) (meridian_policy_drift) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          action: "The namespace has other policies or grants in the remote region. Run `meridian doctor` for the differences."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#policydrift'
      - alert: CanaryFailing
        expr: max by (cluster, remote_cluster) (meridian_link_canary_failing) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          action: "Test messages do not reach the remote region. Run `meridian doctor` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#canaryfailing'
      - alert: CanaryUnknown
        expr: >-
          max by (cluster, remote_cluster) (meridian_link_canary_skipped) == 0
          unless on (cluster, remote_cluster) meridian_link_canary_failing
        for: 10m
        labels: { severity: warning }
        annotations:
          action: "The canary is enabled, but has no result. Check that all brokers of the region are up and scraped."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#canaryunknown'
      - alert: FailoverEpochsLow
        expr: min by (cluster, namespace) (meridian_failover_epochs_left) <= 200
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Without epochs, the namespace cannot fail over. Stop its consumers, and run `meridian failover reset-epochs`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#failoverepochslow'
      - alert: AutoFailoverNoStandby
        expr: max by (cluster) (meridian_auto_failover_without_standby) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          action: "No standby is eligible, so the loss of the active region would cause no failover. Run `meridian lag`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailovernostandby'
      - alert: AutoFailoverNotReady
        expr: max by (cluster) (meridian_auto_failover_not_ready) > 0
        for: 15s
        labels: { severity: warning }
        annotations:
          action: "A standby or voter has a problem that a failover would expose. Run `meridian lag` for the reason and the remedy."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailovernotready'
      - alert: AutoFailoverVoterSilent
        expr: max by (cluster, voter) (meridian_auto_failover_voter_silent) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          action: "A voter does not answer, and the loss of another would stop its namespaces. Run `meridian failover status`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailovervotersilent'
      - alert: AutoFailoverNoLease
        expr: max by (cluster) (meridian_auto_failover_without_lease) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          action: "The active region has no lease, and serves no clients. Run `meridian failover status`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailovernolease'
      - alert: AutoFailoverTakeoverStuck
        expr: max by (cluster) (meridian_auto_failover_takeover_seconds) > 30
        labels: { severity: critical }
        annotations:
          action: "An elected region has not finished its takeover, and clients wait. Run `meridian failover status`."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailovertakeoverstuck'
      - alert: AutoFailoverHappened
        expr: time() - max by (cluster) (meridian_auto_failover_last_timestamp_seconds > 0) < 3600
        labels: { severity: warning }
        annotations:
          action: "This region has taken over without an operator. `meridian failover status` shows the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailoverhappened'
      - alert: AutoFailoverObserved
        expr: time() - max by (cluster) (meridian_auto_failover_last_observed_timestamp_seconds > 0) < 3600
        labels: { severity: warning }
        annotations:
          action: "A namespace that only observes would have failed over. `meridian failover status` shows the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#autofailoverobserved'
      # Other operations are retried within minutes, but a sweep only after hours.
      - alert: OffloadFails
        expr: >-
          sum by (cluster, operation) (increase(meridian_offload_errors_total{operation!="sweep"}[10m])) > 0
          or sum by (cluster, operation) (increase(meridian_offload_errors_total{operation="sweep"}[1h])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          action: "Requests to an object store fail. Run `meridian doctor`, and search the brokers' logs for the store."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#offloadfails'
      - alert: OffloadPolicyIneffective
        expr: max by (cluster) (meridian_offload_ineffective_policies) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          action: "An offload policy has no effect, so its data stays on the bookies. Run `meridian doctor` for the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#offloadpolicyineffective'
      - alert: BackupBehind
        expr: max by (cluster, namespace) (meridian_backup_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "Recent messages cannot be restored. `meridian backup status` shows the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#backupbehind'
      - alert: BackupFailing
        expr: max by (cluster, namespace) (meridian_backup_failing) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          action: "The backup does not advance, or has damaged objects. `meridian backup status` shows the reason."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#backupfailing'
      - alert: BackupSkipped
        expr: time() - max by (cluster, namespace) (meridian_backup_last_hole_timestamp_seconds > 0) < 3600
        labels: { severity: critical }
        annotations:
          action: "The backup has skipped messages. `meridian backup status` shows the period that cannot be restored."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#backupskipped'
      - alert: EtcdNearQuota
        expr: >-
          (max by (cluster) (etcd_mvcc_db_total_size_in_bytes / (etcd_server_quota_backend_bytes > 0))
          or max by (cluster) (meridian_metadata_bytes / (meridian_metadata_quota_bytes > 0))) > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "At its quota, etcd rejects writes. Defragment its members, or raise the quota."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#etcdnearquota'
      - alert: EtcdSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          action: "Slow syncs can make brokers lose their sessions. Give etcd a disk of its own."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#etcdslowdisk'
      - alert: EtcdLeaderUnstable
        expr: max by (cluster) (increase(etcd_server_leader_changes_seen_total[15m])) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          action: "etcd keeps electing new leaders. Check the disks and CPUs of its members, and the network between them."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#etcdleaderunstable'
      - alert: MetricsGatewayDown
        expr: max by (cluster) (up{scrape="gateway"}) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          action: "The state of the region's bookies, etcd and proxy is unknown. Check its proxy, and the error on the Targets page of Prometheus."
          runbook_url: '{{ or $externalLabels.runbook "docs/guides/runbook.md" }}#metricsgatewaydown'
