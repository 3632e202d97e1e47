# Three members without client TLS. See "Install without Helm" in docs/operations/helm.md.
# This is the chart's output. To regenerate it, run ChartIT with -Dquorate.write.docs=true.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
  namespace: etcd
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: etcd
---
# The members reread this file, so scaling and restoring restart no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd
  namespace: etcd
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
data:
  membership.properties: |
    size=3
---
# For clients. Routes to the ready members.
apiVersion: v1
kind: Service
metadata:
  name: etcd
  namespace: etcd
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
spec:
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
  ports:
    - {name: client, port: 2379, targetPort: client}
---
# Gives each pod a DNS name. Members must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: etcd-headless
  namespace: etcd
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  namespace: etcd
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: etcd
spec:
  replicas: 3
  serviceName: etcd-headless
  # No pod becomes ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: etcd
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: etcd
        app.kubernetes.io/name: quorate
        quorate.io/cluster: etcd
    spec:
      automountServiceAccountToken: false
      # The variables for a Service named etcd would look like ETCD_* settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: quorate
                  app.kubernetes.io/instance: etcd
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
                    app.kubernetes.io/instance: etcd
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
                    app.kubernetes.io/instance: etcd
      containers:
        - name: etcd
          image: "quorate:3.7.5-quorate.0.1.0-SNAPSHOT"
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/etcd]
          args:
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --discovery-plugin=auto
            - --discovery-setting=auto.peer-url=https://etcd-{ordinal}.etcd-headless.etcd.svc.cluster.local:2380
            - --discovery-setting=auto.replica-peer-url=https://etcd-replica-{ordinal}.etcd-headless.etcd.svc.cluster.local:2380
            - --discovery-setting=auto.file=/etc/etcd/config/membership.properties
            - --membership-secret-file=/etc/etcd/membership/secret
            - --auto-compaction-mode=bounded
            - --auto-compaction-retention=1h
            - --storage-log=file
            - --storage-state=file
          env:
            # The rest of the container's limit is for etcdctl and etcdutl, which read this variable too.
            - {name: ETCD_MEMORY_LIMIT, value: 384Mi}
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
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 250m
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/etcd/config, readOnly: true}
            - {name: membership, mountPath: /etc/etcd/membership, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: etcd}
        - name: membership
          secret: {secretName: "etcd-membership"}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 8Gi
