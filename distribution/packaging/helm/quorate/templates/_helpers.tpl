{{/* The names of the resources and pods are the same as in Bitnami's chart, so that its volumes can be taken over. */}}
{{- define "quorate.name" -}}
{{ .Values.fullnameOverride | default (contains "etcd" .Release.Name | ternary .Release.Name (print .Release.Name "-etcd")) }}
{{- end }}

{{- define "quorate.labels" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ include "quorate.name" . }}
{{- end }}

{{/* The voters' Service, disruption budget and anti-affinity do not select these. */}}
{{- define "quorate.replicaLabels" -}}
app.kubernetes.io/name: quorate-replica
app.kubernetes.io/instance: {{ include "quorate.name" . }}
{{- end }}

{{/* The label that voters and read replicas have in common. */}}
{{- define "quorate.clusterLabel" -}}
quorate.io/cluster: {{ include "quorate.name" . }}
{{- end }}

{{/* The memory limit of the container, in MiB. */}}
{{- define "quorate.memoryMib" -}}
{{- $memory := .Values.resources.limits.memory }}
{{- $unit := get (dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776) (regexFind "[A-Z]i?" $memory) }}
{{- divf (mulf (regexFind "[0-9.]+" $memory) $unit) 1048576 | int64 }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The names of the Secrets with the certificates. They are empty if TLS is disabled. */}}
{{- define "quorate.clientTlsSecret" -}}
{{ if .Values.tls.client.issuerRef }}{{ include "quorate.name" . }}-client-tls{{ else }}{{ .Values.tls.client.existingSecret }}{{ end }}
{{- end }}

{{- define "quorate.peerTlsSecret" -}}
{{ if .Values.tls.peer.issuerRef }}{{ include "quorate.name" . }}-peer-tls{{ else }}{{ .Values.tls.peer.existingSecret }}{{ end }}
{{- end }}

{{- define "quorate.clientScheme" -}}
http{{ if include "quorate.clientTlsSecret" . }}s{{ end }}
{{- end }}

{{- define "quorate.peerScheme" -}}
http{{ if not .Values.membership.httpPeerUrls }}s{{ end }}
{{- end }}

{{- define "quorate.peerListenFlag" -}}
--listen-peer-urls=http{{ if not .Values.membership.allowUnauthenticatedPeers }}s{{ end }}://0.0.0.0:2380
{{- end }}

{{- define "quorate.peerUrlFlag" -}}
--discovery-setting=auto.peer-url={{ include "quorate.peerScheme" . }}://{{ include "quorate.name" . }}-{ordinal}.{{ include "quorate.domain" . }}:2380
{{- end }}
