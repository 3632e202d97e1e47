getent group etcd >/dev/null || groupadd --system etcd
getent passwd etcd >/dev/null || useradd --system --gid etcd --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
[ -d /var/lib/etcd ] || install -d -m 700 -o etcd -g etcd /var/lib/etcd
# A new member is not started, because without configuration it would bootstrap its own cluster. A running member is
# restarted, because its jars have been replaced. The restart does not block, because readiness requires a quorum.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl --no-block try-restart etcd.service || true
fi
