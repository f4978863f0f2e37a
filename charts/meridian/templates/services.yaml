{{- $service := .Values.service }}
{{- $isCluster := eq .Values.mode "cluster" }}
{{- $ports := list (list "pulsar" $service.ports.pulsar) (list "admin" $service.ports.admin) }}
{{- if $isCluster }}
  {{- range until (int .Values.broker.replicas) }}
    {{- $ports = append $ports (list (printf "link-%d" .) (add $service.ports.firstLink .)) }}
    {{- $ports = append $ports (list (printf "admin-%d" .) (add $service.ports.firstBrokerAdmin .)) }}
  {{- end }}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "meridian.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "meridian.labels" (list . "public") | nindent 4 }}
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- range $key, $value := omit $service "annotations" "ports" }}
  {{- if $value }}
  {{- dict $key $value | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "meridian.selector" (list . (ternary "proxy" .Values.mode $isCluster)) | nindent 4 }}
  ports:
    {{- range $ports }}
    - name: {{ first . }}
      port: {{ int (last .) }}
      targetPort: {{ first . }}
      {{- if eq $service.type "NodePort" }}
      nodePort: {{ int (last .) }}
      {{- end }}
    {{- end }}
{{- $single := dict "pulsar" (int $service.ports.pulsar) "admin" (int $service.ports.admin) }}
{{- $inside := dict
  "etcd" (dict "client" 2379 "peer" 2380 "metrics" 2381)
  "bookie" (dict "bookie" 3181 "http" 8000)
  "broker" (dict "pulsar" 6651 "admin" 8443)
  "proxy" (dict "admin" 8443)
  "standalone" $single
  "witness" $single }}
{{- range splitList " " (include "meridian.components" .) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "meridian.metadata" (list $ .) | nindent 2 }}
spec:
  clusterIP: None
  # Pods must find each other to become ready, and Prometheus must scrape those that are not.
  publishNotReadyAddresses: true
  selector:
    {{- include "meridian.selector" (list $ .) | nindent 4 }}
  ports:
    {{- range $name, $port := get $inside . }}
    - { name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }} }
    {{- end }}
{{- end }}
