{{/* Which Secrets exist, and which of their keys each pod may read. */}}

{{/* The keys of existingSecrets, with the suffixes of the Secrets that are generated in their place. */}}
{{- define "meridian.secretSuffixes" -}}
brokerTLS: broker-tls
proxyTLS: proxy-tls
insideEtcd: inside-etcd
insideBookie: inside-bookie
insideBroker: inside-broker
insideProxy: inside-proxy
trust: trust
brokerToken: broker-token
admin: admin
monitor: monitor
{{- end }}

{{/* Takes (list $ KEY), with a key of existingSecrets. */}}
{{- define "meridian.secret" -}}
{{- $ := first . -}}
{{- $suffix := get (include "meridian.secretSuffixes" $ | fromYaml) (last .) -}}
{{ get $.Values.existingSecrets (last .) | default (printf "%s-%s" (include "meridian.name" $) $suffix) }}
{{- end }}

{{/* The keys of the Secrets that this release uses, as a JSON object of groups. */}}
{{- define "meridian.secretGroups" -}}
{{- $groups := dict "public" (list "brokerTLS") "tokens" (list "trust" "brokerToken" "admin" "monitor") }}
{{- if eq .Values.mode "cluster" }}
  {{- $_ := set $groups "public" (list "brokerTLS" "proxyTLS") }}
  {{- $_ := set $groups "inside" (concat (list "insideBookie" "insideBroker") (ternary (list "insideEtcd" "insideProxy") list (empty .Values.etcd.external.url))) }}
{{- end }}
{{- toJson $groups }}
{{- end }}

{{/* The suffixes of the Secrets to generate, separated by spaces. */}}
{{- define "meridian.generatedSecrets" -}}
{{- $suffixes := include "meridian.secretSuffixes" . | fromYaml }}
{{- $generated := list }}
{{- range include "meridian.secretGroups" . | fromJson }}
  {{- range . }}
    {{- if not (get $.Values.existingSecrets .) }}{{ $generated = append $generated (get $suffixes .) }}{{ end }}
  {{- end }}
{{- end }}
{{- join " " $generated }}
{{- end }}

{{/* The arguments of the command that creates and renews the Secrets. */}}
{{- define "meridian.secretsArguments" -}}
{{- $name := include "meridian.name" . }}
{{- $names := concat (list "localhost" (include "meridian.serviceHost" .)) .Values.certificates.extraNames }}
{{- $names = concat $names (list (printf "%s.%s.svc" $name .Release.Namespace) (printf "%s.%s" $name .Release.Namespace)) }}
{{- $addresses := prepend .Values.certificates.extraAddresses "127.0.0.1" }}
{{- $public := include "meridian.publicAddress" . }}
{{- if regexMatch "^[0-9.]+$" $public }}{{ $addresses = append $addresses $public }}{{ else }}{{ $names = append $names $public }}{{ end }}
{{- range without (splitList " " (include "meridian.components" .)) "proxy" }}
  {{- $names = append $names (printf "*.%s" (include "meridian.podDomain" (list $ .))) }}
{{- end -}}
- kubernetes
- secrets
- --prefix={{ $name }}
- --region={{ .Values.region }}
{{- range uniq $names }}
- --dns={{ . }}
{{- end }}
{{- range uniq $addresses }}
- --ip={{ . }}
{{- end }}
{{- $generated := splitList " " (include "meridian.generatedSecrets" .) }}
{{- range include "meridian.secretSuffixes" . | fromYaml }}
{{- if not (has . $generated) }}
- --skip={{ . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Further arguments for the hook. The CronJob only renews, because its values are outdated during an upgrade. */}}
{{- define "meridian.rotationArguments" -}}
{{- $keys := .Values.keys | default dict -}}
- --reload-time={{ int ($keys.reloadSeconds | default 120) }}s
{{- range $value, $key := dict "tokenKey" "token-key" "ca" "ca" "internalCA" "internal-ca" }}
- --generations={{ $key }}={{ get $keys $value | default (list 1) | join "," }}
{{- end }}
{{- with $keys.replaceTokensBefore }}
- --replace-tokens-before={{ . }}
{{- end }}
{{- end }}

{{/* The RBAC rule of that command, apart from creating Secrets. */}}
{{- define "meridian.secretsRule" -}}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, update]
  resourceNames:
    - {{ include "meridian.name" . }}-authority
    {{- range include "meridian.secretSuffixes" . | fromYaml }}
    - {{ include "meridian.name" $ }}-{{ . }}
    {{- end }}
{{- end }}

