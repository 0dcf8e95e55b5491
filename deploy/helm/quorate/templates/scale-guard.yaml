{{- if ne (toString .Values.guardScale) "false" }}
{{- $name := include "quorate.name" . }}
# Scaling ends pods whose members still count for the quorum. Stopping all of them, and starting them again, is safe.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}]
  variables:
    - name: replicas
      expression: string(object.spec.?replicas.orValue(0))
    # An upgrade changes the number together with the annotation, before it changes this policy.
    - name: wanted
      expression: >-
        request.kind.kind == 'Scale' ? '{{ .Values.replicas }}'
        : object.metadata.?annotations[?'quorate/replicas'].orValue(variables.replicas)
  validations:
    - expression: variables.replicas in ['0', variables.wanted]
      message: this would not change the members of the cluster; use `helm upgrade --reuse-values --set replicas=N`
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
spec:
  policyName: {{ $name }}.{{ .Release.Namespace }}
  validationActions: [Deny]
{{- end }}
