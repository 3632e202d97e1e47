# The data and its owner stay.
[ ! -d /run/systemd/system ] || systemctl daemon-reload
