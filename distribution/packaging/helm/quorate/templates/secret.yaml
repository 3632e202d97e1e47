{{- if not (or (include "quorate.peerTlsSecret" .) .Values.membership.existingSecret) }}
{{- $name := print (include "quorate.name" .) "-membership" }}
{{- $current := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
{{- /*
Without access to the cluster, even the list of Secrets is missing. Each rendering then has a new secret, which would
partition the members. Kubernetes never lets an immutable Secret become mutable.
*/}}
{{- if or $current.immutable (not (or $current (lookup "v1" "Secret" .Release.Namespace ""))) }}
immutable: true
{{- end }}
data:
  secret: {{ $current | dig "data" "secret" (randAlphaNum 48 | b64enc) }}
{{- end }}
