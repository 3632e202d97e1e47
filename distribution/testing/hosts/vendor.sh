# Installs two renamed distributions beside Debian's etcd, and upgrades one across a change of its storage format.

# Packs the deb of the product $1 with the version $2 and the client port $3. The other arguments are lines of its recipe.
pack_product() {
  printf '%s\n' "name: $1-store" "product: ${1^} Store" "version: $2" "names: {server: $1}" \
    "ports: {client: $3, peer: $(($3 + 1))}" "${@:4}" >"$WORK/vendor/$1.yml"
  "$WORK/base/bin/quorate-pack" "$WORK/vendor/$1.yml" --formats deb --into "$share/vendor/$1-$2"
}

# Packs acme with the storage template, whose log raises its format to $1.
pack_acme() {
  local project=$WORK/vendor/heap-$1
  cp -r "$repository/distribution/examples/plugin-templates/storage/src/main" "$project"
  sed -i "s/Part.LOG, 1)/Part.LOG, $1)/; s/verifyOrCreate/raise/" "$project"/java/com/example/storage/HeapLogStore.java
  javac -cp "$WORK/base/lib/*" -d "$project/resources" "$project"/java/com/example/storage/*.java
  jar -cf "$project.jar" -C "$project/resources" .
  pack_product acme "$1.0.0" 12379 "plugins: [heap-$1.jar]" 'defaults: {storage-log: heap, storage-state: heap}'
}

assert_own_data() {
  local program
  for program; do prints "$program" on 1 "${program}ctl get owner --print-value-only"; done
}

scenario_vendor() {
  local scheme=http pid
  rm -rf "$WORK/vendor" "$share/vendor"
  mkdir "$WORK/vendor"
  pack_acme 1
  pack_acme 2
  pack_product bolt 1.0.0 22379
  create 1 trixie
  on 1 'apt-get -qq install etcd-server etcd-client >/dev/null; etcdctl put owner etcd'
  pid=$(on 1 'pidof etcd')

  step "installing and setting up both products"
  on 1 'dpkg -i /share/vendor/{acme,bolt}-1.0.0/*.deb
    for program in acme bolt; do $program init >/dev/null; ${program}ctl put owner $program; done'
  assert_own_data etcd acme bolt
  prints 'acme bolt etcd' on 1 'stat -c %U /var/lib/{acme,bolt,etcd} | xargs'
  fails_with 'Permission denied' on 1 'setpriv --reuid=bolt --regid=bolt --clear-groups ls /var/lib/acme'

  step "checking a configuration while the member runs"
  on 1 'acme check --service; cp /etc/acme/acme.conf /root; echo ACME_STORAGE_SETTING=heap.typo=1 >>/etc/acme/acme.conf'
  fails_with 'has no setting "typo"' on 1 'acme check --service'
  on 1 'cp /root/acme.conf /etc/acme'

  step "upgrading across the format change"
  on 1 'dpkg -i /share/vendor/acme-2.0.0/*.deb; systemctl start acme; acmectl endpoint version | grep "Acme Store, 2.0.0"'
  on 1 'grep -x format=2 /var/lib/acme/member/log/STAMP; acmectl support-archive /root/running.zip'
  assert_own_data acme

  step "going back to a release that cannot read the format"
  on 1 'systemctl stop acme; dpkg -i /share/vendor/acme-1.0.0/*.deb; ! systemctl start acme'
  on 1 'acmectl support-archive /root/stopped.zip --data-dir /var/lib/acme | grep "format 2"'
  on 1 'dpkg -i /share/vendor/acme-2.0.0/*.deb; systemctl restart acme; dpkg --purge bolt-store'
  prints "$pid" on 1 'pidof etcd'
  boot 1
  await on 1 'systemctl -q is-active acme && systemctl -q is-active etcd'
  assert_own_data acme etcd
  rm -r "${share:?}/vendor"
}
