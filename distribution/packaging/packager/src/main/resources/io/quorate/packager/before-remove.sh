[ ! -d /run/systemd/system ] || systemctl stop @unit@.service @unit@-aot.service
systemctl --no-reload disable @unit@.service 2>/dev/null || true
