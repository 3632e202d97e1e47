# What the scenarios share: the hosts, the release, the certificates and the load.
. ../scenarios/lib.sh
machines=$PWD/machines
tools=$HOME/.cache/quorate
install_guide=getting-started/install.md
version=$(basename "$release"/quorate-*-linux-amd64-with-runtime.tar.gz -linux-amd64-with-runtime.tar.gz | cut -d- -f2-)
next_version=$version.1
member_names=(- a b c)
# Of the client URLs. A scenario without TLS changes it.
scheme=https

# Runs the script $2 on the host $1, as a root user with umask 027 whose etcdctl is set up for the local member.
on() {
  local setup="umask 027; cd /share/release; export DEBIAN_FRONTEND=noninteractive ETCDCTL_{DIAL,COMMAND}_TIMEOUT=120s"
  [ "$scheme" = http ] || setup+=" ETCDCTL_ENDPOINTS=https://10.0.0.$1:2379 ETCDCTL_CACERT=/share/pki/ca.pem \
    ETCDCTL_CERT=/share/pki/server.pem ETCDCTL_KEY=/share/pki/server.key"
  setup+="; trap 'echo \"h$1: failed: \$BASH_COMMAND\" >&2' ERR"
  "$machines" on "$1" "timeout 900 bash --norc -euc $(printf %q "$setup; $2")" </dev/null
}

# Runs the command $2 for each host in the list $1 concurrently, with the host and the arguments $3... as its arguments.
each() {
  local n pid pids=()
  for n in $1; do
    "$2" "$n" "${@:3}" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
}

create() { "$machines" create "$@"; }
boot() { "$machines" boot "$1"; }
halt() { "$machines" halt "$1"; }

# On the host $1, runs the code blocks $4... under the heading $3 of the page $2.
follow() {
  local n commands
  for n in "${@:4}"; do
    commands=$(block "$2" "$3" "$n")
    on "$1" "OLD=$version NEW=$next_version; ${commands/NAME=a ADDRESS=10.0.0.1/NAME=${member_names[$1]} ADDRESS=10.0.0.$1}"
  done
}

# Copies the release and etcd to the share, and packs the same JAR files as a later release.
share_release() {
  ! cmp -s "$release/SHA256SUMS" "$share/SHA256SUMS" || return 0
  rm -rf "${share:?}"/* "$WORK/base"
  mkdir "$share"/{release,etcd} "$WORK/base"
  echo "$version" >"$share/version"
  cp "$release"/{*amd64*.tar.gz,*.deb,*.rpm,*.zip} "$share/release"
  cp "$tools"/etcd-3.7.5/etcd{,ctl} "$share/etcd"
  tar -xzf "$release/quorate-$version.tar.gz" -C "$WORK/base" --strip-components=1
  printf 'name: quorate\nversion: "%s"\n' "$next_version" >"$WORK/next.yml"
  "$WORK/base/bin/quorate-pack" "$WORK/next.yml" --formats with-runtime,deb,rpm --into "$share/next"
  mv "$share"/next/*.tar.gz "$share/release"
  cp "$release/SHA256SUMS" "$share"
}

# One certificate serves all members and clients.
issue_certificates() (
  mkdir -p "$share/pki"
  cd "$share/pki"
  issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=${1/server/etcd-member}" -out "$1.pem" -keyout "$1.key" "${@:2}" 2>/dev/null; }
  issue ca
  issue server -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3
)

copy_certificates() { on "$1" 'install -D -m 600 -o etcd -t /etc/etcd /share/pki/{ca.pem,server.*}'; }

# Mounts the temporary directories with noexec, and makes /opt a mount that does not exist when systemd reads its units.
harden() {
  on "$1" 'install -d /srv/opt; install -d -m 1777 /srv/tmp /srv/var-tmp
    printf "%s\n" "/srv/opt /opt none bind,nofail" "/srv/tmp /tmp none bind,noexec" "/srv/var-tmp /var/tmp none bind,noexec" >>/etc/fstab'
  boot "$1"
  on "$1" 'systemctl start opt.mount; for directory in /tmp /var/tmp; do findmnt -O noexec $directory >/dev/null; done'
}

# Succeeds if the current process of the member on the host $1 has logged the text $2.
has_logged() { on "$1" "journalctl -q _SYSTEMD_INVOCATION_ID=\$(systemctl show -P InvocationID etcd) | grep -qF '$2'"; }

# Waits for a member that is starting. Unlike "systemctl start", this fails if nothing has started it.
await_ready() { await on "$1" 'systemctl -q is-active etcd'; }

# Replaces the shell with load.go for the members on the hosts in the list $1, with the flags $2...
exec_load() {
  local n tls=() endpoints=()
  for n in $1; do endpoints+=("$scheme://10.0.0.$n:2379"); done
  [ "$scheme" = http ] || tls=(-cacert "$share/pki/ca.pem" -cert "$share/pki/server.pem" -key "$share/pki/server.key")
  exec nsenter -t "$(cat "$WORK/switch.pid")" -n "$tools/load-3.7.3/load" -connect-interval 0 "${tls[@]}" "${@:2}" "${endpoints[@]}"
}

# Starts or restarts the load. A restart spares a scenario the client's reconnection delay.
start_load() {
  stop_load
  touch "$share/load"
  exec_load "$@" &>>"$share/load" &
  echo $! >"$WORK/load.pid"
  await_writes
}

stop_load() {
  [ ! -e "$WORK/load.pid" ] || kill "$(cat "$WORK/load.pid")" || true
  rm -f "$WORK/load.pid"
}

stored_writes() (exec_load "$1" -list)

# Fails unless the member on each of the given hosts has the revision and the value of every acknowledged write.
assert_no_write_lost() {
  local n
  awk '$2 == "acknowledged" { print $3, $4, $5 }' "$share/load" >"$WORK/expected"
  for n; do assert_contains_all "$WORK/expected" stored_writes "$n"; done
  step "hosts $* have all $(wc -l <"$WORK/expected") acknowledged writes"
}

# Copies the logs of all hosts to the directory $1, switches them off, and deletes their disks.
remove_hosts() {
  local disk
  stop_load
  rm -rf "$1"
  mkdir -p "$1"
  for disk in "$WORK"/h[1-9]; do
    [ -d "$disk" ] || continue
    [ ! -e "$disk/pid" ] || on "${disk: -1}" journalctl >"$1/${disk##*/}.journal" || true
    halt "${disk: -1}"
    mv "$disk/console" "$1/${disk##*/}.console" || true
    rm -rf "$disk"
  done
  [ ! -e "$share/load" ] || mv "$share/load" "$1"
}
