{{- if eq .Values.mode "cluster" }}
{{- $this := list . "tools" }}
{{- $pods := list }}
{{- range $component := without (splitList " " (include "meridian.components" .)) "proxy" }}
  {{- range until (int (get $.Values $component).replicas) }}
    {{- $pods = append $pods (printf "%s-%s-%d" (include "meridian.name" $) $component .) }}
  {{- end }}
{{- end }}
{{- $rules := list (include "meridian.rolloutRules" .) (printf `- { apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: %s }` (toJson $pods)) }}
{{- include "meridian.account" (list . "tools" (join "\n" $rules) "") }}
---
# Performs the rolling updates of the StatefulSets. Operators run `meridian` in it with `kubectl exec`.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "meridian.selector" $this | nindent 6 }}
  template:
    metadata:
      {{- include "meridian.podMetadata" $this | nindent 6 }}
    spec:
      {{- include "meridian.pod" $this | nindent 6 }}
      serviceAccountName: {{ include "meridian.name" . }}-tools
      automountServiceAccountToken: true
      containers:
        - name: tools
          {{- include "meridian.container" $this | nindent 10 }}
          args: [kubernetes, roll]
          workingDir: /tmp
          env:
            {{- include "meridian.toolsEnvironment" . | nindent 12 }}
          volumeMounts:
            - { name: certs, mountPath: /certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: certs
          {{- include "meridian.toolsCertificates" . | nindent 10 }}
        - { name: tmp, emptyDir: {} }
{{- end }}
