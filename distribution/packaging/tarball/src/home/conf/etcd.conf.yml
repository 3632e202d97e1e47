# A member's configuration, for `bin/etcd --config-file conf/etcd.conf.yml`.
# Keys are the flags without their dashes; with a file, flags and ETCD_* variables are not read.

# Human-readable name of this member.
name: default

# Where the log and the state live.
data-dir: default.etcd

# URLs to listen on for clients and for peers; comma-separated.
listen-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380

# URLs told to clients and to peers.
advertise-client-urls: http://localhost:2379
initial-advertise-peer-urls: http://localhost:2380

# The members that found the cluster.
initial-cluster: default=http://localhost:2380
initial-cluster-token: etcd-cluster
initial-cluster-state: new

# Entries applied between two checkpoints of the state.
snapshot-count: 10000

# Milliseconds.
heartbeat-interval: 100
election-timeout: 1000

# Pages for people at /console. In production switch them on only with TLS, users and roles.
enable-console: false

log-level: info
log-format: json
log-outputs: [default]
