# The data directory and the service's user are kept.
rm -rf /var/cache/@directory@/quorate
[ ! -d /run/systemd/system ] || systemctl daemon-reload
