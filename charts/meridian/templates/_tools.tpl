{{/* What the pods that administer a cluster have in common: the superuser's token, and direct access to etcd. */}}

{{- define "meridian.toolsEnvironment" -}}
{{ include "meridian.clientEnvironment" . }}
{{- if eq .Values.mode "cluster" }}
- { name: MERIDIAN_KUBERNETES_PREFIX, value: {{ include "meridian.name" . | quote }} }
- { name: MERIDIAN_METADATA_STORE_URL, value: {{ include "meridian.metadataURL" . | quote }} }
{{- range $kind, $file := include "meridian.metadataFiles" . | fromJson }}
- { name: MERIDIAN_METADATA_{{ upper $kind }}, value: {{ $file }} }
{{- end }}
{{- end }}
{{- end }}

{{/* The source of the volume /certs: a client's files, and those with which a broker connects to etcd and to its backups. */}}
{{- define "meridian.toolsCertificates" -}}
{{- $volume := include "meridian.certificates" (list . "client") | fromYaml }}
{{- if eq .Values.mode "cluster" }}
  {{- $trust := (include "meridian.metadataFiles" . | fromJson).trust | default "" }}
  {{- range (include "meridian.certificates" (list . "broker") | fromYaml).projected.sources }}
    {{- $path := (first .secret.items).path }}
    {{- if or (eq (dir $trust) (dir (printf "/certs/%s" $path))) (hasPrefix "backup." $path) }}
      {{- $_ := set $volume.projected "sources" (append $volume.projected.sources .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toYaml $volume }}
{{- end }}

{{/* The RBAC rules for following an update. */}}
{{- define "meridian.rolloutRules" -}}
{{- $name := include "meridian.name" . -}}
- { apiGroups: [""], resources: [configmaps], verbs: [get, update], resourceNames: [{{ $name }}-state] }
- { apiGroups: [""], resources: [pods], verbs: [list] }
- { apiGroups: [apps], resources: [deployments], verbs: [get], resourceNames: [{{ $name }}-proxy] }
- { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}-etcd, {{ $name }}-bookie, {{ $name }}-broker] }
{{- end }}

{{/* The arguments of `meridian kubernetes volumes`, and the objects that it changes, as a JSON object. */}}
{{- define "meridian.storage" -}}
{{- $arguments := list }}
{{- $sets := list }}
{{- $claims := list }}
{{- range without (splitList " " (include "meridian.components" .)) "broker" "proxy" }}
  {{- $values := get $.Values . }}
  {{- $pods := $values.replicas | default 1 | int }}
  {{- $set := printf "%s-%s" (include "meridian.name" $) . }}
  {{- $sets = append $sets $set }}
  {{- $volumes := dict "data" $values.storage }}
  {{- if ($values.journal).enabled }}{{ $_ := set $volumes "journal" $values.journal }}{{ end }}
  {{- range $template, $storage := $volumes }}
    {{- $arguments = append $arguments (printf "%s/%s/%d/%s/%s" $set $template $pods $storage.size $storage.storageClass) }}
    {{- range until $pods }}{{ $claims = append $claims (printf "%s-%s-%d" $template $set .) }}{{ end }}
  {{- end }}
{{- end }}
{{- toJson (dict "arguments" $arguments "sets" $sets "claims" $claims) }}
{{- end }}
