getent group etcd >/dev/null || groupadd --system etcd
getent passwd etcd >/dev/null || useradd --system --gid etcd --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
[ -d /var/lib/etcd ] || install -d -m 700 -o etcd -g etcd /var/lib/etcd
# A new member is not started: before it is configured it would found a cluster of its own. One that runs must not go on
# with jars that are gone. It is ready only with a majority, so nothing waits for it.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl --no-block try-restart etcd.service || true
fi
