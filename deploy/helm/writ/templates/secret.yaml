{{- if not .Values.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "writ.name" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "writ.name" . }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
  annotations:
    # The volumes outlast the release, and their cluster keeps its admin token.
    helm.sh/resource-policy: keep
data:
  cluster-secret: {{ get $old "cluster-secret" | default (randAlphaNum 48 | b64enc) }}
  admin-token: {{ get $old "admin-token" | default (randBytes 32 | replace "+" "-" | replace "/" "_" | trimSuffix "=" | b64enc) }}
  backup-passphrase: {{ get $old "backup-passphrase" | default (randAlphaNum 48 | b64enc) }}
  {{- if or .Values.production (hasKey $old "administrator-password") }}
  administrator-password: {{ get $old "administrator-password" | default (randAlphaNum 32 | b64enc) }}
  {{- end }}
{{- end }}
