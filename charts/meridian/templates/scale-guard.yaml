{{- if and (eq .Values.mode "cluster") .Values.bookie.scaleGuard }}
{{- $name := include "meridian.name" . }}
{{- $policy := printf "%s-bookie.%s" $name .Release.Namespace }}
# The key `bookies` of NAME-state is the number of bookies that may store data. Only decommissioning lowers it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "meridian.labels" (list . "bookie") | nindent 4 }}
spec:
  failurePolicy: Fail
  paramKind: { apiVersion: v1, kind: ConfigMap }
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}-bookie]
  variables:
    - { name: wanted, expression: "object.spec.?replicas.orValue(0)" }
    - { name: needed, expression: "int(params.?data.?bookies.orValue('0'))" }
  validations:
    # Stopping all bookies is maintenance, and abandons no ledger.
    - expression: variables.wanted == 0 || variables.wanted >= variables.needed || variables.wanted == oldObject.spec.?replicas.orValue(0)
      message: >-
        this would stop bookies that store data; lower bookie.replicas with `helm upgrade`, whose hook decommissions them first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "meridian.labels" (list . "bookie") | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  paramRef: { name: {{ $name }}-state, namespace: {{ .Release.Namespace | quote }}, parameterNotFoundAction: Allow }
{{- end }}
