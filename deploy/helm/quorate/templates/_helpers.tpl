{{- define "quorate.name" -}}
{{- if contains "quorate" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-quorate{{ end -}}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorate.authoritySecret" -}}
{{ .Values.authoritySecret | default (printf "%s-authority" (include "quorate.name" .)) }}
{{- end }}

{{/* What `quorate pod` and `quorate resize` both need. */}}
{{- define "quorate.setArguments" -}}
{{- $name := include "quorate.name" . -}}
- --hosts={{ $name }}-{n}.{{ $name }}.{{ .Release.Namespace }}.svc
- --authority-dir=/etc/quorate
{{- end }}

{{- define "quorate.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
volumes:
  - { name: tmp, emptyDir: {} }
  - { name: authority, secret: { secretName: {{ include "quorate.authoritySecret" . | quote }}, defaultMode: 288 } }
{{- end }}

{{- define "quorate.containerSettings" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: IfNotPresent
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}