{{/* Takes (list $ KEY DIRECTORY FILE...): a source of a projected volume. */}}
{{- define "meridian.secretSource" -}}
- secret:
    name: {{ include "meridian.secret" (slice . 0 2) | quote }}
    items:
      {{- range slice . 3 }}
      - { key: {{ . }}, path: {{ index $ 2 }}{{ . }} }
      {{- end }}
{{- end }}

{{/* The files in /certs with which a cluster's processes connect to etcd, as a JSON object that is empty without TLS. */}}
{{- define "meridian.metadataFiles" -}}
{{- $external := .Values.etcd.external }}
{{- $files := dict }}
{{- if or (not $external.url) $external.tlsSecret }}
  {{- $directory := ternary "/certs/inside" "/certs/etcd" (empty $external.url) }}
  {{- $files = dict "trust" (printf "%s/ca.crt" $directory) }}
  {{- if or (not $external.url) $external.clientCertificate }}
    {{- $files = merge $files (dict "cert" (printf "%s/tls.crt" $directory) "key" (printf "%s/tls.key" $directory)) }}
  {{- end }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{/* The source of the volume /certs, for a component or for `client`. The kubelet updates the files when a Secret is renewed. */}}
{{- define "meridian.certificates" -}}
{{- $ := first . }}
{{- $component := last . }}
{{- $external := $.Values.etcd.external }}
{{- $pair := list "tls.crt" "tls.key" "ca.crt" }}
{{- $broker := list (concat (list "brokerTLS" "") $pair) (list "trust" "" "mesh.public" "region.public" "revoked.crl") (list "brokerToken" "" "broker.token") }}
{{- $sources := get (dict
  "etcd" (list (concat (list "insideEtcd" "inside/") $pair))
  "bookie" (list (concat (list "insideBookie" "inside/") $pair) (list "trust" "" "mesh.public" "revoked.crl"))
  "broker" (append $broker (concat (list "insideBroker" "inside/") $pair))
  "proxy" (list (concat (list "proxyTLS" "") $pair) (list "trust" "" "revoked.crl"))
  "standalone" $broker
  "witness" $broker
  "client" (list (list "brokerTLS" "" "ca.crt") (ternary (list "admin" "" "admin.token") (last $broker) (not $.Values.omitDefaultRoles)))) $component }}
{{- if and (eq $component "proxy") (not $external.url) }}
  {{- $sources = append $sources (concat (list "insideProxy" "inside/") $pair) }}
{{- end -}}
projected:
  defaultMode: 288 # 0440
  sources:
    {{- range $sources }}
    {{- include "meridian.secretSource" (prepend . $) | nindent 4 }}
    {{- end }}
    {{- if and ($.Values.backup).secret (has $component (list "broker" "standalone")) }}
    {{- range $file, $isOptional := dict "backup.key" false "backup.credentials" true }}
    - secret: { name: {{ $.Values.backup.secret | quote }}, optional: {{ $isOptional }}, items: [{ key: {{ $file }}, path: {{ $file }} }] }
    {{- end }}
    {{- end }}
    {{- if and $external.url $external.tlsSecret (has $component (list "bookie" "broker" "proxy")) }}
    - secret:
        name: {{ $external.tlsSecret | quote }}
        items:
          {{- range ternary $pair (list "ca.crt") $external.clientCertificate }}
          - { key: {{ . }}, path: etcd/{{ . }} }
          {{- end }}
    {{- end }}
{{- end }}

{{/* The superuser role of the chart's jobs and tools. */}}
{{- define "meridian.clientRole" -}}
{{ ternary "admin" "broker" (not .Values.omitDefaultRoles) }}
{{- end }}

{{/* The variables with which the command line calls the region as its superuser. */}}
{{- define "meridian.clientEnvironment" -}}
- { name: MERIDIAN_ADMIN_URL, value: "https://{{ include "meridian.serviceHost" . }}:{{ int .Values.service.ports.admin }}" }
- { name: MERIDIAN_SERVICE_URL, value: "pulsar+ssl://{{ include "meridian.serviceHost" . }}:{{ int .Values.service.ports.pulsar }}" }
- { name: MERIDIAN_TLS_TRUST, value: /certs/ca.crt }
- { name: MERIDIAN_TOKEN, value: "file:///certs/{{ include "meridian.clientRole" . }}.token" }
{{- end }}
