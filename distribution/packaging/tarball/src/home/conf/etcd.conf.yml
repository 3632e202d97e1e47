# Member configuration, for `bin/etcd --config-file conf/etcd.conf.yml`. Keys are flag names without the leading dashes.
# TLS options are the exception: they go in the sections at the end. The file replaces most flags and ETCD_* variables.

# Human-readable name of this member.
name: default

# Directory for the Raft log and the state store. The default is --data-dir or ETCD_DATA_DIR, or else NAME.etcd.
# data-dir: /var/lib/etcd

# URLs to listen on for clients and for peers; comma-separated.
listen-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380

# URLs advertised to clients and to peers.
advertise-client-urls: http://localhost:2379
initial-advertise-peer-urls: http://localhost:2380

# Initial cluster membership, used only at bootstrap.
initial-cluster: default=http://localhost:2380
initial-cluster-token: etcd-cluster
initial-cluster-state: new

# Number of applied entries between checkpoints of the state store.
snapshot-count: 10000

# Maximum resident memory of the process. The default is the container's limit.
# memory-limit: 512MiB

# Raft timing, in milliseconds.
heartbeat-interval: 100
election-timeout: 1000

# The web console at /console. In production, enable it only together with TLS and authentication.
enable-console: false

log-level: info
log-format: json
log-outputs: [default]

# TLS for https URLs. peer-transport-security has the same keys.
# client-transport-security:
#   cert-file: /etc/etcd/server.pem
#   key-file: /etc/etcd/server.key
#   trusted-ca-file: /etc/etcd/ca.pem
#   client-cert-auth: true
