# Cuts the power of a single member. Most cuts shut its file system down without flushing the journal, which loses the
# same data as a power failure but needs no boot. The others kill the kernel.
cuts=${CUTS:-3}
seed=${SEED:-$RANDOM}
shut_down='xfs_io -x -c shutdown /var/lib/etcd'

# Sets delay to a random time below $1 milliseconds, in seconds.
random_delay() { delay=$((RANDOM % $1))e-3; }

remount() {
  on 1 'systemctl kill -s KILL etcd || true; systemctl stop etcd etcd-aot; umount /var/lib/etcd; mount /dev/ubdb /var/lib/etcd'
}

start_and_check() {
  on 1 'systemctl start etcd'
  assert_no_write_lost 1
}

# The argument is "kernel" or "file-system".
cut_under_load() {
  start_load 1 -large 150000
  await_writes
  random_delay 1000
  on 1 "revision=\$(/share/etcd/etcdctl get load -w fields | sed -n 's/\"Revision\" : //p')
    /share/etcd/etcdctl compact \$revision >/dev/null; /share/etcd/etcdctl defrag &>/dev/null & sleep $delay
    [ $1 = kernel ] || $shut_down"
  [ "$1" != kernel ] || halt 1
  stop_load
  if [ "$1" = kernel ]; then
    boot 1
    on 1 'mount /dev/ubdb /var/lib/etcd'
  else
    remount
  fi
}

check_backend() {
  local i
  step "cutting the power under load, on $1"
  on 1 "grep -qx plugin=$1 /var/lib/etcd/member/state/STAMP"
  for ((i = 0; i < cuts; i++)); do
    cut_under_load file-system
    start_and_check
  done
  cut_under_load kernel
  start_and_check
}

# Starts the member, and cuts its power $2 seconds after it has logged $1, or when it is ready.
cut_during_start() {
  on 1 ": >/var/log/etcd/member.log; systemctl start --no-block etcd
    grep -q '$1\|ready to serve' < <(tail -n +1 -f --pid \$\$ /var/log/etcd/member.log 2>/dev/null); sleep $2; $shut_down"
  remount
}

# Cuts the power during a conversion, which logs $1 and $2: first at its start, and last right after its end.
check_conversion() {
  local i
  step "cutting the power while $1"
  cut_during_start "$1" 0
  on 1 "grep -q '$1' /var/log/etcd/member.log; ! grep '$2' /var/log/etcd/member.log" || fail "the cut has missed the conversion"
  for ((i = 1; i < cuts; i++)); do
    random_delay 3000
    cut_during_start "$1" "$delay"
  done
  cut_during_start "$2" 0
  start_and_check
}

select_backend() { on 1 "systemctl stop etcd; printf '%s\n' ETCD_STORAGE_{LOG,STATE}=$1 >>/etc/etcd/etcd.conf; sync"; }

# Runs etcd under the same unit, with the given flags.
start_etcd() {
  on 1 "printf '[Service]\nExecStart=\nExecStart=/share/etcd/etcd $*\n' | install -D -m 644 /dev/stdin /run/systemd/system/etcd.service.d/etcd.conf
    systemctl daemon-reload; systemctl start etcd"
}

check_that_a_cut_loses_unsynced_writes() {
  step "cutting the power of an etcd that does not sync"
  start_etcd --unsafe-no-fsync
  on 1 sync
  start_load 1
  on 1 "$shut_down"
  stop_load
  remount
  # It may not even start.
  if on 1 'systemctl start etcd'; then fails_with 'acknowledged writes are missing' assert_no_write_lost 1; fi
  on 1 'systemctl stop etcd; rm -r /var/lib/etcd/member'
  rm "$share/load"
}

check_power_cuts() {
  local scheme=http delay
  step "SEED=$seed"
  RANDOM=$seed
  create 1 kernel
  on 1 "dpkg --force-unsafe-io --install quorate_*.deb; mkfs.$1 -q /dev/ubdb; mount /dev/ubdb /var/lib/etcd
    printf '%s\n' ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.1:2379 \
      ETCD_LOG_OUTPUTS=stderr,/var/log/etcd/member.log >>/etc/etcd/etcd.conf; sync"
  check_that_a_cut_loses_unsynced_writes

  start_etcd
  start_load 1 -large 150000
  await has_writes 200
  on 1 "$shut_down"
  stop_load
  remount
  on 1 'rm -r /run/systemd/system/etcd.service.d; systemctl daemon-reload'
  check_conversion 'taking over etcd data directory' 'took over etcd data directory'
  check_backend file
  select_backend xodus
  check_conversion 'changing storage backend' 'changed storage backend'
  check_backend xodus
  select_backend file
  check_conversion 'changing storage backend' 'changed storage backend'
}

scenario_power_ext4() { check_power_cuts ext4; }

scenario_power_xfs() { check_power_cuts xfs; }
