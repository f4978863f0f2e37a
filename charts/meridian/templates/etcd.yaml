{{- if has "etcd" (splitList " " (include "meridian.components" .)) }}
{{- $this := list . "etcd" }}
{{- $domain := include "meridian.podDomain" $this }}
{{- $state := printf "%s-state" (include "meridian.name" .) }}
{{- $isForeign := .Values.etcd.image.repository }}
{{- $version := regexFind `^v?[3-9]\.[0-9]+` .Values.etcd.image.tag | default "3.5" }}
{{- $members := list }}
{{- range until (int .Values.etcd.replicas) }}
  {{- $member := printf "%s-etcd-%d" (include "meridian.name" $) . }}
  {{- $members = append $members (printf "%s=https://%s.%s:2380" $member $member $domain) }}
{{- end }}
{{- $flags := dict
  "name" "$(POD_NAME)"
  "data-dir" "/data/etcd"
  "listen-client-urls" "https://0.0.0.0:2379"
  "listen-peer-urls" "https://0.0.0.0:2380"
  "listen-metrics-urls" "http://0.0.0.0:2381"
  "advertise-client-urls" (printf "https://$(POD_NAME).%s:2379" $domain)
  "initial-advertise-peer-urls" (printf "https://$(POD_NAME).%s:2380" $domain)
  "initial-cluster" (join "," $members)
  "initial-cluster-token" .Values.region
  "cert-file" "/certs/inside/tls.crt"
  "key-file" "/certs/inside/tls.key"
  "trusted-ca-file" "/certs/inside/ca.crt"
  "client-cert-auth" true
  "peer-cert-file" "/certs/inside/tls.crt"
  "peer-key-file" "/certs/inside/tls.key"
  "peer-trusted-ca-file" "/certs/inside/ca.crt"
  "peer-client-cert-auth" true
  "peer-cert-allowed-cn" "etcd" }}
{{- range $key, $value := .Values.etcd.settings }}
  {{- if hasKey $flags $key }}{{ fail (printf "etcd.settings.%s is set by the chart; remove it" $key) }}{{ end }}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $flags $key $value }}{{ end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
spec:
  {{- include "meridian.statefulSet" $this | nindent 2 }}
  template:
    metadata:
      {{- include "meridian.podMetadata" $this | nindent 6 }}
    spec:
      {{- include "meridian.serverPod" $this | nindent 6 }}
      containers:
        - name: etcd
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            {{- if not $isForeign }}
            - etcd
            - run
            - --program=etcd-3.5
            - --previous-program=etcd
            - --new-cluster-unless=/state/etcdClusterState
            {{- if .Values.etcd.upgrade }}
            - --upgrade
            {{- end }}
            - --
            {{- end }}
            {{- range $key, $value := $flags }}
            - {{ printf "--%s=%s" $key (include "meridian.settingValue" $value) | quote }}
            {{- end }}
          {{- include "meridian.environment" $this | nindent 10 }}
            # etcd would look up a peer's IP address in DNS, which lags behind a new pod. The CA and the common name are still
            # checked. This is a variable because the flag's name depends on the version, and an unknown flag is an error.
            {{- if not (hasKey $flags "peer-skip-client-san-verification") }}
            - { name: ETCD_{{ if semverCompare "<3.6" $version }}EXPERIMENTAL_{{ end }}PEER_SKIP_CLIENT_SAN_VERIFICATION, value: "true" }
            {{- end }}
            {{- if and $isForeign (not (hasKey $flags "initial-cluster-state")) }}
            - name: ETCD_INITIAL_CLUSTER_STATE
              valueFrom: { configMapKeyRef: { name: {{ $state }}, key: etcdClusterState, optional: true } }
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # /health passes only with a quorum, which a restart does not bring back. An update may be the remedy for a space alarm.
          {{- include "meridian.probes" (list "metrics" "HTTP" "/metrics" "/health?exclude=NOSPACE") | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: state, mountPath: /state, readOnly: true }
            {{- include "meridian.mounts" $this | nindent 12 }}
      volumes:
        - { name: state, configMap: { name: {{ $state }} } }
        {{- include "meridian.volumes" $this | nindent 8 }}
  volumeClaimTemplates:
    {{- include "meridian.claim" (list "data" .Values.etcd.storage) | nindent 4 }}
{{- end }}
