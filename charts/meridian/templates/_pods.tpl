{{/* What the pods have in common. Each template takes (list $ COMPONENT), unless it says otherwise. */}}

{{- define "meridian.podMetadata" -}}
{{- $ := first . }}
{{- $values := get $.Values (last .) | default $.Values.jobs }}
{{- $annotations := merge dict ($values.podAnnotations | default dict) }}
{{- if has (last .) (list "bookie" "broker" "standalone" "witness") }}
  {{- $_ := set $annotations "checksum/settings" (include "meridian.configuration" . | sha256sum) }}
{{- else if eq (last .) "etcd" }}
  {{- /* etcd reads its CA file only when it starts. */}}
  {{- $_ := set $annotations "meridian.io/internal-ca" (($.Values.keys).internalCA | default (list 1) | join ",") }}
{{- end -}}
labels:
  {{- merge (include "meridian.selector" . | fromYaml) ($values.podLabels | default dict) | toYaml | nindent 2 }}
{{- with $annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "meridian.pod" -}}
{{- $ := first . }}
{{- $values := get $.Values (last .) | default $.Values.jobs -}}
# The variables of a Service named meridian would look like Meridian's own.
enableServiceLinks: false
securityContext:
  {{- $context := merge dict $.Values.podSecurityContext }}
  {{- if and (eq (last .) $.Values.mode) (lt (min $.Values.service.ports.pulsar $.Values.service.ports.admin) 1024) }}
    {{- $_ := set $context "sysctls" (append ($context.sysctls | default list) (dict "name" "net.ipv4.ip_unprivileged_port_start" "value" "0")) }}
  {{- end }}
  {{- toYaml $context | nindent 2 }}
{{- with $.Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- with get $values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{- define "meridian.serverPod" -}}
{{- $ := first . }}
{{- $values := get $.Values (last .) -}}
{{ include "meridian.pod" . }}
automountServiceAccountToken: false
terminationGracePeriodSeconds: {{ $values.terminationGracePeriodSeconds | default 60 | int }}
{{- if $values.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- toYaml $values.topologySpreadConstraints | nindent 2 }}
{{- else if eq $.Values.mode "cluster" }}
topologySpreadConstraints:
  - topologyKey: {{ $.Values.zones.label | quote }}
    maxSkew: 1
    whenUnsatisfiable: {{ $.Values.zones.whenUnsatisfiable }}
    labelSelector:
      matchLabels:
        {{- include "meridian.selector" . | nindent 8 }}
{{- end }}
{{- if and (eq $.Values.mode "cluster") (not $values.affinity) }}
# Not a second spread constraint: the scheduler would ignore both on nodes without a zone.
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "meridian.selector" . | nindent 14 }}
{{- end }}
{{- end }}

{{- define "meridian.container" -}}
{{- $ := first . }}
{{- $image := $.Values.image }}
{{- $isForeign := and (eq (last .) "etcd") (not (empty $.Values.etcd.image.repository)) }}
{{- $tools := $.Values.toolsImage | default dict }}
{{- if $isForeign }}
  {{- $image = $.Values.etcd.image }}
{{- else if and (or $tools.tag $tools.digest) (not (has (last .) (list "bookie" "broker" "proxy" "standalone" "witness"))) }}
  {{- $image = merge dict $tools (pick $image "repository" "pullPolicy") }}
{{- end -}}
image: {{ include "meridian.imageReference" (list $image $.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
command: [{{ ternary "etcd" "meridian" $isForeign }}]
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml $.Values.securityContext | nindent 2 }}
resources:
  {{- toYaml (get $.Values (last .) | default $.Values.jobs).resources | nindent 2 }}
{{- end }}

{{/* The keys envFrom and env. The template of a component can add items to env. */}}
{{- define "meridian.environment" -}}
{{- $ := first . }}
{{- $values := get $.Values (last .) }}
{{- with $values.envFrom -}}
envFrom:
  {{- toYaml . | nindent 2 }}
{{ end -}}
env:
  - name: POD_NAME
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
  {{- if ne (last .) "etcd" }}
  - { name: MERIDIAN_LOG_FORMAT, value: {{ $.Values.logFormat }} }
  {{- end }}
  {{- if has (last .) (list "bookie" "broker" "proxy") }}
  - { name: MERIDIAN_WAIT_FOR_ETCD, value: "true" }
  {{- end }}
  {{- if not (has (last .) (list "etcd" "bookie" "proxy")) }}
  - { name: MERIDIAN_DEPLOYMENT, value: "helm:{{ $.Release.Namespace }}/{{ include "meridian.name" $ }}" }
  {{- end }}
  {{- with $values.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "meridian.mounts" -}}
- { name: certs, mountPath: /certs, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- if not (has (last .) (list "etcd" "proxy")) }}
- { name: settings, mountPath: /etc/meridian, readOnly: true }
{{- end }}
{{- with (get (first .).Values (last .)).extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "meridian.volumes" -}}
- name: certs
  {{- include "meridian.certificates" . | nindent 2 }}
