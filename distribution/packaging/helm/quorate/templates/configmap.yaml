# The members reread this file, so scaling and restoring restart no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
data:
  membership.properties: |
    size={{ .Values.clusterSize | default .Values.replicaCount | int }}
    {{- with .Values.readReplicas.count }}
    replicas={{ int . }}
    {{- end }}
    {{- range $key, $value := .Values.restore }}
    {{- if $value }}
    restore-{{ $key }}={{ kindIs "string" $value | ternary $value (int64 $value) }}
    {{- end }}
    {{- end }}
