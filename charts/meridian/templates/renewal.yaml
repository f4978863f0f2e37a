{{- range $name, $generations := pick (.Values.keys | default dict) "tokenKey" "ca" "internalCA" }}
{{- if and (ne (join "," $generations) "1") (not (include "meridian.generatedSecrets" $)) }}
  {{- fail (printf "keys.%s cannot rotate the keys of existingSecrets; replace them where they are issued" $name) }}
{{- end }}
{{- end }}
{{- if include "meridian.generatedSecrets" . }}
{{- $this := list . "renew" }}
{{- include "meridian.account" (list . "renew" (include "meridian.secretsRule" .) "") }}
---
# Replaces certificates and tokens after half of their 90 days. The servers reload them without a restart.
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
spec:
  schedule: {{ .Values.jobs.renewalSchedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        metadata:
          {{- include "meridian.podMetadata" $this | nindent 10 }}
        spec:
          {{- include "meridian.jobPod" (append $this "renew") | nindent 10 }}
          containers:
            - name: secrets
              {{- include "meridian.container" $this | nindent 14 }}
              args:
                {{- include "meridian.secretsArguments" . | nindent 16 }}
{{- end }}
