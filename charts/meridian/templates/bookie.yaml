{{- if eq .Values.mode "cluster" }}
{{- $this := list . "bookie" }}
{{- $hasRack := .Values.bookie.rackFromZone }}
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
      serviceAccountName: {{ include "meridian.name" . }}-bookie
      {{- if $hasRack }}
      initContainers:
        - name: rack
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            - kubernetes
            - rack
            - --node=$(NODE_NAME)
            - --label={{ .Values.zones.label }}
            - --config=/etc/meridian/bookie.conf
            - --output=/tmp/bookie.conf
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
          volumeMounts:
            - { name: settings, mountPath: /etc/meridian, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: kubernetes, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
      {{- end }}
      containers:
        - name: bookie
          {{- include "meridian.container" $this | nindent 10 }}
          args:
            - bookie
            - run
            - --config={{ ternary "/tmp" "/etc/meridian" $hasRack }}/bookie.conf
            - --bookie-id=$(POD_NAME)
            - --host=$(POD_NAME).{{ include "meridian.podDomain" $this }}
            - "--bind-address={{ include "meridian.bindAddress" . }}"
          {{- include "meridian.environment" $this | nindent 10 }}
          ports:
            - { name: bookie, containerPort: 3181 }
            - { name: http, containerPort: 8000 }
          {{- include "meridian.probes" (list "http" "HTTP" "/heartbeat" "/api/v1/bookie/is_ready") | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if .Values.bookie.journal.enabled }}
            - { name: journal, mountPath: /journal }
            {{- end }}
            {{- include "meridian.mounts" $this | nindent 12 }}
      volumes:
        {{- include "meridian.volumes" $this | nindent 8 }}
        {{- if $hasRack }}
        # Only the init container gets a credential for the Kubernetes API.
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: { path: token, expirationSeconds: 600 }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
              - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
        {{- end }}
  volumeClaimTemplates:
    {{- include "meridian.claim" (list "data" .Values.bookie.storage) | nindent 4 }}
    {{- if .Values.bookie.journal.enabled }}
    {{- include "meridian.claim" (list "journal" .Values.bookie.journal) | nindent 4 }}
    {{- end }}
{{- end }}
