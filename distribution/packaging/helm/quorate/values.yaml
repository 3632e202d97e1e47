# The number of pods, from 1 to 9. Use 3 or 5, or 2 with a witness. Changing it restarts no pod.
replicaCount: 3
# The number of members, if it is lower than replicaCount; 0 means replicaCount. Only for the first step of a scale-down
# that removes half of the members or more.
clusterSize: 0

# Read replicas: members that serve clients and do not vote, in a second StatefulSet behind the Service NAME-replica.
# See docs/operations/multi-site.md. They share all other values with the voters, except for the backup and the witness.
readReplicas:
  # From 0 to 8. Changing it restarts no voter.
  count: 0
  # These replace the voters' values, for example to select another zone.
  nodeSelector: {}
  tolerations: []

# The name of the StatefulSet and of the client Service. The default is the release name, followed by "-etcd" unless it
# contains "etcd".
fullnameOverride: ""
clusterDomain: cluster.local

# The image is not published. Build it, and push it to your registry or load it into the nodes.
image:
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# A member sizes its heap and caches from the memory limit, which must be at least 256Mi. Of what exceeds that, up to
# 128Mi are left for "kubectl exec POD -- etcdctl".
resources:
  requests:
    cpu: 250m
  limits:
    memory: 512Mi

# The volume of each member. Kubernetes does not allow these values to change.
persistence:
  size: 8Gi
  # The default is the cluster's default class.
  storageClass: ""

storage:
  # file, xodus, or the name of a plugin. After a change, each member converts its data when it restarts.
  backend: file
  # For example, file.state.cache-bytes: 128MiB
  settings: {}

# To enable TLS on a port, set either existingSecret (with the keys tls.crt, tls.key and ca.crt) or the issuerRef of a
# cert-manager issuer, such as {name: etcd-ca, kind: Issuer}. Renewed certificates are used without a restart.
tls:
  client:
    existingSecret: ""
    issuerRef: {}
    # More names for the certificate from issuerRef.
    extraDnsNames: []
    # Requires client certificates that are signed by ca.crt.
    clientCertAuth: false
  # Always mutual. Without it, the peers use TLS with the membership secret. You cannot switch after the installation.
  peer:
    existingSecret: ""
    issuerRef: {}

# Without tls.peer, a shared secret encrypts and authenticates the connections between the members.
membership:
  # A Secret whose key "secret" has at least 32 random bytes. By default, Helm generates one and keeps it across upgrades.
  # Set this with "helm template" or Argo CD, which would generate another one each time.
  existingSecret: ""
  # For a cluster that was created with http peer URLs. The members keep those URLs, but dial them with TLS.
  httpPeerUrls: false
  # Lets any pod that can reach port 2380 read and change the data. Only for the first step of "Move from plaintext
  # peers" in docs/operations/helm.md.
  allowUnauthenticatedPeers: false

auth:
  # A Secret with the password of the user root. Creates that user if it is missing, and enables authentication.
  existingSecret: ""
  passwordKey: password

plugins:
  # Plugins without which a member must not start, as NAME or NAME:VERSION.
  required: []
  # A volume with one directory per plugin, such as {persistentVolumeClaim: {claimName: etcd-plugins}}. It replaces the
  # plugins in the image.
  volume: {}
  subPath: ""

backup:
  # Enables continuous backup: s3://BUCKET/PREFIX (needs the plugin s3), or file:///backup/DIRECTORY.
  url: ""
  # For a file URL: a ReadWriteMany claim, which is mounted at /backup. The pods' user must be able to write to it.
  existingClaim: ""
  # For an s3 URL: a Secret whose key "credentials" has the format of ~/.aws/credentials. Without it, the AWS SDK looks
  # for credentials, such as those of serviceAccountName.
  credentialsSecret: ""
  # For example, s3.region: eu-west-1
  settings: {}
  retention: 168h
  snapshotInterval: 1h

# Lets one of two members continue without the other (experimental). It must not fail together with a member's node.
# See docs/operations/two-hosts.md.
witness:
  # s3://BUCKET/PREFIX (needs the plugin s3), or file:///witness/DIRECTORY. Never go back to an earlier location.
  url: ""
  # For a file URL: a ReadWriteMany claim, which is mounted at /witness. The pods' user must be able to write to
  # DIRECTORY, which must exist.
  existingClaim: ""
  # As for the backup.
  credentialsSecret: ""
  settings: {}

# Experimental.
restore:
  # Raising this number STOPS ALL MEMBERS AND REPLACES THEIR DATA with the backup, once. Leave it set afterwards.
  id: 0
  # Restores to a revision or an RFC 3339 time instead of the end of the backup.
  revision: 0
  time: ""
  # A history from "etcdutl backups list", if the choice is ambiguous.
  history: ""

# Resources of the Prometheus Operator. The labels must match the selectors of your Prometheus.
metrics:
  serviceMonitor:
    enabled: false
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}

# "required" gives each member its own node; "preferred" also runs on fewer nodes. Different zones are always preferred.
podAntiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""
podLabels: {}
podAnnotations: {}

# On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault

# More server flags. A new release has --auto-compaction-mode=bounded and --auto-compaction-retention=1h, unless you set either.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
