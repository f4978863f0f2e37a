# mesh.sh and site.sh run Prometheus with a copy of this file, to which monitoring.sh adds the region's name and other regions.
global:
  scrape_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: broker
    static_configs:
      - targets: ["broker-1:8080", "broker-2:8080"]
        # Bookies, proxies and etcd do not report their region, and the alerts and dashboards group by it.
        labels: &region { cluster: "" }
    metric_relabel_configs: [&duplicate { action: labeldrop, regex: exported_cluster }]
    relabel_configs:
      # Dashboards that are written for Pulsar distinguish processes by this label.
      - &pod { source_labels: [__address__], target_label: kubernetes_pod_name }
      # On a network that is shared with another region, the short name also resolves to that region's broker.
      - { source_labels: [__address__], target_label: instance }
      - { source_labels: [__address__], target_label: __address__, regex: '(broker-\d+):(\d+)', replacement: "${1}.this-region:${2}" }
  - job_name: bookie
    static_configs:
      - targets: ["bookie-1:8000", "bookie-2:8000", "bookie-3:8000", "bookie-4:8000"]
        labels: *region
    relabel_configs: [*pod]
  - job_name: proxy
    static_configs:
      - targets: ["proxy:8080"]
        labels: *region
    relabel_configs: [*pod]
  - job_name: etcd
    static_configs:
      - targets: ["etcd-1:2381", "etcd-2:2381", "etcd-3:2381"]
        labels: *region
  # The brokers of regions for which there is no token. Only their totals are kept, which is what the mesh and link dashboards need.
  - job_name: peer
    file_sd_configs:
      - files: [peers/*.yml]
    relabel_configs: [{ source_labels: [region], target_label: cluster }]
    metric_relabel_configs:
      - *duplicate
      - source_labels: [__name__]
        action: keep
        regex: meridian_link_.*|meridian_broker_has_session|meridian_certificate_.*|pulsar_broker_(throughput_in|msg_backlog)
