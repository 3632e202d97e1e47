# For clients. Routes to the ready members.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.labels" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
# Gives each pod a DNS name. Members must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}-headless
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include (.Values.readReplicas.count | int | eq 0 | ternary "quorate.labels" "quorate.clusterLabel") . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
{{- if .Values.readReplicas.count }}
---
# For the clients of the read replicas. Routes to those that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}-replica
  namespace: {{ .Release.Namespace }}
  labels: {{- include "quorate.replicaLabels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.replicaLabels" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
{{- end }}
