{{- /* The rules that values.schema.json cannot express. This file renders no object. */ -}}
{{- $name := include "meridian.name" . }}
{{- $ports := .Values.service.ports }}

{{- if not .Values.region }}
  {{- fail "region is required: set it to the region's name, e.g. --set region=us" }}
{{- end }}
{{- if has .Values.region (list "admin" "broker" "monitor") }}
  {{- fail (printf "invalid region %q: a link's role is the name of its region, and this role has other permissions; choose another name" .Values.region) }}
{{- end }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,39}[a-z0-9])?$" $name) }}
  {{- fail (printf "invalid object name %q: expected up to 41 lowercase letters, digits and '-', starting with a letter; change the release's name or set fullnameOverride" $name) }}
{{- end }}
{{- if regexMatch "^(localhost|127\\.[0-9.]+|0\\.0\\.0\\.0)$" .Values.publicAddress }}
  {{- fail (printf "invalid publicAddress %q: other regions cannot connect to it; use the load balancer's DNS name or IP address" .Values.publicAddress) }}
{{- end }}

{{- range include "meridian.secretGroups" . | fromJson }}
  {{- $missing := list }}
  {{- range . }}{{ if not (get $.Values.existingSecrets .) }}{{ $missing = append $missing . }}{{ end }}{{ end }}
  {{- if and $missing (ne (len $missing) (len .)) }}
    {{- fail (printf "existingSecrets lacks %s: %s must trust each other, so set all or none of them" (join ", " $missing) (join ", " .)) }}
  {{- end }}
{{- end }}

{{- with .Values.toolsImage }}
  {{- if and .repository (not (or .tag .digest)) }}{{ fail "toolsImage needs a tag or digest" }}{{ end }}
{{- end }}
{{- if and (regexMatch `^v?0\.3\.` .Values.image.tag) (not (or .Values.image.digest (.Values.toolsImage).tag (.Values.toolsImage).digest)) }}
  {{- fail (printf "Meridian %s cannot run this chart's jobs or its etcd; also set toolsImage.tag to %s" .Values.image.tag .Chart.AppVersion) }}
{{- end }}
{{- if and .Values.etcd.restore (ne .Values.mode "cluster") }}
  {{- fail "etcd.restore requires the mode cluster" }}
{{- end }}
{{- if and .Values.omitDefaultRoles .Values.monitoring.serviceMonitor.enabled (not .Values.existingSecrets.monitor) }}
  {{- $server := .Values.mode | replace "cluster" "broker" }}
  {{- if not (has "monitor" (include "meridian.roles" ((get .Values $server).settings).observerRoles | splitList ",")) }}
    {{- fail (printf "monitoring.serviceMonitor uses the role monitor, which omitDefaultRoles omits; add it to %s.settings.observerRoles, or put another observer's token in existingSecrets.monitor" $server) }}
  {{- end }}
{{- end }}
{{- range .Values.broker.env }}
  {{- if and (has .name (list "superUserRoles" "PULSAR_PREFIX_superUserRoles")) .value (not (has "broker" (splitList "," (nospace (toString .value))))) }}
    {{- fail (printf "broker.env sets %s without the role broker, with which the brokers call each other; use broker.settings.superUserRoles" .name) }}
  {{- end }}
{{- end }}

{{- $used := list (int $ports.pulsar) (int $ports.admin) }}
{{- if eq .Values.mode "cluster" }}
  {{- range until (int .Values.broker.replicas) }}
    {{- $used = concat $used (list (int (add $ports.firstLink .)) (int (add $ports.firstBrokerAdmin .))) }}
  {{- end }}

  {{- $ensemble := (include "meridian.configuration" (list . "broker") | regexFind "(?m)^managedLedgerDefaultEnsembleSize=.*" | splitList "=" | last | trim | default "3" | atoi) }}
  {{- if le (int .Values.bookie.replicas) $ensemble }}
    {{- fail (printf "bookie.replicas is %d, but an ensemble of %d (managedLedgerDefaultEnsembleSize) needs at least %d bookies to keep writing while one restarts" (int .Values.bookie.replicas) $ensemble (add1 $ensemble)) }}
  {{- end }}

  {{- with .Values.etcd }}
    {{- if and (contains "https://" .external.url) (not .external.tlsSecret) }}
      {{- fail "etcd.external.url uses https: set etcd.external.tlsSecret to a Secret with etcd's ca.crt" }}
    {{- end }}
    {{- if and .external.tlsSecret (not .external.url) }}
      {{- fail "etcd.external.tlsSecret is set without etcd.external.url; set both or neither" }}
    {{- end }}
    {{- if and .upgrade (or .image.repository .external.url) }}
      {{- fail "etcd.upgrade applies only to the etcd in Meridian's image; remove it, or remove etcd.image and etcd.external" }}
    {{- end }}
    {{- if ne (empty .image.repository) (empty (or .image.tag .image.digest)) }}
      {{- fail "etcd.image needs both a repository and a tag or digest" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if or (ne (len $used) (len (uniq $used))) (gt (max 0 (last $used) (last (initial $used))) 65535) }}
  {{- fail (printf "invalid service.ports: the Service would have the ports %s; expected distinct ports up to 65535" (join ", " $used)) }}
{{- end }}
