#!/bin/sh
# The init process of a Sandbox, in new mount, network, PID and UTS namespaces. Prints "ready", and exits at the end of
# its input, which kills every process in the sandbox.
#
#   sandbox.sh PACKAGES DIRECTORY...
#
# Mounts the unpacked packages over /usr, /etc and /var. Changes to those and to each DIRECTORY stay in memory.
set -eu
packages=$1
shift
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs tmpfs /dev/shm

overlay() {
  layer=$(mktemp -d -p /run)
  mkdir "$layer/upper" "$layer/work"
  mount -t overlay -o "lowerdir=$2,upperdir=$layer/upper,workdir=$layer/work" overlay "$1"
}
for directory in /usr /etc /var; do overlay $directory "$packages$directory:$directory"; done
for directory in "$@"; do overlay "$directory" "$directory"; done

mkdir -p /run/home /run/lock /etc/etcd
hostname sandbox
ip link set lo up
echo '127.0.0.1 localhost sandbox' >/etc/hosts
echo ready
cat >/dev/null
