{{/* The configuration files. Each component has defaults, which its `settings` override, and fixed settings, which they cannot. */}}

{{- define "meridian.accessDefaults" -}}
authenticationEnabled: true
authorizationEnabled: true
tlsCrlFilePath: /certs/revoked.crl
# Limits on unauthenticated connections, well within the container's memory.
maxPendingConnections: 512
maxHttpServerConnections: 512
{{- end }}

{{- define "meridian.serverDefaults" -}}
{{ include "meridian.accessDefaults" . }}
bindAddress: "{{ include "meridian.bindAddress" . }}"
authenticationProviders: token,tls
tokenPublicKey: file:///certs/mesh.public,file:///certs/region.public
superUserRoles: {{ if not .Values.omitDefaultRoles }}admin,{{ end }}broker
# A file would be lost with the pod.
auditLogFile: /dev/stdout
# The metrics contain topic names, and the admin port is public.
authenticateMetricsEndpoint: true
authorizeMetricsEndpoint: true
{{- if not .Values.omitDefaultRoles }}
observerRoles: monitor
{{- end }}
brokerClientTlsEnabled: true
brokerClientTrustCertsFilePath: /certs/ca.crt
brokerClientAuthenticationPlugin: token
brokerClientAuthenticationParameters: file:///certs/broker.token
tlsCertificateFilePath: /certs/tls.crt
tlsKeyFilePath: /certs/tls.key
tlsTrustCertsFilePath: /certs/ca.crt
{{- end }}

{{- define "meridian.metadataDefaults" -}}
{{- $keys := dict "trust" "TrustCerts" "cert" "Certificate" "key" "Key" }}
{{- range $kind, $file := include "meridian.metadataFiles" . | fromJson }}
metadataStoreTls{{ get $keys $kind }}FilePath: {{ $file }}
{{- end }}
{{- end }}

{{/* The following templates take the chart's context, with a pod's Ordinal. A key without a value is set when the pod starts. */}}
{{- define "meridian.settings.bookie" -}}
defaults:
  {{- include "meridian.accessDefaults" . | nindent 2 }}
  {{- include "meridian.metadataDefaults" . | nindent 2 }}
  authenticationProviders: token
  tokenPublicKey: file:///certs/mesh.public
  superUserRoles: {{ include "meridian.clientRole" . }}
  tlsCertificatePath: /certs/inside/tls.crt
  tlsKeyStore: /certs/inside/tls.key
  tlsTrustStore: /certs/inside/ca.crt
  tlsClientAuthentication: true
  tlsHostnameVerificationEnabled: true
  authorizedRoles: broker,bookie
  # Long enough for a pod to move to another node with its volumes, so that a rolling update copies no ledgers.
  lostBookieRecoveryDelay: 180
fixed:
  metadataStoreUrl: {{ include "meridian.metadataURL" . | quote }}
  journalDirectories: {{ ternary "/journal/journal" "/data/journal" .Values.bookie.journal.enabled }}
  ledgerDirectories: /data/ledgers
  bookiePort: 3181
  httpServerEnabled: true
  httpServerHost: "{{ include "meridian.bindAddress" . }}"
  httpServerPort: 8000
  bookieId:
  advertisedAddress:
  bindAddress:
  {{- if .Values.bookie.rackFromZone }}
  networkLocation:
  {{- end }}
{{- end }}

{{- define "meridian.settings.broker" -}}
{{- $host := printf "%s-broker-%d.%s" (include "meridian.name" .) .Ordinal (include "meridian.podDomain" (list . "broker")) }}
{{- $public := include "meridian.publicAddress" . }}
{{- $ports := .Values.service.ports -}}
defaults:
  {{- include "meridian.serverDefaults" . | nindent 2 }}
  {{- include "meridian.metadataDefaults" . | nindent 2 }}
  publicServiceUrls: {{ include "meridian.publicURLs" . }}
  metadataStoreSessionTimeoutMillis: 10000
  # All clients and links have a proxy's address here. The proxies limit each client.
  maxTlsHandshakesPerSecondPerIp: 0
  # Below the smallest number of bookies, because recovering a ledger can need a spare one.
  managedLedgerDefaultEnsembleSize: 2
  bookkeeperTLSClientAuthentication: true
  bookkeeperTLSTrustCertsFilePath: /certs/inside/ca.crt
  bookkeeperTLSCertificateFilePath: /certs/inside/tls.crt
  bookkeeperTLSKeyFilePath: /certs/inside/tls.key
  bookkeeper_tlsHostnameVerificationEnabled: true
