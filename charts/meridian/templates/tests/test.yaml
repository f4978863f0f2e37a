{{- $this := list . "test" }}
{{- $steps := list (list "health" (list "health")) }}
{{- if ne .Values.mode "witness" }}
  {{- /* The topic has no subscription, so it is deleted as inactive. */}}
  {{- $steps = concat $steps (list (list "brokers" (list "brokers" "health")) (list "produce" (list "produce" "public/default/helm-test" "test"))) }}
{{- end }}
{{- if eq .Values.mode "cluster" }}
  {{- $steps = append $steps (list "members" (list "members" "list" "--check")) }}
{{- end -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "meridian.name" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- merge (dict "annotations" $hook) (include "meridian.podMetadata" $this | fromYaml) | toYaml | nindent 2 }}
spec:
  {{- include "meridian.jobPod" (append $this "") | nindent 2 }}
  activeDeadlineSeconds: 240
  # Older versions of `helm test --logs` require a pod with one container, so all but the last step are init containers.
  {{- range $key, $group := dict "initContainers" (initial $steps) "containers" (list (last $steps)) }}
  {{- if $group }}
  {{ $key }}:
    {{- range $group }}
    - name: {{ first . }}
      {{- include "meridian.container" $this | nindent 6 }}
      args: {{ toJson (last .) }}
      env:
        {{- include "meridian.toolsEnvironment" $ | nindent 8 }}
      volumeMounts: [{ name: certs, mountPath: /certs, readOnly: true }]
    {{- end }}
  {{- end }}
  {{- end }}
  volumes:
    - name: certs
      {{- include "meridian.toolsCertificates" . | nindent 6 }}
