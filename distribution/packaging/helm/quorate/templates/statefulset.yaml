{{- /* Takes the chart's context, with IsReplica set for the StatefulSet of the read replicas. */}}
{{- define "quorate.statefulSet" }}
{{- $name := include "quorate.name" . }}
{{- $labels := include (.IsReplica | ternary "quorate.replicaLabels" "quorate.labels") . }}
{{- $placement := .IsReplica | ternary (merge (pick .Values "serviceAccountName" "priorityClassName") .Values.readReplicas) .Values }}
{{- $backup := .IsReplica | ternary (dict "url" "") .Values.backup }}
{{- $clientTls := include "quorate.clientTlsSecret" . }}
{{- $peerTls := include "quorate.peerTlsSecret" . }}
{{- /* The Secrets to mount under /etc/etcd, by directory. */}}
{{- $secrets := dict "client-tls" $clientTls "peer-tls" $peerTls "auth" .Values.auth.existingSecret "s3" $backup.credentialsSecret }}
{{- if not $peerTls }}
{{- $_ := set $secrets "membership" (.Values.membership.existingSecret | default (print $name "-membership")) }}
{{- end }}
{{- $witness := .IsReplica | ternary (dict "url" "") .Values.witness }}
{{- $_ := set $secrets "witness-s3" $witness.credentialsSecret }}
{{- $ownMemoryLimit := false }}
{{- range .Values.extraEnv }}
{{- $ownMemoryLimit = or $ownMemoryLimit (eq .name "ETCD_MEMORY_LIMIT") }}
{{- end }}
{{- /* Compaction cannot be undone, so a running release that does not compact keeps its history. */}}
{{- $compacts := true }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $compacts = has "--auto-compaction-mode=bounded" (first .spec.template.spec.containers).args }}
{{- end }}
{{- range .Values.extraArgs }}
{{- $compacts = and $compacts (not (regexMatch "^--?auto-compaction-" .)) }}
{{- end }}
{{- range .Values.extraEnv }}
{{- $compacts = and $compacts (not (hasPrefix "ETCD_AUTO_COMPACTION_" .name)) }}
{{- end }}
{{- $plugins := .Values.plugins.required }}
{{- if hasPrefix "s3://" $backup.url }}
{{- $plugins = append $plugins "s3" | uniq }}
{{- end }}
{{- if hasPrefix "s3://" $witness.url }}
{{- $plugins = append $plugins "s3" | uniq }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}{{ if .IsReplica }}-replica{{ end }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ .IsReplica | ternary .Values.readReplicas.count .Values.replicaCount | int }}
  serviceName: {{ $name }}-headless
  # No pod becomes ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (fromYaml $labels) (include "quorate.clusterLabel" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      # The variables for a Service named etcd would look like ETCD_* settings.
      enableServiceLinks: false
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- if get $placement $key }}
      {{- pick $placement $key | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
            {{- end }}
      containers:
        - name: etcd
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/local/bin/etcd]
          args:
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls={{ include "quorate.clientScheme" . }}://0.0.0.0:2379
            - {{ include "quorate.peerListenFlag" . }}
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --discovery-plugin=auto
            - {{ include "quorate.peerUrlFlag" . }}
            - --discovery-setting=auto.replica-peer-url={{ include "quorate.peerScheme" . }}://{{ $name }}-replica-{ordinal}.{{ include "quorate.domain" . }}:2380
            - --discovery-setting=auto.file=/etc/etcd/config/membership.properties
            {{- if .IsReplica }}
            - --replica
            {{- end }}
            {{- if $peerTls }}
            - --peer-cert-file=/etc/etcd/peer-tls/tls.crt
            - --peer-key-file=/etc/etcd/peer-tls/tls.key
            - --peer-trusted-ca-file=/etc/etcd/peer-tls/ca.crt
            - --peer-client-cert-auth
            # A peer is identified by the name in its certificate, not by its address. The reverse lookup of a pod's
            # address lags behind a restart, and can return a name in any Service that selects the pod.
            - --peer-cert-allowed-hostname={{ $name }}-0.{{ include "quorate.domain" . }}
            - --peer-skip-client-san-verification
            {{- else }}
            - --membership-secret-file=/etc/etcd/membership/secret
            {{- end }}
            {{- if .Values.membership.allowUnauthenticatedPeers }}
            - --allow-unauthenticated-peers
            {{- end }}
            {{- if $clientTls }}
            - --cert-file=/etc/etcd/client-tls/tls.crt
            - --key-file=/etc/etcd/client-tls/tls.key
            {{- end }}
            {{- if .Values.tls.client.clientCertAuth }}
            - --trusted-ca-file=/etc/etcd/client-tls/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- if .Values.auth.existingSecret }}
            - --root-password-file=/etc/etcd/auth/{{ .Values.auth.passwordKey }}
            {{- end }}
            {{- if $compacts }}
            - --auto-compaction-mode=bounded
            - --auto-compaction-retention=1h
            {{- end }}
            - --storage-log={{ .Values.storage.backend }}
            - --storage-state={{ .Values.storage.backend }}
            {{- range $key, $value := .Values.storage.settings }}
            - {{ print "--storage-setting=" $key "=" $value | quote }}
            {{- end }}
            {{- if .Values.plugins.volume }}
            - --plugins-dir=/plugins
            {{- end }}
            {{- with $plugins }}
            - --plugins={{ join "," . }}
            {{- end }}
            {{- if $backup.url }}
            - {{ print "--backup-url=" $backup.url | quote }}
            - --backup-retention={{ $backup.retention }}
            - --backup-snapshot-interval={{ $backup.snapshotInterval }}
            {{- end }}
            {{- if $backup.credentialsSecret }}
            - --backup-setting=s3.credentials-file=/etc/etcd/s3/credentials
            {{- end }}
            {{- range $key, $value := $backup.settings }}
            - {{ print "--backup-setting=" $key "=" $value | quote }}
            {{- end }}
            {{- if $witness.url }}
            - {{ print "--witness-url=" $witness.url | quote }}
            {{- end }}
            {{- if $witness.credentialsSecret }}
            - --witness-setting=s3.credentials-file=/etc/etcd/witness-s3/credentials
            {{- end }}
            {{- range $key, $value := $witness.settings }}
            - {{ print "--witness-setting=" $key "=" $value | quote }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- if not $ownMemoryLimit }}
            # The rest of the container's limit is for etcdctl and etcdutl, which read this variable too.
            - {name: ETCD_MEMORY_LIMIT, value: {{ sub (include "quorate.memoryMib" .) 128 | max 256 }}Mi}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # /livez responds while the data loads and without a quorum. The startup probe covers only the JVM's start.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 90
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          # The Service sends new connections to a terminating pod until every node has updated its rules.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/etcd/config, readOnly: true}
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $volume }}, mountPath: /etc/etcd/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if .Values.plugins.volume }}
            - {name: plugins, mountPath: /plugins, subPath: {{ quote .Values.plugins.subPath }}, readOnly: true}
            {{- end }}
            {{- if $backup.existingClaim }}
            - {name: backup, mountPath: /backup}
            {{- end }}
            {{- if $witness.existingClaim }}
            - {name: witness, mountPath: /witness}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: {{ $name }}}
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}}
        {{- end }}
        {{- end }}
        {{- with .Values.plugins.volume }}
        - name: plugins
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with $backup.existingClaim }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with $witness.existingClaim }}
        - name: witness
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
{{- end }}
{{- $context := dict "Values" .Values "Release" .Release "Chart" .Chart }}
{{- include "quorate.statefulSet" (set $context "IsReplica" false) }}
{{- if .Values.readReplicas.count }}
---
{{ include "quorate.statefulSet" (set $context "IsReplica" true) }}
{{- end }}
