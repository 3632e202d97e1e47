{{- if not (or (include "quorate.peerTlsSecret" .) .Values.membership.existingSecret) }}
{{- $name := print (include "quorate.name" .) "-membership" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
{{- /* Without access to the cluster, each rendering has a new secret, which would partition the members. */}}
immutable: true
data:
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 48 | b64enc) }}
{{- end }}
