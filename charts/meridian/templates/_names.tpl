{{/* Names, addresses and labels. A template that concerns one component takes (list $ COMPONENT). */}}

{{- define "meridian.name" -}}
{{- $default := ternary .Release.Name (printf "%s-meridian" .Release.Name) (contains "meridian" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default -}}
{{- end }}

{{- define "meridian.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "meridian.serviceHost" -}}
{{ include "meridian.name" . }}.{{ include "meridian.domain" . }}
{{- end }}

{{- define "meridian.publicAddress" -}}
{{ .Values.publicAddress | default (include "meridian.serviceHost" .) }}
{{- end }}

{{- define "meridian.bindAddress" -}}
{{ .Values.bindAddress | default "::" }}
{{- end }}

{{- define "meridian.publicURLs" -}}
{{- $address := include "meridian.publicAddress" . -}}
pulsar+ssl://{{ $address }}:{{ int .Values.service.ports.pulsar }},https://{{ $address }}:{{ int .Values.service.ports.admin }}
{{- end }}

{{/* The domain in which each pod of a StatefulSet has its name. */}}
{{- define "meridian.podDomain" -}}
{{ include "meridian.name" (first .) }}-{{ last . }}.{{ include "meridian.domain" (first .) }}
{{- end }}

{{/* The components that this release runs, separated by spaces. */}}
{{- define "meridian.components" -}}
{{- if ne .Values.mode "cluster" }}{{ .Values.mode }}
{{- else }}{{ if not .Values.etcd.external.url }}etcd {{ end }}bookie broker proxy
{{- end }}
{{- end }}

{{- define "meridian.metadataURL" -}}
{{- if .Values.etcd.external.url }}{{ .Values.etcd.external.url }}
{{- else }}
  {{- $members := list }}
  {{- range until (int .Values.etcd.replicas) }}
    {{- $members = append $members (printf "%s-etcd-%d.%s:2379" (include "meridian.name" $) . (include "meridian.podDomain" (list $ "etcd"))) }}
  {{- end }}
  {{- printf "etcd:https://%s" (join "," $members) }}
{{- end }}
{{- end }}

{{/* Takes an image's values and its default tag. */}}
{{- define "meridian.imageReference" -}}
{{- $image := first . -}}
{{ $image.repository }}{{ if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default (last .) }}{{ end }}
{{- end }}

{{- define "meridian.selector" -}}
app.kubernetes.io/name: meridian
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Pods do not get these labels, because a new chart version would then restart all of them. */}}
{{- define "meridian.labels" -}}
{{- $ := first . -}}
{{ include "meridian.selector" . }}
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" | trunc 63 | quote }}
{{- end }}

{{/* The metadata of the object NAME-COMPONENT. */}}
{{- define "meridian.metadata" -}}
name: {{ include "meridian.name" (first .) }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "meridian.labels" . | nindent 2 }}
{{- end }}
