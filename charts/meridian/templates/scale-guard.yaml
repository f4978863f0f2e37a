{{- if and (eq .Values.mode "cluster") .Values.bookie.scaleGuard }}
{{- $name := include "meridian.name" . }}
{{- $policy := printf "%s-bookie.%s" $name .Release.Namespace }}
# The number of bookies may change only to what the hook has approved. More are refused too, because the hook would not know that
# they store data. The number is not a policy parameter: the API server stops watching those once a policy has been deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "meridian.labels" (list . "bookie") | nindent 4 }}
spec:
  failurePolicy: Fail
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
    - name: wanted
      expression: object.spec.?replicas.orValue(0)
    # `kubectl scale` shows no annotations. It may only restart stopped bookies, because a refused upgrade still changes this policy.
    - name: approved
      expression: >-
        request.?subResource.orValue('') == 'scale' ?
        (oldObject.spec.?replicas.orValue(0) == 0 ? '{{ int .Values.bookie.replicas }}' : '') :
        oldObject.metadata.?annotations[?'meridian.io/bookies'].orValue('')
  validations:
    # Stopping all bookies is maintenance, and abandons no ledger.
    - expression: >-
        variables.wanted == 0 || variables.wanted == oldObject.spec.?replicas.orValue(0) ||
        string(variables.wanted) == variables.approved
      message: change bookie.replicas with `helm upgrade`, whose hook decommissions bookies before they are removed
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
{{- end }}
