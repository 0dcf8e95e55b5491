{{- if not .Values.authoritySecret }}
{{- $name := include "quorate.authoritySecret" . }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations:
    # The volumes outlast an uninstall, and so does what their members trust.
    helm.sh/resource-policy: keep
# A chart that was rendered without a cluster has new keys. Applying them would lock all clients out.
immutable: true
data:
{{- if $existing }}
  {{- toYaml $existing.data | nindent 2 }}
{{- else }}
  {{- range list "peer-ca" "client-ca" }}
  {{- $authority := genCAWithKey (printf "%s %s" . (randAlphaNum 8)) 10950 (genPrivateKey "ecdsa") }}
  {{ . }}.crt: {{ b64enc $authority.Cert }}
  {{ . }}.key: {{ b64enc $authority.Key }}
  {{- end }}
{{- end }}
{{- end }}
