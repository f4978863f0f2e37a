{{- /* A standalone region or a witness: one pod with one volume. */ -}}
{{- if ne .Values.mode "cluster" }}
{{- $mode := .Values.mode }}
{{- $this := list . $mode }}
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
      serviceAccountName: {{ include "meridian.name" . }}-{{ $mode }}
      containers:
        - name: {{ $mode }}
          {{- include "meridian.container" $this | nindent 10 }}
          args: [{{ $mode }}, --config=/etc/meridian/{{ $mode }}.conf]
          {{- include "meridian.environment" $this | nindent 10 }}
          ports:
            - { name: pulsar, containerPort: {{ int .Values.service.ports.pulsar }} }
            - { name: admin, containerPort: {{ int .Values.service.ports.admin }} }
          # Not /health: with a full disk, operators need the Service to delete messages.
          {{- include "meridian.probes" (list "admin" "HTTPS" "/admin/v2/brokers/ready" "/admin/v2/brokers/ready") | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- include "meridian.mounts" $this | nindent 12 }}
      volumes:
        {{- include "meridian.volumes" $this | nindent 8 }}
  volumeClaimTemplates:
    {{- include "meridian.claim" (list "data" (get .Values $mode).storage) | nindent 4 }}
{{- end }}
