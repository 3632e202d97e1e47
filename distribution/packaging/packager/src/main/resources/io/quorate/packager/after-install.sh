getent group @user@ >/dev/null || groupadd --system @user@
getent passwd @user@ >/dev/null || useradd --system --gid @user@ --home-dir /var/lib/@directory@ --shell /usr/sbin/nologin @user@
[ -d /var/lib/@directory@ ] || install -d -m 700 -o @user@ -g @user@ /var/lib/@directory@
# A new member is not started, because without configuration it would bootstrap its own cluster. A running member is
# restarted, because its jars have been replaced. The restart does not block, because readiness requires a quorum.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl --no-block try-restart @unit@.service || true
fi
