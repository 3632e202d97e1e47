apiVersion: v2
name: etcd
description: Upstream etcd with the resource names, peer URLs, user and data directory of Bitnami's chart
version: 1.0.0
