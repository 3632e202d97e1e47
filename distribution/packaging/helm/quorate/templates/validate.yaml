{{- /* Renders nothing. Rejects what values.schema.json cannot express, or cannot explain. */}}
{{- $name := include "quorate.name" . }}
{{- $replicas := int .Values.replicaCount }}

{{- if or (gt (len $name) 52) (not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name)) }}
  {{- fail (printf "%q cannot name a StatefulSet and its Services; set fullnameOverride to at most 52 lowercase letters, digits and hyphens, starting with a letter" $name) }}
{{- end }}
{{- if and .Values.readReplicas.count (gt (len $name) 44) }}
  {{- fail (printf "%s-replica is too long for a StatefulSet; read replicas need a name of at most 44 characters" $name) }}
{{- end }}
{{- if gt (int .Values.clusterSize) $replicas }}
  {{- fail "clusterSize exceeds replicaCount; set clusterSize=0, and scale with replicaCount" }}
{{- end }}
{{- if lt (include "quorate.memoryMib" . | int64) 256 }}
  {{- fail "resources.limits.memory is too low for a member; set it to at least 256Mi" }}
{{- end }}
{{- if eq .Values.storage.backend "memory" }}
  {{- fail "storage.backend=memory loses the data at each restart; use file or xodus" }}
{{- end }}
{{- range .Values.extraArgs }}
  {{- if regexMatch "^--?(name|(data|wal)-dir|config-file|force-new-cluster|initial-(cluster|advertise).*|discovery.*|listen-(client|peer|metrics)-urls)(=|$)" . }}
    {{- fail (printf "extraArgs contains %s, but the chart manages addresses, directories and membership; remove it" .) }}
  {{- end }}
  {{- if regexMatch "^--?(replica|leader-priority)(=|$)" . }}
    {{- fail (printf "extraArgs contains %s, which would apply to every pod; remove it, and set readReplicas.count for read replicas" .) }}
  {{- end }}
  {{- if regexMatch "^--?memory-limit(=|$)" . }}
    {{- fail "extraArgs contains --memory-limit, which the chart derives from resources.limits.memory; remove it, or set ETCD_MEMORY_LIMIT in extraEnv" }}
  {{- end }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if eq .name "ETCD_FORCE_NEW_CLUSTER" }}
    {{- fail "ETCD_FORCE_NEW_CLUSTER would give each pod a cluster of its own; remove it from extraEnv" }}
  {{- end }}
{{- end }}

{{- range $port, $tls := .Values.tls }}
  {{- if and $tls.existingSecret $tls.issuerRef }}
    {{- fail (printf "tls.%s has both existingSecret and issuerRef; remove one" $port) }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.client.clientCertAuth (not (include "quorate.clientTlsSecret" .)) }}
  {{- fail "tls.client.clientCertAuth needs TLS; set tls.client.existingSecret or tls.client.issuerRef" }}
{{- end }}
{{- if and .Values.tls.client.extraDnsNames (not .Values.tls.client.issuerRef) }}
  {{- fail "tls.client.extraDnsNames applies only to cert-manager; set tls.client.issuerRef, or remove the names" }}
{{- end }}
{{- if and .Values.membership.existingSecret (include "quorate.peerTlsSecret" .) }}
  {{- fail "membership.existingSecret is not used with peer TLS; remove it" }}
{{- end }}
{{- if and .Values.membership.httpPeerUrls (include "quorate.peerTlsSecret" .) }}
  {{- fail "tls.peer needs https peer URLs; remove it or membership.httpPeerUrls" }}
{{- end }}
{{- if and .Values.membership.allowUnauthenticatedPeers (not .Values.membership.httpPeerUrls) }}
  {{- fail "membership.allowUnauthenticatedPeers is only for a cluster with http peer URLs; remove it, or set membership.httpPeerUrls=true" }}
{{- end }}
{{- if and .Values.metrics.prometheusRule.enabled (not .Values.metrics.serviceMonitor.enabled) }}
  {{- fail "the alert rules select the job of the ServiceMonitor; set metrics.serviceMonitor.enabled=true" }}
{{- end }}