fixed:
  clusterName: {{ .Values.region | quote }}
  metadataStoreUrl: {{ include "meridian.metadataURL" . | quote }}
  dataDirectory: /tmp/broker
  brokerServicePort: "off"
  webServicePort: "off"
  brokerServicePortTls: 6651
  webServicePortTls: 8443
  advertisedAddress: {{ $host }}
  # Other regions use the listener mesh, whose public ports the proxies pass through to this broker.
  bindAddresses: mesh:pulsar+ssl://{{ include "meridian.bindAddress" . | replace "::" "[::]" }}:7651
  advertisedListeners: "internal:pulsar+ssl://{{ $host }}:6651,\
    mesh:pulsar+ssl://{{ $public }}:{{ add $ports.firstLink .Ordinal }},\
    mesh:https://{{ $public }}:{{ add $ports.firstBrokerAdmin .Ordinal }}"
{{- end }}

{{/* A single process advertises the ports that it listens on, so they are the Service's. */}}
{{- define "meridian.singleFixed" -}}
clusterName: {{ .Values.region | quote }}
advertisedAddress: {{ include "meridian.publicAddress" . | quote }}
dataDirectory: /data/{{ .Values.mode }}
brokerServicePort: "off"
webServicePort: "off"
brokerServicePortTls: {{ int .Values.service.ports.pulsar }}
webServicePortTls: {{ int .Values.service.ports.admin }}
{{- end }}

{{- define "meridian.settings.standalone" -}}
defaults:
  {{- include "meridian.serverDefaults" . | nindent 2 }}
  publicServiceUrls: {{ include "meridian.publicURLs" . }}
fixed:
  {{- include "meridian.singleFixed" . | nindent 2 }}
{{- end }}

{{- define "meridian.settings.witness" -}}
defaults:
  {{- include "meridian.serverDefaults" . | nindent 2 }}
fixed:
  {{- include "meridian.singleFixed" . | nindent 2 }}
{{- end }}

{{/* One value as text. Helm reads every number as a float, and would print a large one with an exponent. */}}
{{- define "meridian.settingValue" -}}
{{- if kindIs "slice" . }}
  {{- range $index, $item := . }}{{ if $index }},{{ end }}{{ include "meridian.settingValue" $item }}{{ end }}
{{- else if kindIs "float64" . }}{{ toJson . }}
{{- else }}{{ . }}
{{- end }}
{{- end }}

{{/* Takes a setting's value: its roles, separated by commas without spaces. */}}
{{- define "meridian.roles" -}}
{{ regexSplit " *, *" (include "meridian.settingValue" (. | default "") | trim) -1 | join "," }}
{{- end }}

{{/* A line for each role that the chart adds to a list of roles in the values. */}}
{{- define "meridian.addedRoles" -}}
{{- range $component := without (splitList " " (include "meridian.components" .)) "etcd" "proxy" }}
  {{- $chart := include (printf "meridian.settings.%s" $component) (dict "Values" $.Values "Release" $.Release "Ordinal" 0) | fromYaml }}
  {{- range $key, $value := pick ((get $.Values $component).settings | default dict) "superUserRoles" "observerRoles" }}
    {{- range get $chart.defaults $key | splitList "," | compact }}
      {{- if not (has . (include "meridian.roles" $value | splitList ",")) }}
        {{- printf "\nThe chart has added the role %s to %s.settings.%s." . $component $key }}
        {{- if ne . "broker" }} To omit it, set omitDefaultRoles=true.{{ end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes (list $ COMPONENT), and optionally a pod's ordinal: the text of the configuration file. */}}
{{- define "meridian.configuration" -}}
{{- $ := first . }}
{{- $component := index . 1 }}
{{- $context := dict "Values" $.Values "Release" $.Release "Ordinal" (index (append . 0) 2) }}
{{- $chart := include (printf "meridian.settings.%s" $component) $context | fromYaml }}
{{- with $chart.Error }}{{ fail . }}{{ end }}
{{- $settings := merge dict $chart.defaults }}
{{- range $key, $value := (get $.Values $component).settings }}
  {{- if hasKey $chart.fixed $key }}
    {{- fail (printf "%s.settings.%s is set by the chart; remove it, and see values.yaml for the value that controls it" $component $key) }}
  {{- end }}
  {{- if kindIs "invalid" $value }}
  {{- else if and (has $key (list "superUserRoles" "observerRoles")) (hasKey $settings $key) }}
    {{- /* The brokers, the hooks and Prometheus depend on the chart's own roles. */}}
    {{- $roles := printf "%s,%s" (get $settings $key) (include "meridian.settingValue" $value | trim) }}
    {{- $_ := set $settings $key (regexSplit " *, *" $roles -1 | compact | uniq) }}
  {{- else }}{{ $_ := set $settings $key $value }}
  {{- end }}
{{- end }}
{{- range $key, $value := $chart.fixed }}
  {{- if $value }}{{ $_ := set $settings $key $value }}{{ end }}
{{- end }}
{{- range $key, $value := $settings }}
  {{- printf "%s=%s\n" $key (include "meridian.settingValue" $value) }}
{{- end }}
{{- end }}
