{{- /*
Before anything changes, the hooks run in this order: NAME-secrets refuses changes that the volumes would not survive and creates
the Secrets, NAME-check-COMPONENT checks the settings, and NAME-prepare decommissions bookies and enlarges volumes. NAME-finish
runs after the change, and waits for the rolling update.
The Secrets and the ConfigMap NAME-state are not part of the release, so they are kept with the volumes when it is uninstalled.
*/ -}}
{{- $name := include "meridian.name" . }}
{{- $isCluster := eq .Values.mode "cluster" }}
{{- $generates := include "meridian.generatedSecrets" . }}
{{- $before := "pre-install,pre-upgrade,pre-rollback" }}
{{- $after := "post-install,post-upgrade,post-rollback" }}
{{- $stateRule := printf `- { apiGroups: [""], resources: [configmaps], verbs: [get, update], resourceNames: [%s-state] }` $name }}
{{- if $isCluster }}
  {{- $stateRule = printf "%s\n- { apiGroups: [apps], resources: [statefulsets], verbs: [get, patch], resourceNames: [%s-bookie] }" $stateRule $name }}
{{- end }}
{{- $rules := list $stateRule `- { apiGroups: [""], resources: [configmaps], verbs: [create] }` }}
{{- $storage := include "meridian.storage" . | fromJson }}
{{- $rules = append $rules (printf `- { apiGroups: [apps], resources: [statefulsets], verbs: [get, delete], resourceNames: %s }` (toJson $storage.sets)) }}
{{- $rules = append $rules (printf `- { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, patch], resourceNames: %s }` (toJson $storage.claims)) }}
{{- if $generates }}
  {{- $rules = concat $rules (list (include "meridian.secretsRule" .) `- { apiGroups: [""], resources: [secrets], verbs: [create] }`) }}
{{- end }}
{{- include "meridian.account" (list . "prepare" (join "\n" $rules) (include "meridian.hook" (list $before "0"))) }}
---
{{- $this := list . "secrets" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
  {{- include "meridian.hook" (list $before "1") | nindent 2 }}
spec:
  backoffLimit: 1
  activeDeadlineSeconds: 900
  template:
    metadata:
      {{- include "meridian.podMetadata" $this | nindent 6 }}
    spec:
      {{- include "meridian.jobPod" (append $this "prepare") | nindent 6 }}
      {{ ternary "initContainers" "containers" (not (empty $generates)) }}:
        - name: pin
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            - kubernetes
            - pin
            - --config-map={{ $name }}-state
            - region={{ .Values.region }}
            - mode={{ .Values.mode }}
            {{- if $isCluster }}
            - etcd.replicas={{ ternary (int .Values.etcd.replicas) "external" (empty .Values.etcd.external.url) }}
              {{- with .Values.etcd }}{{ if and (or .upgrade .restore) (not (or .external.url .image.repository)) -}}
              ; etcd 3.5 needs chart 0.4.0, so keep the chart and set image.tag and toolsImage.tag
              {{- end }}{{ end }}
            - bookie.journal.enabled={{ .Values.bookie.journal.enabled }}
            {{- end }}
      {{- if $generates }}
      containers:
        - name: secrets
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            {{- include "meridian.secretsArguments" . | nindent 12 }}
            {{- include "meridian.rotationArguments" . | nindent 12 }}
      {{- end }}

{{- range without (splitList " " (include "meridian.components" .)) "proxy" }}
{{- $this := list $ (printf "check-%s" .) }}
{{- $server := list $ . }}
{{- $metadata := include "meridian.podMetadata" $this | fromYaml }}
{{- if ne . "etcd" }}
  {{- /* The component's ConfigMap still has the old settings. */}}
  {{- $_ := set $metadata "annotations" (merge (dict "meridian.io/settings" (include "meridian.configuration" $server)) ($metadata.annotations | default dict)) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
  {{- include "meridian.hook" (list $before "2") | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900
  template:
    metadata:
      {{- toYaml $metadata | nindent 6 }}
    spec:
      {{- include "meridian.jobPod" (append $this "") | nindent 6 }}
      containers:
        - name: check
          {{- $container := set (include "meridian.container" $server | fromYaml) "resources" $.Values.jobs.resources }}
          {{- if and (eq . "etcd") (not $.Values.etcd.image.repository) }}{{ $_ := set $container "command" (list "etcd-3.5") }}{{ end }}
          {{- toYaml $container | nindent 10 }}
          {{- if eq . "etcd" }}
          # etcd parses its flags before it prints its version.
          args:
            {{- range $key, $value := $.Values.etcd.settings }}
            {{- if not (kindIs "invalid" $value) }}
            - {{ printf "--%s=%s" $key (include "meridian.settingValue" $value) | quote }}
            {{- end }}
            {{- end }}
            - --version
          {{- else }}
          args: [config, check, --role={{ ternary "standalone" . (eq . "witness") }}, --config=/etc/meridian/{{ . }}.conf]
          {{- include "meridian.environment" $server | nindent 10 }}
          volumeMounts:
            {{- include "meridian.mounts" $server | nindent 12 }}
      volumes:
        - name: settings
          downwardAPI:
            items:
              - path: {{ . }}.conf
                fieldRef: { fieldPath: "metadata.annotations['meridian.io/settings']" }
        {{- range include "meridian.volumes" $server | fromYamlArray }}
        {{- if ne .name "settings" }}
        {{- list . | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
          {{- end }}
{{- end }}

{{- /* The commands of each job, in order. Volumes come last: after that step, a StatefulSet may be missing until Helm creates it. */}}
{{- $volumes := prepend $storage.arguments "volumes" }}
{{- $jobs := dict "prepare" (list $volumes) }}
{{- if $isCluster }}
  {{- $bookies := list "bookies" (printf "--config-map=%s-state" $name) (printf "--prefix=%s-bookie" $name) (printf "--replicas=%d" (int .Values.bookie.replicas)) "--annotate" }}
  {{- $await := list "await" (printf "--prefix=%s" $name) }}
  {{- $jobs = dict "prepare" (list (append $volumes "--dry-run") $bookies $volumes) "finish" (list (append $bookies "--finish") $await) }}
  {{- if .Values.etcd.restore }}{{ $_ := set $jobs "finish" (list (append $await "--restore")) }}{{ end }}
---
{{ include "meridian.account" (list . "finish" (printf "%s\n%s" $stateRule (include "meridian.rolloutRules" .)) (include "meridian.hook" (list $after "0"))) }}
{{- end }}
{{- range $step, $commands := $jobs }}
{{- $events := ternary $after $before (eq $step "finish") }}
{{- $this := list $ $step }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
  {{- include "meridian.hook" (list $events "3") | nindent 2 }}
spec:
  # A refusal before the change is final. Afterwards, the region may still be starting.
  backoffLimit: {{ ternary 6 0 (eq $step "finish") }}
  activeDeadlineSeconds: {{ int $.Values.jobs.decommissionTimeoutSeconds }}
  template:
    metadata:
      {{- include "meridian.podMetadata" $this | nindent 6 }}
    spec:
      {{- include "meridian.jobPod" (append $this $step) | nindent 6 }}
      {{- range $key, $group := dict "initContainers" (initial $commands) "containers" (list (last $commands)) }}
      {{- if $group }}
      {{ $key }}:
        {{- range $group }}
        - name: {{ if has "--dry-run" . }}check-{{ end }}{{ first . }}
          {{- include "meridian.container" $this | nindent 10 }}
          args: {{ toJson (prepend . "kubernetes") }}
          env:
            {{- include "meridian.clientEnvironment" $ | nindent 12 }}
          volumeMounts: [{ name: certs, mountPath: /certs, readOnly: true }]
        {{- end }}
      {{- end }}
      {{- end }}
      volumes:
        - name: certs
          {{- include "meridian.certificates" (list $ "client") | nindent 10 }}
{{- end }}
