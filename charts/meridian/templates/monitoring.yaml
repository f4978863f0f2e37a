{{- $monitoring := .Values.monitoring }}
{{- if $monitoring.serviceMonitor.enabled }}
{{- range splitList " " (include "meridian.components" .) }}
{{- $job := ternary . "broker" (has . (list "etcd" "bookie" "proxy")) }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- merge (include "meridian.metadata" (list $ .) | fromYaml) (dict "labels" $monitoring.serviceMonitor.labels) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "meridian.selector" (list $ .) | nindent 6 }}
  endpoints:
    - port: {{ get (dict "etcd" "metrics" "bookie" "http") . | default "admin" }}
      interval: {{ $monitoring.serviceMonitor.interval }}
      # The label `namespace` of a metric is a Pulsar namespace, which the Kubernetes namespace must not replace.
      honorLabels: true
      {{- if has $job (list "broker" "proxy") }}
      scheme: https
      tlsConfig:
        serverName: {{ include "meridian.serviceHost" $ }}
        ca:
          secret: { name: {{ include "meridian.secret" (list $ (printf "%sTLS" $job)) | quote }}, key: ca.crt }
      {{- end }}
      {{- if eq $job "broker" }}
      authorization:
        credentials: { name: {{ include "meridian.secret" (list $ "monitor") | quote }}, key: monitor.token }
      {{- end }}
      # The labels that the alert rules and dashboards expect.
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ $job }} }
        - { action: replace, targetLabel: cluster, replacement: {{ $.Values.region | quote }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
        - { action: replace, targetLabel: kubernetes_pod_name, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- end }}

{{- if $monitoring.prometheusRule.enabled }}
{{- $rules := .Files.Get "files/alerts.yml" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- merge (include "meridian.metadata" (list . "alerts") | fromYaml) (dict "labels" $monitoring.prometheusRule.labels) | toYaml | nindent 2 }}
spec:
  {{- /* The same Prometheus usually scrapes the etcd of Kubernetes itself, which these alerts are not about. */}}
  {{- regexReplaceAll `\b(etcd_[a-z_]+)([ \[)])` $rules `${1}{job="etcd"}${2}` | fromYaml | toYaml | nindent 2 }}
{{- end }}

{{- if $monitoring.dashboards.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- merge (include "meridian.metadata" (list . "dashboards") | fromYaml) (pick $monitoring.dashboards "labels" "annotations") | toYaml | nindent 2 }}
data:
  {{- /* Grafana's sidecar writes the dashboards of all ConfigMaps into one directory. */}}
  {{- range $path, $_ := .Files.Glob "files/*.json" }}
  meridian-{{ base $path }}: |
    {{- $.Files.Get $path | trim | nindent 4 }}
  {{- end }}
{{- end }}
