#!/bin/sh
# Boots a clean Debian with systemd, in a root and a network of its own, and takes the .deb and then the .rpm through
# their lives: install, start, upgrade, remove. It needs root, debootstrap and systemd-nspawn (systemd-container).
#
#   clean-debian.sh OLD NEW [ROOT]
#
# OLD and NEW are folders with the packages of two versions of one distribution. ROOT is a Debian that the debootstrap
# line below has made; it is copied, which saves minutes.
set -eu
old=$(realpath "$1") new=$(realpath "$2")
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
if [ $# = 3 ]; then
  cp -a "$3" "$root"
else
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,rpm bookworm "$root"
fi

cat >"$root/story" <<'STORY'
set -eux
trap 'journalctl -u etcd -n 20 --no-pager' EXIT
name=$(dpkg-deb --field /old/*.deb Package)
pid() { systemctl show --property=MainPID --value etcd; }

life() { # install, upgrade, verify, remove
  $1
  [ "$(systemctl is-active etcd)" = inactive ]
  [ "$(stat -c '%U %a' /var/lib/etcd)" = "etcd 700" ]
  # With AOTMode=on a JVM ends when its cache does not fit.
  printf 'ETCD_NAME=mine\nQUORATE_JAVA_OPTS=-XX:AOTMode=on\n' >>/etc/etcd/etcd.conf
  systemctl enable --now etcd
  etcdctl put greeting hello
  first=$(pid)
  [ "$(stat -c %U "/proc/$first")" = etcd ]
  grep -q AOTCache= "/proc/$first/cmdline"
  grep -q '^NoNewPrivs:.1' "/proc/$first/status"
  systemd-analyze security etcd | tail -n 1

  $2
  systemctl start etcd # waits for the restart that the package has asked for
  [ "$(pid)" != "$first" ]
  [ "$(systemctl show --property=NRestarts --value etcd)" = 0 ]
  etcdctl member list | grep mine
  [ "$(JAVA_HOME=/another etcdctl get greeting --print-value-only)" = hello ]
  [ "$($3 | sed 's/.* //')" = /etc/etcd/etcd.conf ]

  $4
  [ "$(systemctl is-active etcd)" = inactive ]
  [ ! -e "/opt/$name" ]
  [ ! -h /etc/systemd/system/multi-user.target.wants/etcd.service ]
  [ -d /var/lib/etcd/member ]
  rm -rf /var/lib/etcd /var/log/etcd /etc/etcd
  userdel etcd
}

life "apt-get install -y /old/*.deb" "apt-get install -y /new/*.deb" "dpkg --verify $name" "apt-get purge -y $name"
# Debian's rpm knows nothing of what dpkg has installed.
rpm="rpm --nodeps --dbpath /var/lib/rpm"
life "$rpm -i /old/*.rpm" "$rpm -U /new/*.rpm" "$rpm -V $name" "$rpm -e $name"
touch /passed
STORY
cat >"$root/etc/systemd/system/story.service" <<'UNIT'
[Unit]
Wants=dbus.service
SuccessAction=poweroff
FailureAction=poweroff
[Service]
Type=oneshot
ExecStart=/bin/sh /story
TimeoutStartSec=15min
StandardOutput=file:/story.log
UNIT

systemd-nspawn --quiet --directory="$root" --register=no --keep-unit --private-network --link-journal=no \
  --bind-ro="$old:/old" --bind-ro="$new:/new" --boot systemd.unit=story.service </dev/null >"$work/boot.log" 2>&1 || true
cat "$root/story.log" || cat "$work/boot.log"
[ -e "$root/passed" ]
echo "clean-debian: passed"
