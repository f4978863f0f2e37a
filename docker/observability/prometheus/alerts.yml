groups:
  - name: meridian
    rules:
      - alert: ProcessDown
        expr: up{job=~"broker|bookie|proxy|etcd"} == 0
        for: 2m
        labels: { severity: critical }
        annotations: { action: "Check the log of the process for the cause, and restart it." }
      - alert: BrokerWithoutSession
        expr: meridian_broker_has_session == 0
        for: 1m
        labels: { severity: critical }
        annotations: { action: "The broker serves no topics until it reaches an etcd quorum. Check etcd and the network." }
      - alert: BundlesWithoutOwner
        expr: meridian_region_bundles_without_owner > 0
        for: 1m
        labels: { severity: critical }
        annotations: { action: "Start a broker that the isolation policies allow." }
      - alert: LinkDown
        expr: meridian_link_up == 0
        for: 2m
        labels: { severity: critical }
        annotations: { action: "Run `meridian lag` for the reason." }
      - alert: LinkBlocked
        expr: meridian_link_blocked_topics > 0
        for: 2m
        labels: { severity: critical }
        annotations: { action: "The remote region rejects a topic. Run `meridian lag` for the topic and the reason." }
      - alert: LinkBehindOrUnknown
        expr: meridian_link_behind_seconds unless meridian_link_behind_seconds <= 60
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Run `meridian lag` to see what limits the link." }
      - alert: ReplicationBacklogNearLimit
        expr: min by (cluster, namespace, remote_cluster) (meridian_replication_backlog_limit_seconds_left) < 3600 > 0
        for: 1m
        labels: { severity: warning }
        annotations: { action: "In less than an hour, producers will be held or messages dropped. Run `meridian lag`, then repair the link or raise the limit." }
      - alert: ReplicationBacklogAtLimit
        expr: max by (cluster, namespace, remote_cluster) (meridian_replication_backlog_limit_reached) > 0
        labels: { severity: critical }
        annotations: { action: "Producers are held or unreplicated messages are dropped. Run `meridian lag`, then repair the link or raise the limit." }
      - alert: QuorumHoldsProducers
        expr: count by (cluster, namespace) (meridian_quorum_holding_producers > 0)
        for: 1m
        labels: { severity: critical }
        annotations: { action: "Producers get no receipts until more regions store their messages. Run `meridian lag` for the reason." }
      - alert: QuorumNotInForce
        expr: count by (cluster, namespace) (meridian_quorum_not_in_force > 0)
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Acknowledged messages can be lost until replication has caught up. Run `meridian lag`." }
      - alert: SubscriptionCopyStaleOrUnknown
        expr: count by (cluster, namespace) (meridian_subscription_copy_stale_seconds unless meridian_subscription_copy_stale_seconds <= 60)
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Consumers would repeat messages after a failover. Run `meridian lag --subs` for the reason." }
      - alert: SubscriptionCopyWouldSkip
        expr: count by (cluster, namespace) (meridian_subscription_copy_would_skip > 0)
        for: 5m
        labels: { severity: critical }
        annotations: { action: "Consumers would miss messages after a failover. Run `meridian lag --subs` for the reason." }
      - alert: BookieReadOnly
        expr: bookie_SERVER_STATUS == 0
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Run `meridian bookie state`; the usual cause is a full disk." }
      - alert: BookieDiskFills
        expr: bookie_ledger_dir_usage > 85
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Add a bookie, or shorten retention and backlogs." }
      - alert: CertificateEnds
        expr: meridian_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 5m
        labels: { severity: warning }
        annotations: { action: "A certificate expires in less than 21 days. Check the log of the renewal service, or renew it with `meridian certs renew`." }
      - alert: EtcdWithoutLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations: { action: "The etcd member has no leader. Start the members that are down, and check the network between them." }
      - alert: PeerRegionUnreachable
        expr: max by (region) (up{job="peer"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations: { action: "No broker of the region can be scraped, so the mesh dashboard omits it. Run `meridian lag`." }
      # A gap is permanent, so this fires for an hour after each new one.
      - alert: ReplicationGap
        expr: meridian_link_gaps > 0 unless meridian_link_gaps <= max_over_time(meridian_link_gaps[1h] offset 1h)
        labels: { severity: critical }
        annotations: { action: "Some messages will never reach the remote region. Run `meridian lag` for the topics and the reason." }
      - alert: LedgersUnderReplicated
        expr: increase(auditor_NUM_UNDER_REPLICATED_LEDGERS[15m]) > 0
        labels: { severity: warning }
        annotations: { action: "Ledgers have lost a replica. Start the bookies that are down, and follow the repair with `meridian autorecovery status`." }
      # Failed repairs are retried, so this keeps firing while a ledger cannot be repaired.
      - alert: LedgerRepairFails
        expr: increase(replication_worker_rereplicate_count{success="false"}[15m]) > 0
        for: 20m
        labels: { severity: critical }
        annotations: { action: "Ledgers remain under-replicated. Run `meridian ledgers underreplicated` for the reason; a spare bookie may be needed." }
