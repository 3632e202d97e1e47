# A three-member cluster on one machine, with automatic membership:
#
#   docker build -t IMAGE ..      # with the image name below
#   openssl rand -hex 32 >membership.secret
#   docker compose -f compose.yml up -d
#
# Clients reach it at 127.0.0.1:12379, 127.0.0.1:22379 and 127.0.0.1:32379. A member that has lost its volume rejoins.
# The secret encrypts and authenticates the connections between the members.
name: etcd

x-member: &member
  image: quorate
  pull_policy: never
  restart: unless-stopped
  user: "65532:65532"
  read_only: true
  # Only for plugins that unpack native code.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  secrets: [membership]
  command:
    - etcd
    - --data-dir=/etcd-data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=https://0.0.0.0:2380
    - --auto-compaction-mode=bounded
    - --auto-compaction-retention=1h
    - --discovery-plugin=auto
    - --discovery-setting=auto.peer-url=https://etcd-{ordinal}:2380
    - --discovery-setting=auto.size=3
    - --membership-secret-file=/run/secrets/membership
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 15s

services:
  etcd-0:
    <<: *member
    hostname: etcd-0
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["data-0:/etcd-data"]
  etcd-1:
    <<: *member
    hostname: etcd-1
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["data-1:/etcd-data"]
  etcd-2:
    <<: *member
    hostname: etcd-2
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["data-2:/etcd-data"]

volumes:
  data-0:
  data-1:
  data-2:

secrets:
  membership:
    # The container's user, 65532, must be able to read it.
    file: membership.secret
