# Follows docs/getting-started/install.md, docs/operations/manual-setup.md and
# docs/operations/installation-scripts.md on hardened hosts.

install_encrypted_member() {
  create "$1" trixie
  harden "$1"
  follow "$1" $install_guide Tarball 1
  follow "$1" operations/manual-setup.md 'Run under systemd' 1
  on "$1" 'cp /share/pki/{ca.pem,server.*} /etc/etcd'
  follow "$1" operations/manual-setup.md 'Run under systemd' 2
  local page=(operations/encryption.md 'Encrypt a member') commands
  commands=$(block "${page[@]}" 1)
  on "$1" "${commands/0.1.0/$version}"
  follow "$1" "${page[@]}" 2
  on "$1" "echo '$(block "${page[@]}" 4)' >>/etc/etcd/etcd.conf"
  follow "$1" operations/manual-setup.md 'Run under systemd' 3
}

# Fails unless the member on the host $1 runs the release $2 with its AOT cache, encrypted, on the backend $3.
assert_member_runs() {
  await_ready "$1"
  prints "/opt/quorate-$2/runtime/bin/java" on "$1" 'readlink /proc/$(pidof etcd)/exe'
  await has_logged "$1" 'using the AOT cache'
  prints 2 on "$1" "cat /var/lib/etcd/member/*/STAMP | grep -cx plugin=encryption+$3"
  await_writes
}

check_stale_cache_is_recorded_again() {
  step "updating the JDK"
  on 1 'echo "# updated" >>/opt/quorate/runtime/release; rm -r /opt/quorate-'"$next_version"'; systemctl restart etcd'
  await has_logged 1 'the JDK or the installation has changed'
  # The member is ready while the recording still runs, in another network.
  await on 1 'pgrep -f "[A]OTMode=record"'
  prints lo on 1 'nsenter -t $(systemctl show -P MainPID etcd-aot) -n ip -brief link | awk "\$2 != \"DOWN\" { print \$1 }"'
  await prints inactive on 1 'systemctl show -P ActiveState etcd-aot'
  prints 1 on 1 'find /var/cache/etcd -name etcd.aot | wc -l'
  on 1 'systemctl restart etcd'
  assert_member_runs 1 "$version" xodus

  step "starting a member whose cache cannot be recorded"
  on 1 'systemctl stop etcd-aot; rm -r /var/cache/etcd; touch /var/cache/etcd; systemctl restart etcd'
  await has_logged 1 'running without an AOT cache'
  await on 1 'systemctl -q is-failed etcd-aot'
}

scenario_tarball() {
  local n pid
  each '1 2 3' install_encrypted_member
  start_load '1 2 3'
  each '1 2 3' assert_member_runs "$version" file
  # As a plugin does with a native library.
  on 1 'nsenter -t $(pidof etcd) -m sh -ec "cp /bin/true /tmp; /tmp/true"'

  step "rebooting"
  for n in 1 2 3; do
    boot $n
    assert_member_runs $n "$version" file
  done
  assert_no_write_lost 1 2 3

  step "changing the backend"
  for n in 1 2 3; do
    follow $n operations/storage-backends.md 'Change the backend of a member' 1 2 3
    assert_member_runs $n "$version" xodus
  done
  assert_no_write_lost 1 2 3

  step "upgrading to and rolling back to a release that is missing"
  pid=$(on 1 'pidof etcd')
  fails_with 'No such file' on 1 "NEW=typo; $(block $install_guide Upgrade 2)"
  fails_with 'No such file' on 1 "OLD=typo; $(block $install_guide 'Roll back' 1)"
  prints "$pid" on 1 'test -e /opt/quorate/bin/etcd; pidof etcd'

  step "upgrading"
  for n in 1 2 3; do
    follow $n $install_guide Upgrade 1 2 >/dev/null
    assert_member_runs $n "$next_version" xodus
  done
  assert_no_write_lost 1 2 3

  step "rolling back"
  for n in 1 2 3; do
    follow $n $install_guide 'Roll back' 1
    assert_member_runs $n "$version" xodus
  done
  check_stale_cache_is_recorded_again
  assert_no_write_lost 1 2 3
  step "$(describe_load 1)"
}

# A service runs a copied command that root has never run, as with an Ansible role.
scenario_commands() {
  local scheme=http commands start='systemd-run --collect --unit=etcd -p Type=notify -p User=etcd -p PrivateTmp=yes etcd --data-dir=/var/lib/etcd'
  create 1 trixie
  harden 1
  commands=$(block operations/installation-scripts.md 'Copy the commands' 1)
  on 1 "cd; ln -s /share/release/etcd-v* .; ${commands%etcd --version}"
  on 1 'useradd --system --home-dir /nonexistent etcd; install -d -m 700 -o etcd /var/lib/etcd'

  step "running it without a directory that allows execution"
  fails_with 'mounted with noexec, or this user lacks permission; run "/usr/local/bin/etcd --help" once as root' on 1 'sudo -u etcd etcd --version'

  step "running it from the home directory"
  on 1 "usermod --home /var/lib/etcd etcd; $start; /share/etcd/etcdctl put greeting hello; systemctl stop etcd"

  step "following the advice of the error and of the log"
  on 1 "usermod --home /nonexistent etcd; /usr/local/bin/etcd --help &>/dev/null; $start"
  await has_logged 1 'QUORATE_AOT=record /usr/local/bin/etcd'
  on 1 'QUORATE_AOT=record /usr/local/bin/etcd; systemctl restart etcd'
  await has_logged 1 'using the AOT cache'
  prints hello on 1 'etcdctl get greeting --print-value-only'
}
