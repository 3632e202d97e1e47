# The data directory and the etcd user are kept.
[ ! -d /run/systemd/system ] || systemctl daemon-reload
