{{- range without (splitList " " (include "meridian.components" .)) "etcd" "proxy" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "meridian.metadata" (list $ .) | nindent 2 }}
data:
  {{- if eq . "broker" }}
  {{- /* One file for each broker, because each has its own public ports. */}}
  {{- range until (int $.Values.broker.replicas) }}
  {{ include "meridian.name" $ }}-broker-{{ . }}.conf: |
    {{- include "meridian.configuration" (list $ "broker" .) | trimSuffix "\n" | nindent 4 }}
  {{- end }}
  {{- else }}
  {{ . }}.conf: |
    {{- include "meridian.configuration" (list $ .) | trimSuffix "\n" | nindent 4 }}
  {{- end }}
{{- end }}
