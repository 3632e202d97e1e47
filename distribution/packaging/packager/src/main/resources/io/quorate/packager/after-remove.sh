# The data directory and the etcd user are kept.
rm -rf /var/cache/etcd/quorate
[ ! -d /run/systemd/system ] || systemctl daemon-reload
