groups:
  - name: meridian
    rules:
      - alert: ProcessDown
        expr: up{job=~"broker|bookie|proxy"} == 0
        for: 2m
        labels: { severity: critical }
        annotations: { action: "Start it again; its log says why it ended." }
      - alert: BrokerWithoutSession
        expr: meridian_broker_has_session == 0
        for: 1m
        labels: { severity: critical }
        annotations: { action: "It serves nothing until it reaches a quorum of etcd." }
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
        annotations: { action: "The other region refuses a topic; `meridian lag` names it." }
      - alert: LinkBehindOrUnknown
        expr: meridian_link_behind_seconds unless meridian_link_behind_seconds <= 60
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Run `meridian lag` to see what limits the link." }
      - alert: BookieReadOnly
        expr: bookie_SERVER_STATUS == 0
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Run `meridian bookie state`; mostly a disk is full." }
      - alert: BookieDiskFills
        expr: bookie_ledger_dir_usage > 85
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Add a bookie, or shorten retention and backlogs." }
      - alert: CertificateEnds
        expr: meridian_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 5m
        labels: { severity: warning }
        annotations: { action: "Issue a new one with `meridian certs issue`." }
