{{- if eq .Values.mode "cluster" }}
{{- $this := list . "proxy" }}
{{- $brokers := until (int .Values.broker.replicas) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "meridian.metadata" $this | nindent 2 }}
spec:
  replicas: {{ include "meridian.replicas" $this }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels:
      {{- include "meridian.selector" $this | nindent 6 }}
  template:
    metadata:
      {{- include "meridian.podMetadata" $this | nindent 6 }}
    spec:
      {{- include "meridian.serverPod" $this | nindent 6 }}
      containers:
        - name: proxy
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            - proxy
            - {{ printf "--metadata-store-url=%s" (include "meridian.metadataURL" .) | quote }}
            {{- range $kind, $file := include "meridian.metadataFiles" . | fromJson }}
            - --metadata-{{ $kind }}={{ $file }}
            {{- end }}
            - "--bind-address={{ include "meridian.bindAddress" . }}"
            - --pulsar-port=off
            - --admin-port=off
            - --admin-tls-port=8443
            - --tls-cert=/certs/tls.crt
            - --tls-key=/certs/tls.key
            - --tls-trust=/certs/ca.crt
            - --tls-crl=/certs/revoked.crl
            - --tls-with-brokers
            - --max-pending-connections=512
            # A broker must see the certificate of a link, so these connections are passed through unchanged.
            {{- range $brokers }}
            {{- $host := printf "%s-broker-%d.%s" (include "meridian.name" $) . (include "meridian.podDomain" (list $ "broker")) }}
            - --forward={{ add 10000 . }}={{ $host }}:7651
            - --forward={{ add 11000 . }}={{ $host }}:8443
            {{- end }}
            {{- range .Values.proxy.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "meridian.environment" $this | nindent 10 }}
          ports:
            - { name: pulsar, containerPort: 6651 }
            - { name: admin, containerPort: 8443 }
            {{- range $brokers }}
            - { name: link-{{ . }}, containerPort: {{ add 10000 . }} }
            - { name: admin-{{ . }}, containerPort: {{ add 11000 . }} }
            {{- end }}
          {{- include "meridian.probes" (list "admin" "HTTPS" "/metrics" "/status.html") | nindent 10 }}
          # Keep accepting connections until the nodes and the load balancer have stopped sending them.
          lifecycle:
            preStop:
              sleep: { seconds: {{ min 5 (.Values.proxy.terminationGracePeriodSeconds | default 5) }} }
          volumeMounts:
            {{- include "meridian.mounts" $this | nindent 12 }}
      volumes:
        {{- include "meridian.volumes" $this | nindent 8 }}
{{- end }}
