#!/bin/sh
# Quorate's etcd, etcdctl and etcdutl: one file under three names. An archive of the whole installation follows this
# script, so a copy works anywhere, as a copy of etcd's binaries does. Its first run extracts the archive.
set -eu
self=$0
case $self in */*) ;; *) self=./$self ;; esac
while [ -h "$self" ]; do
  link=$(readlink "$self")
  case $link in /*) self=$link ;; *) self=${self%/*}/$link ;; esac
done
directory=${self%/*}
release=@RELEASE@

case ${self##*/} in
  *etcdctl*) program=etcdctl ;;
  *etcdutl*) program=etcdutl ;;
  *etcd*) program=etcd ;;
  *)
    echo "$self: the file name selects the program, so it must contain etcd, etcdctl or etcdutl" >&2
    exit 1
    ;;
esac

# Runs the program if $1 is an installation. Does not return in that case.
run_from() {
  [ -r "$1/bin/start.sh" ] || return 0
  script=$1/bin/$program
  shift
  # Also works on a file system that is mounted with noexec.
  exec /bin/sh "$script" "$@"
}

# Extracts the installation to $1/$release. It appears atomically and durably, and the first concurrent run wins.
extract_to() (
  umask 022
  mkdir -p "$1" 2>/dev/null && staging=$(mktemp -d "$1/partial.XXXXXX" 2>/dev/null) || return 0
  trap 'rm -rf "$staging"' EXIT
  trap 'exit 1' HUP INT TERM
  mkdir "$staging/$release" &&
    tail -n +@ARCHIVE_LINE@ "$self" | tar -xzpf - -C "$staging/$release" &&
    # systemd-tmpfiles does not expire files that have the sticky bit.
    { chmod -R +t "$staging" 2>/dev/null || true; } &&
    find "$staging" -exec sync {} + &&
    mv "$staging/$release" "$1" 2>/dev/null || true
)

# Whoever can write to this directory can also replace this file, unless the directory is shared, as /tmp is.
if [ ! -k "$directory/" ]; then
  run_from "$directory/.quorate/$release" "$@"
  extract_to "$directory/.quorate"
  run_from "$directory/.quorate/$release" "$@"
fi
# Not the home directory, which for the etcd user is often the data directory.
for parent in ${TMPDIR:+"$TMPDIR"} /var/tmp /tmp; do
  private=$parent/quorate-$(id -u)
  [ -e "$private" ] || mkdir -m 700 "$private" 2>/dev/null || true
  [ ! -h "$private" ] && [ -O "$private" ] || continue
  run_from "$private/$release" "$@"
  extract_to "$private"
  run_from "$private/$release" "$@"
done
echo "$program: cannot extract the installation to $directory/.quorate or to a temporary directory;" \
  "check the free space, and run \"$self --help\" once as a user who can write to $directory" >&2
exit 1
