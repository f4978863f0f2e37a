apiVersion: 1
providers:
  - { name: Meridian, folder: Meridian, type: file, options: { path: /etc/grafana/provisioning/dashboards } }
