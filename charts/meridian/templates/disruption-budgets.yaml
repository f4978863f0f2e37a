{{- range without (splitList " " (include "meridian.components" .)) "standalone" "witness" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "meridian.metadata" (list $ .) | nindent 2 }}
spec:
  maxUnavailable: 1
  # Brokers and proxies store nothing, so one that is not ready need not block a node's maintenance.
  unhealthyPodEvictionPolicy: {{ ternary "AlwaysAllow" "IfHealthyBudget" (has . (list "broker" "proxy")) }}
  selector:
    matchLabels:
      {{- include "meridian.selector" (list $ .) | nindent 6 }}
{{- end }}
