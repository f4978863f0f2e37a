{{- if eq .Values.mode "cluster" }}
{{- $this := list . "broker" }}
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
      serviceAccountName: {{ include "meridian.name" . }}-broker
      containers:
        - name: broker
          {{- include "meridian.container" $this | nindent 10 }}
          args: [broker, "--config=/etc/meridian/$(POD_NAME).conf"]
          {{- include "meridian.environment" $this | nindent 10 }}
          ports:
            - { name: pulsar, containerPort: 6651 }
            - { name: link, containerPort: 7651 }
            - { name: admin, containerPort: 8443 }
          # A rolling update continues only when the new broker has stored and read a message.
          {{- include "meridian.probes" (list "admin" "HTTPS" "/admin/v2/brokers/ready" "/admin/v2/brokers/health") | nindent 10 }}
          volumeMounts:
            {{- include "meridian.mounts" $this | nindent 12 }}
      volumes:
        {{- include "meridian.volumes" $this | nindent 8 }}
{{- end }}
