{{- $name := include "quorate.name" . }}
{{- if .Values.metrics.serviceMonitor.enabled }}
# Only the headless Service has a metrics port. It includes the unready pods, and its name becomes the job label.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (include "quorate.labels" . | fromYaml) .Values.metrics.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "quorate.labels" . | nindent 6 }}
  endpoints:
    - {port: metrics, interval: 15s}
{{- end }}
{{- if .Values.metrics.prometheusRule.enabled }}
---
# The rules of conf/monitoring/alerts.yml, restricted to this release.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (include "quorate.labels" . | fromYaml) .Values.metrics.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  {{- .Files.Get "alerts.yml"
    | replace `job=~".*etcd.*"` (printf `job="%s-headless", namespace="%s"` $name .Release.Namespace)
    | replace "No scrape job has etcd in its name" (printf "%s/%s is not scraped" .Release.Namespace $name)
    | fromYaml | toYaml | nindent 2 }}
{{- end }}
