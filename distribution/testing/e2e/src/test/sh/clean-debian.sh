#!/bin/sh
# Boots a clean Debian with systemd in an isolated container, and tests the lifecycle of the .deb and then the .rpm:
# install, start, upgrade, remove. Requires root, debootstrap and systemd-nspawn (systemd-container).
#
#   clean-debian.sh OLD NEW [ROOT]
#
# OLD and NEW are directories with the packages of two versions of one distribution. ROOT is an existing Debian root
# created by the debootstrap command below; copying it saves several minutes.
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

cat >"$root/scenario" <<'SCENARIO'
set -eux
trap 'journalctl -u etcd -n 20 --no-pager' EXIT
name=$(dpkg-deb --field /old/*.deb Package)
pid() { systemctl show --property=MainPID --value etcd; }

test_lifecycle() { # install, upgrade, verify, remove
  $1
  [ "$(systemctl is-active etcd)" = inactive ]
  [ "$(stat -c '%U %a' /var/lib/etcd)" = "etcd 700" ]
  # With AOTMode=on, the JVM exits if its AOT cache is unusable.
  printf 'ETCD_NAME=mine\nQUORATE_JAVA_OPTS=-XX:AOTMode=on\n' >>/etc/etcd/etcd.conf
  systemctl enable --now etcd
  etcdctl put greeting hello
  first=$(pid)
  [ "$(stat -c %U "/proc/$first")" = etcd ]
  grep -q AOTCache= "/proc/$first/cmdline"
  grep -q '^NoNewPrivs:.1' "/proc/$first/status"
  systemd-analyze security etcd | tail -n 1

  $2
  systemctl start etcd # waits for the restart that the package triggered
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

test_lifecycle "apt-get install -y /old/*.deb" "apt-get install -y /new/*.deb" "dpkg --verify $name" "apt-get purge -y $name"
# Debian's rpm does not see the packages that dpkg installed.
rpm="rpm --nodeps --dbpath /var/lib/rpm"
test_lifecycle "$rpm -i /old/*.rpm" "$rpm -U /new/*.rpm" "$rpm -V $name" "$rpm -e $name"
touch /passed
SCENARIO
cat >"$root/etc/systemd/system/scenario.service" <<'UNIT'
[Unit]
Wants=dbus.service
SuccessAction=poweroff
FailureAction=poweroff
[Service]
Type=oneshot
ExecStart=/bin/sh /scenario
TimeoutStartSec=15min
StandardOutput=file:/scenario.log
UNIT

systemd-nspawn --quiet --directory="$root" --register=no --keep-unit --private-network --link-journal=no \
  --bind-ro="$old:/old" --bind-ro="$new:/new" --boot systemd.unit=scenario.service </dev/null >"$work/boot.log" 2>&1 || true
cat "$root/scenario.log" || cat "$work/boot.log"
[ -e "$root/passed" ]
echo "clean-debian: passed"
