[ ! -d /run/systemd/system ] || systemctl stop etcd.service etcd-aot.service
systemctl --no-reload disable etcd.service 2>/dev/null || true
