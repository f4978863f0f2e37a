global:
  scrape_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: broker
    static_configs:
      - targets: ["broker-1:8080", "broker-2:8080"]
    # The dashboards that are made for Pulsar tell processes apart by this label.
    relabel_configs: &pod
      - { source_labels: [__address__], target_label: kubernetes_pod_name }
  - job_name: bookie
    static_configs:
      - targets: ["bookie-1:8000", "bookie-2:8000", "bookie-3:8000", "bookie-4:8000"]
    relabel_configs: *pod
  - job_name: proxy
    static_configs:
      - targets: ["proxy:8080"]
    relabel_configs: *pod
