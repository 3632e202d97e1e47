# Follows docs/operations/two-hosts.md on hosts 1 and 2, with a continuous backup. Host 3 is the file server.
witness_setup=(operations/two-hosts.md 'Set up two hosts')
backup_setup=(operations/backup.md 'Enable the backup')

metric() { "$machines" net curl -fsS --max-time 30 "http://10.0.0.$1:2381/metrics" | awk -v name="$2" '$1 == name { print $2 + 0 }'; }

await_state() { await prints 1 metric "$1" "quorate_witness_state{state=\"$2\"}"; }

start_file_server() {
  on 3 'install -d -o etcd /export/{witness,backup}; echo "/export 10.0.0.0/24(rw,sync,no_subtree_check)" >/etc/exports
    printf "[nfsd]\ngrace-time=15\nlease-time=15\n" >>/etc/nfs.conf; systemctl -q enable --now nfs-server; sync'
}

install_witness_member() {
  on "$1" 'echo 10.0.0.3 nas.example.com >>/etc/hosts; dpkg --force-unsafe-io --install quorate_*.deb'
  copy_certificates "$1"
  follow "$1" "${witness_setup[@]}" 1 3
  on "$1" "echo '$(block "${backup_setup[@]}" 1)' >>/etc/fstab; systemctl daemon-reload; systemctl start mnt-backup.automount"
  follow "$1" "${backup_setup[@]}" 2
}

# Waits until both shares are in use, and checks the data.
await_recovery() {
  each '1 2' await_state protected
  on 3 'touch /run/mark'
  start_load '1 2'
  await on 3 'find /export/backup -type f -newer /run/mark | grep -q .'
  stop_load
  assert_no_write_lost 1 2
}

# Cuts the power of the host $1 under load.
check_failover() {
  local survivor=$((3 - $1))
  step "switching off host $1"
  start_load '1 2'
  each '1 2' await_state protected
  halt "$1"
  await_state $survivor alone
  start_load $survivor
  stop_load
  boot "$1"
  await_recovery
}

check_start_without_file_server() {
  step "restarting both members while the file server is off"
  halt 3
  each '1 2' await_state unprotected
  # Until its attribute cache has expired, the NFS client hides the outage from systemd.
  await on 1 '! timeout -s KILL 20 stat /mnt/witness && ! timeout -s KILL 5 stat /mnt/backup'
  each '1 2' on 'systemctl restart etcd'
  start_load '1 2'
  stop_load
  boot 3
  await_recovery
}

check_boot_before_file_server() {
  step "switching off all machines, and starting the file server last"
  on 3 'mv /etc/exports /root; touch /etc/exports; sync'
  start_load '1 2'
  each '1 2 3' halt
  stop_load
  each '1 2' boot
  each '1 2' await_ready
  start_load '1 2'
  stop_load
  # Without the export, each mount fails at once, which must not exhaust a rate limit of systemd.
  boot 3
  await on 1 'journalctl -b -u mnt-witness.mount | grep -q "reason given by server\|access denied"'
  on 1 'for attempt in {1..30}; do ls /mnt/witness/ &>/dev/null || true; done'
  on 3 'mv /root/exports /etc; exportfs -r; sync'
  await_recovery
}

move_to_smb() {
  step "serving the witness with SMB"
  each '1 2' on 'systemctl stop etcd; systemctl stop mnt-witness.automount; sed -i /witness/d /etc/fstab
    printf "username=etcd\npassword=secret\n" >/etc/etcd/smb-credentials'
  on 3 'printf "[witness]\npath = /export/witness\nread only = no\n" >>/etc/samba/smb.conf
    printf "secret\nsecret\n" | smbpasswd -s -a etcd; systemctl start smbd'
  each '1 2' follow operations/file-shares.md SMB 1
  each '1 2' on 'sync; systemctl daemon-reload; systemctl start mnt-witness.automount; systemctl start etcd'
  each '1 2' await_state protected
  on 1 'findmnt -t cifs /mnt/witness'
}

scenario_witness() {
  each '1 2 3' create kernel
  each '1 2 3' follow operations/file-shares.md Permissions 1
  start_file_server
  each '1 2' install_witness_member
  follow 1 "${witness_setup[@]}" 2
  each '1 2' follow "${witness_setup[@]}" 4
  each '1 2' await_ready
  each '1 2' follow "${witness_setup[@]}" 5
  each '1 2' follow "${backup_setup[@]}" 3
  each '1 2' on sync
  await_recovery
  follow 1 operations/two-hosts.md Verify 1

  check_failover 1
  check_start_without_file_server
  check_boot_before_file_server
  check_failover 2
  move_to_smb
  check_failover 1
}
