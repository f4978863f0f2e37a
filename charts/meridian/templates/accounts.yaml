{{- $name := include "meridian.name" . }}
{{- range without (splitList " " (include "meridian.components" .)) "etcd" "proxy" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "meridian.metadata" (list $ .) | nindent 2 }}
  {{- with (get $.Values .).serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- if and (eq .Values.mode "cluster") .Values.bookie.rackFromZone }}
{{- $role := printf "%s-bookie.%s" $name .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "meridian.labels" (list . "bookie") | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "meridian.labels" (list . "bookie") | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-bookie, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
