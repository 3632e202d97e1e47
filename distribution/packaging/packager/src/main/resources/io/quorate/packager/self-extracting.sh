#!/bin/sh
# Quorate's etcd, etcdctl and etcdutl: one file under three names. An archive of the whole installation follows this
# script, so a copy works anywhere, as a copy of etcd's binaries does. Its first run extracts the archive.
set -eu
QUORATE_EXPORTS=$(export -p)
self=$0
case $self in */*) ;; *) self=./$self ;; esac
while [ -h "$self" ]; do
  link=$(readlink "$self")
  case $link in /*) self=$link ;; *) self=${self%/*}/$link ;; esac
done
directory=${self%/*}
release=@RELEASE@
# Whoever can write to the directory can also replace this file, unless the directory is shared, as /tmp is.
shared=
# shellcheck disable=SC3065 # dash, bash and BusyBox have -k.
[ -k "$directory/" ] || shared=$directory/.quorate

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
  set -- "$script" "$@"
  # Restores the caller's exported variables that this script has overwritten.
  command eval "$QUORATE_EXPORTS" 2>/dev/null || true
  # Also works on a file system that is mounted with noexec.
  QUORATE_COMMAND=$0 exec /bin/sh "$@"
}

# Copies the operator's plugins to the new installation $1, from the release in $2 or $shared whose plugins were changed
# last. Plugins that came with a release are as old as its scripts.
inherit_plugins() {
  # shellcheck disable=SC2012 # find cannot sort by time.
  previous=$(ls -dt "$2"/*/plugins ${shared:+"$shared"/*/plugins} 2>/dev/null | head -n 1)
  for plugin in "${previous:-/nonexistent}"/*; do
    [ -d "$plugin" ] && [ "$plugin" -nt "$previous/../bin/start.sh" ] || continue
    [ -e "$1/plugins/${plugin##*/}" ] || cp -R "$plugin" "$1/plugins" || return 1
  done
}

# Succeeds if programs can run in the directory $1, which they cannot on a file system that is mounted with noexec.
# shellcheck disable=SC2329 # Called as $is_suitable.
allows_execution() {
  [ -x "$1/probe" ] || { touch "$1/probe" && chmod u+x "$1/probe" && [ -x "$1/probe" ]; } 2>/dev/null
}

# Extracts the installation to $1/$release. It appears atomically and durably, and the first concurrent run wins.
extract_to() (
  umask 022
  mkdir -p "$1" 2>/dev/null && staging=$(mktemp -d "$1/partial.XXXXXX" 2>/dev/null) || return 0
  trap 'rm -rf "$staging"' EXIT
  trap 'exit 1' HUP INT TERM
  mkdir "$staging/$release" &&
    tail -n +@ARCHIVE_LINE@ "$self" | tar -xzpf - -C "$staging/$release" &&
    inherit_plugins "$staging/$release" "$1" &&
    # systemd-tmpfiles does not expire files that have the sticky bit.
    { chmod -R +t "$staging" 2>/dev/null || true; } &&
    find "$staging" -exec sync {} + &&
    mv "$staging/$release" "$1" 2>/dev/null || true
)

if [ -n "$shared" ]; then
  run_from "$shared/$release" "$@"
  extract_to "$shared"
  run_from "$shared/$release" "$@"
fi
# The home directory is last, because that of the etcd user is often the data directory. A directory that does not allow
# execution works only with a JDK of the host.
# shellcheck disable=SC3067 # dash, bash and BusyBox have -O.
for is_suitable in allows_execution true; do
  for parent in ${TMPDIR:+"$TMPDIR"} /var/tmp /tmp ${HOME:+"$HOME"}; do
    # The owner of the parent could replace root's installation.
    [ "$(id -u)" != 0 ] || [ -O "$parent" ] || continue
    private=$parent/quorate-$(id -u)
    [ -e "$private" ] || mkdir -m 700 "$private" 2>/dev/null || true
    [ ! -h "$private" ] && [ -O "$private" ] || continue
    $is_suitable "$private" || continue
    run_from "$private/$release" "$@"
    extract_to "$private"
    run_from "$private/$release" "$@"
  done
done
echo "$program: cannot extract the installation to $directory/.quorate or to a temporary directory;" \
  "check the free space, and run \"$self --help\" once as a user who can write to $directory" >&2
exit 1
