# Tests the life cycle of the packages, and follows docs/operations/replace-debian-etcd.md.
debian_guide=operations/replace-debian-etcd.md

# The arguments are the commands that install, upgrade, verify and remove a package.
check_life_cycle() {
  local pid
  create 1 bookworm
  harden 1
  on 1 "$1"
  prints inactive on 1 'systemctl show -P ActiveState etcd'
  prints 'etcd 700' on 1 'stat -c "%U %a" /var/lib/etcd'
  on 1 'etcd plugins install quorate-plugin-oidc-*.zip; printf "ETCD_NAME=mine\nETCD_PLUGINS=oidc\n" >>/etc/etcd/etcd.conf
    systemctl enable --now etcd; etcdctl put greeting hello'
  await has_logged 1 'using the AOT cache'
  pid=$(on 1 'systemctl show -P MainPID etcd')
  prints etcd on 1 "grep -q '^NoNewPrivs:.1' /proc/$pid/status; stat -c %U /proc/$pid"

  # "systemctl start" waits for the restart that the package has triggered.
  on 1 "$2; systemctl start etcd etcd-aot; test ! -e /proc/$pid; etcdctl member list | grep mine"
  await has_logged 1 'using the AOT cache'
  prints 0 on 1 'systemctl show -P NRestarts etcd'
  prints hello on 1 'JAVA_HOME=/another etcdctl get greeting --print-value-only'
  prints /etc/etcd/etcd.conf on 1 "$3 | sed 's/.* //'"

  on 1 "etcd plugins remove oidc; $4; test ! -e /opt/quorate/lib; test -d /var/lib/etcd/member
    test ! -h /etc/systemd/system/multi-user.target.wants/etcd.service"
  prints inactive on 1 'systemctl show -P ActiveState etcd'
}

scenario_packages() {
  # Debian's rpm does not see the packages that dpkg has installed.
  local scheme=http rpm='rpm --nodeps --dbpath /var/lib/rpm'
  check_life_cycle 'apt-get install -y ./*.deb' 'apt-get install -y /share/next/*.deb' 'dpkg --verify quorate' 'apt-get purge -y quorate'
  check_life_cycle "$rpm -U *.rpm" "$rpm -U /share/next/*.rpm" "$rpm -V quorate" "$rpm -e quorate"
}

# Leaves the name and the data directory to Debian's unit, and has the TLS settings in DAEMON_ARGS.
install_debian_etcd() {
  create "$1" "$2"
  on "$1" 'apt-get -qq install etcd-server etcd-client >/dev/null; systemctl stop etcd; rm -r /var/lib/etcd/default'
  copy_certificates "$1"
  on "$1" "printf '%s\n' ETCD_{LISTEN,ADVERTISE}_CLIENT_URLS=https://10.0.0.$1:2379 \
    ETCD_{LISTEN,INITIAL_ADVERTISE}_PEER_URLS=http://10.0.0.$1:2380 ETCD_ENABLE_V2=true \
    ETCD_INITIAL_CLUSTER=h1=http://10.0.0.1:2380,h2=http://10.0.0.2:2380,h3=http://10.0.0.3:2380 \
    'DAEMON_ARGS=\"--cert-file=/etc/etcd/server.pem --key-file=/etc/etcd/server.key\"' >>/etc/default/etcd
    systemctl start etcd"
}

assert_debian_data_is_served() {
  assert_no_write_lost 1 2 3
  prints 'h1 h2 h3' on 1 'etcdctl member list | cut -d, -f3 | sort | xargs'
  on 3 'curl -fsS --cacert $ETCDCTL_CACERT $ETCDCTL_ENDPOINTS/v2/keys/old | grep precious'
}

replace_debian_etcd() {
  local n pid
  each '1 2 3' install_debian_etcd "$1"
  start_load '1 2 3'
  on 1 'curl -fsS --cacert $ETCDCTL_CACERT -X PUT -d value=precious $ETCDCTL_ENDPOINTS/v2/keys/old'

  step "installing the deb over the running etcd"
  pid=$(on 1 'pidof etcd')
  fails_with "docs/$debian_guide" on 1 'apt-get install -y ./quorate_*.deb'
  prints "$pid" on 1 'dpkg --audit; etcdctl endpoint health >&2; pidof etcd'

  step "replacing the packages"
  stop_load
  follow 1 $debian_guide 'Stop the cluster' 1
  each '1 2 3' follow $debian_guide 'Stop the cluster' 2
  each '1 2 3' follow $debian_guide 'Replace the packages' 1 2 >/dev/null
  # Without the next step, the member must not start empty.
  fails_with 'etcd.service failed' on 1 'systemctl start etcd'
  await on 1 'journalctl -u etcd | grep "ETCD_DATA_DIR to /var/lib/etcd/default"'
  on 1 'systemctl stop etcd'
  each '1 2 3' follow $debian_guide 'Replace the packages' 3
  if [ "$1" = bookworm ]; then
    for n in 1 2 3; do
      on 2 'cat /var/backups/debian-etcd/files.tar' | "$machines" on $n 'cat >/var/backups/debian-etcd/import.tar'
      follow $n $debian_guide 'Import the data of etcd 3.4' 1
    done
  fi
  each '1 2 3' follow $debian_guide 'Start the cluster' 1
  each '1 2 3' await_ready
  follow 1 $debian_guide 'Start the cluster' 2
  prints 1 on 1 'etcdctl put new value >&2; etcdctl endpoint health --cluster >&2; etcdctl endpoint hashkv --cluster | cut -d, -f2 | sort -u | wc -l'
  assert_debian_data_is_served

  step "rolling back"
  each '1 2 3' on 'systemctl stop etcd'
  each '1 2 3' follow $debian_guide 'Roll back' 1 2 >/dev/null
  assert_debian_data_is_served
}

scenario_debian_12() { replace_debian_etcd bookworm; }

scenario_debian_13() { replace_debian_etcd trixie; }