- { name: tmp, emptyDir: {} }
{{- if not (has (last .) (list "etcd" "proxy")) }}
- name: settings
  configMap: { name: {{ include "meridian.name" (first .) }}-{{ last . }} }
{{- end }}
{{- with (get (first .).Values (last .)).extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Takes (list PORT SCHEME LIVENESS-PATH READINESS-PATH). A restart repairs little, so the liveness probe is patient. */}}
{{- define "meridian.probes" -}}
startupProbe:
  httpGet: { port: {{ index . 0 }}, scheme: {{ index . 1 }}, path: {{ index . 2 | quote }} }
  periodSeconds: 2
  timeoutSeconds: 10
  failureThreshold: 900
livenessProbe:
  httpGet: { port: {{ index . 0 }}, scheme: {{ index . 1 }}, path: {{ index . 2 | quote }} }
  periodSeconds: 10
  timeoutSeconds: 10
  failureThreshold: 30
readinessProbe:
  httpGet: { port: {{ index . 0 }}, scheme: {{ index . 1 }}, path: {{ index . 3 | quote }} }
  periodSeconds: 5
  timeoutSeconds: 12
  failureThreshold: 3
{{- end }}

{{- define "meridian.replicas" -}}
{{- $values := (first .).Values }}
{{- if and $values.etcd.restore (ne (last .) "etcd") }}0{{ else }}{{ (get $values (last .)).replicas | default 1 | int }}{{ end }}
{{- end }}

{{- define "meridian.statefulSet" -}}
{{- $ := first . -}}
serviceName: {{ include "meridian.name" $ }}-{{ last . }}
replicas: {{ include "meridian.replicas" . }}
# Pods start together, as a quorum requires, and a broken one does not keep the others from being replaced.
podManagementPolicy: Parallel
# In a cluster, the tools pod replaces outdated pods. Kubernetes would stop one while another is down.
updateStrategy: { type: {{ ternary "OnDelete" "RollingUpdate" (eq $.Values.mode "cluster") }} }
minReadySeconds: {{ int $.Values.minReadySeconds }}
persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
selector:
  matchLabels:
    {{- include "meridian.selector" . | nindent 4 }}
{{- end }}

{{/* Takes (list NAME STORAGE): an item of volumeClaimTemplates. */}}
{{- define "meridian.claim" -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: { name: {{ first . }} }
  spec:
    accessModes: [ReadWriteOnce]
    {{- with (last .).storageClass }}
    storageClassName: {{ ternary "" . (eq . "-") | quote }}
    {{- end }}
    resources:
      requests: { storage: {{ (last .).size | quote }} }
{{- end }}

{{/* Takes (list EVENTS WEIGHT). Argo CD maps these annotations to its own hooks. */}}
{{- define "meridian.hook" -}}
annotations:
  helm.sh/hook: {{ index . 0 }}
  helm.sh/hook-weight: {{ index . 1 | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  helm.sh/hook-output-log-policy: hook-failed
{{- end }}

{{/* Takes (list $ NAME SERVICE-ACCOUNT): a job's pod, up to its containers. Without an account, it cannot call the Kubernetes API. */}}
{{- define "meridian.jobPod" -}}
{{- include "meridian.pod" (list (first .) (index . 1)) }}
restartPolicy: Never
{{- with last . }}
serviceAccountName: {{ include "meridian.name" (first $) }}-{{ . }}
{{- end }}
automountServiceAccountToken: {{ not (empty (last .)) }}
{{- end }}

{{/* Takes (list $ NAME RULES ANNOTATIONS): a job's ServiceAccount with its Role. */}}
{{- define "meridian.account" -}}
{{- $ := first . }}
{{- $metadata := printf "%s\n%s" (include "meridian.metadata" (slice . 0 2)) (last .) | trim }}
{{- $name := printf "%s-%s" (include "meridian.name" $) (index . 1) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  {{- index . 2 | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }} }
{{- end }}
