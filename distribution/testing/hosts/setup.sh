# Follows docs/getting-started/cluster.md, on two hosts with the tarball and one with the deb.

cluster_guide=getting-started/cluster.md

# Runs the script $2 on the host $1, with the token on its input and without variables for etcdctl.
as_administrator() { scheme=http on "$1" "PATH=\$PATH:/opt/quorate-$version/bin; cd /root; { $2; } </share/token"; }

unpack_on() {
  create "$1" trixie
  if [ "$1" = 3 ]; then
    on 3 'dpkg -i quorate_*.deb'
  else
    on "$1" "tar -xzf quorate-$version-linux-amd64-with-runtime.tar.gz -C /opt"
  fi
}

join_from() { as_administrator "$1" "$(block $cluster_guide 'Create the cluster' 2)"; }

assert_voters() { await prints "$2" as_administrator "$1" 'etcdctl member list | grep -c "started.*, false$"'; }

scenario_setup() {
  : >"$share/token"
  each '1 2 3' unpack_on
  as_administrator 1 "$(block $cluster_guide 'Create the cluster' 1)" | grep -oE '[0-9a-f]{64}' >"$WORK/token"
  cp "$WORK/token" "$share/token"
  each '2 3' join_from
  as_administrator 3 "$(block $cluster_guide 'Create the cluster' 3)"
  as_administrator 2 "$(block $cluster_guide 'Give an application access' 1); cp -r billing /share"
  fails_with 'deadline exceeded' as_administrator 1 'setpriv --reuid=nobody --regid=nogroup --clear-groups env ETCDCTL_COMMAND_TIMEOUT=2s etcdctl get greeting'

  step "rebooting, and repeating the commands"
  boot 1
  as_administrator 1 'etcd init >/dev/null'
  each '2 3' join_from
  assert_voters 1 3

  step "replacing a host, and removing another"
  halt 2
  unpack_on 2
  join_from 2
  assert_voters 2 3
  as_administrator 3 'etcd leave'
  assert_voters 1 2

  step "restoring onto a new host"
  as_administrator 1 'etcdctl snapshot save /share/backup.db; cp -r /etc/etcd/cluster /share'
  each '1 2 3' halt
  unpack_on 3
  as_administrator 3 "cd /share; $(block $cluster_guide 'Back up and restore' 1)"
  prints 5 as_administrator 3 'etcdctl --credentials /share/billing get billing/rate --print-value-only'
  rm -r "${share:?}"/{billing,cluster,backup.db,token}
}
