{{- /* Only incoming connections are restricted: the addresses of other regions, object stores and identity providers are not values. */ -}}
{{- if .Values.networkPolicy.enabled }}
{{- $single := dict "public" (list "pulsar" "admin") "metrics" "admin" "inside" dict }}
{{- $proxyPorts := list "pulsar" "admin" }}
{{- range until (int .Values.broker.replicas) }}
  {{- $proxyPorts = concat $proxyPorts (list (printf "link-%d" .) (printf "admin-%d" .)) }}
{{- end }}
{{- /* For each component: its public ports, its metrics port, and the components that may connect to each other port. */}}
{{- $rules := dict
  "etcd" (dict "metrics" "metrics" "inside" (dict "client" (list "etcd" "bookie" "broker" "proxy" "tools" "test") "peer" (list "etcd")))
  "bookie" (dict "metrics" "http" "inside" (dict "bookie" (list "bookie" "broker") "http" (list "broker" "tools")))
  "broker" (dict "metrics" "admin" "inside" (dict "pulsar" (list "broker" "proxy") "admin" (list "broker" "proxy") "link" (list "proxy")))
  "proxy" (dict "public" $proxyPorts "metrics" "admin" "inside" dict)
  "standalone" $single
  "witness" $single }}
{{- range splitList " " (include "meridian.components" .) }}
{{- $rule := get $rules . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "meridian.metadata" (list $ .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "meridian.selector" (list $ .) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- with $rule.public }}
    - ports:
        {{- range . }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
      {{- with $.Values.networkPolicy.publicFrom }}
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: meridian, app.kubernetes.io/instance: {{ $.Release.Name | quote }} }
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- range $port, $components := $rule.inside }}
    - ports: [{ port: {{ $port }}, protocol: TCP }]
      from:
        {{- range $components }}
        - podSelector:
            matchLabels:
              {{- include "meridian.selector" (list $ .) | nindent 14 }}
        {{- end }}
    {{- end }}
    {{- if $.Values.networkPolicy.metricsFrom }}
    - ports: [{ port: {{ $rule.metrics }}, protocol: TCP }]
      from:
        {{- toYaml $.Values.networkPolicy.metricsFrom | nindent 8 }}
    {{- end }}
{{- end }}
{{- end }}