{{- with .Values.backup }}
  {{- if and (or .existingClaim (hasPrefix "file:" .url)) (not (and .existingClaim (hasPrefix "file:///backup/" .url))) }}
    {{- fail "a backup on a volume needs both backup.existingClaim and backup.url=file:///backup/DIRECTORY" }}
  {{- end }}
  {{- if and .credentialsSecret (not (hasPrefix "s3://" .url)) }}
    {{- fail "backup.credentialsSecret is only for S3; set backup.url=s3://BUCKET/PREFIX" }}
  {{- end }}
  {{- if and (or .settings $.Values.restore.id) (not .url) }}
    {{- fail "backup.settings and restore.id need a backup; set backup.url" }}
  {{- end }}
{{- end }}
{{- with .Values.witness }}
  {{- if and (or .existingClaim (hasPrefix "file:" .url)) (not (and .existingClaim (hasPrefix "file:///witness/" .url))) }}
    {{- fail "a witness on a volume needs both witness.existingClaim and witness.url=file:///witness/DIRECTORY" }}
  {{- end }}
  {{- if and .credentialsSecret (not (hasPrefix "s3://" .url)) }}
    {{- fail "witness.credentialsSecret is only for S3; set witness.url=s3://BUCKET/PREFIX" }}
  {{- end }}
  {{- if and .settings (not .url) }}
    {{- fail "witness.settings need a witness; set witness.url" }}
  {{- end }}
{{- end }}
{{- with .Values.restore }}
  {{- if and (or .revision .time .history) (not .id) }}
    {{- fail "a restore needs a positive restore.id" }}
  {{- end }}
  {{- if and .revision .time }}
    {{- fail "restore has both revision and time; remove one" }}
  {{- end }}
  {{- /* The schema checks only the form. toDate returns the zero time for a date that does not exist. */}}
  {{- if and .time (toDate "2006-01-02T15:04:05Z07:00" .time).IsZero }}
    {{- fail (printf "restore.time %s does not exist; use an RFC 3339 time such as 2026-12-01T08:30:00Z" .time) }}
  {{- end }}
{{- end }}

{{- /* Compares with the running release. Without access to the API server, lookup finds nothing. */}}
{{- $statefulSet := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $configMap := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- if $statefulSet }}
  {{- if ne (dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" "" $statefulSet) "quorate" }}
    {{- fail (printf "the StatefulSet %s belongs to another chart; choose another name, or see \"Move from Bitnami's chart\" in docs/operations/helm.md" $name) }}
  {{- end }}
  {{- $args := (first $statefulSet.spec.template.spec.containers).args }}
  {{- $usesSecret := not (include "quorate.peerTlsSecret" .) }}
  {{- if and $usesSecret (has "--listen-peer-urls=http://0.0.0.0:2380" $args) (not .Values.membership.allowUnauthenticatedPeers) }}
    {{- if not (has "--allow-unauthenticated-peers" $args) }}
      {{- fail "the running members do not accept TLS from their peers; first upgrade with membership.httpPeerUrls=true and membership.allowUnauthenticatedPeers=true; see \"Move from plaintext peers\" in docs/operations/helm.md" }}
    {{- end }}
    {{- if ne (dig "status" "currentRevision" "" $statefulSet) (dig "status" "updateRevision" "" $statefulSet) }}
      {{- fail "some members may not accept TLS from their peers yet; keep membership.allowUnauthenticatedPeers=true until all pods have restarted" }}
    {{- end }}
  {{- end }}
  {{- if ne $usesSecret (not (has "--peer-cert-file=/etc/etcd/peer-tls/tls.crt" $args)) }}
    {{- fail "the members could not reach each other after a switch between certificates and the membership secret; keep tls.peer, or restore the backup in a new release" }}
  {{- end }}
  {{- if not (has (include "quorate.peerUrlFlag" .) $args) }}
    {{- fail "the members could not reach each other after a change of their peer URLs; keep membership.httpPeerUrls and clusterDomain, or restore the backup in a new release" }}
  {{- end }}
  {{- /* A pod stays ready until its member has been removed. */}}
  {{- $size := dig "data" "membership.properties" "" $configMap | regexFind "size=[0-9]" | trimPrefix "size=" }}
  {{- $members := max $size (dig "status" "readyReplicas" 0 $statefulSet) }}
  {{- if and (lt $replicas (int $statefulSet.spec.replicas)) (le (mul 2 $replicas) $members) }}
    {{- fail (printf "going from %d members to %d pods at once would lose the quorum; first upgrade with replicaCount=%d and clusterSize=%d, and wait until the other pods are unready" $members $replicas (int $statefulSet.spec.replicas) $replicas) }}
  {{- end }}
{{- end }}
