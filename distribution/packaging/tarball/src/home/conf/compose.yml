# A three-member cluster on one machine: docker compose -f compose.yml up -d
# Clients reach it at 127.0.0.1:12379, 127.0.0.1:22379 and 127.0.0.1:32379.
name: etcd

x-member: &member
  image: quorate
  pull_policy: never
  restart: unless-stopped
  read_only: true
  # Only for plugins that unpack native code.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  environment:
    - ETCD_DATA_DIR=/etcd-data
    - ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
    - ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
    - ETCD_INITIAL_CLUSTER=a=http://a:2380,b=http://b:2380,c=http://c:2380
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 15s

services:
  a:
    <<: *member
    command: etcd --name a --advertise-client-urls http://a:2379 --initial-advertise-peer-urls http://a:2380
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["data-a:/etcd-data"]
  b:
    <<: *member
    command: etcd --name b --advertise-client-urls http://b:2379 --initial-advertise-peer-urls http://b:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["data-b:/etcd-data"]
  c:
    <<: *member
    command: etcd --name c --advertise-client-urls http://c:2379 --initial-advertise-peer-urls http://c:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["data-c:/etcd-data"]

volumes:
  data-a:
  data-b:
  data-c:
