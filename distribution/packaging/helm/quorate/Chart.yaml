apiVersion: v2
name: quorate
description: An etcd-compatible key-value store that forms, heals and scales its cluster by itself
type: application
version: 0.1.0-SNAPSHOT
# The image tag. It begins with the etcd version.
appVersion: 3.7.5-quorate.0.1.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
keywords: [etcd, key-value, raft]
