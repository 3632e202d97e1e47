{{- $name := include "quorate.name" . }}
{{- range $port, $tls := .Values.tls }}
{{- if $tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $port }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "quorate.labels" $ | nindent 4 }}
spec:
  secretName: {{ include (printf "quorate.%sTlsSecret" $port) $ }}
  issuerRef: {{- toYaml $tls.issuerRef | nindent 4 }}
  commonName: {{ $name }}-{{ $port }}
  privateKey: {algorithm: ECDSA, size: 256}
  usages: [digital signature, server auth{{ if eq $port "peer" }}, client auth{{ end }}]
  dnsNames:
    - "*.{{ include "quorate.domain" $ }}"
    {{- if eq $port "client" }}
    {{- range list $name (print $name "-replica") }}
    - {{ . }}
    - {{ . }}.{{ $.Release.Namespace }}
    - {{ . }}.{{ $.Release.Namespace }}.svc
    - {{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- end }}
    - localhost
    {{- range $tls.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
