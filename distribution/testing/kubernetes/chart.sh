# Follows docs/operations/helm.md on three nodes, under the restricted Pod Security profile.

# The life cycle of a release with TLS, authentication and a backup, while a client writes through the Service.
scenario_chart() {
  create_chart_cluster n2 n3
  install_chart
  run_etcdctl_beside_members
  update_repeatedly "${UPDATES:-10}"
  lose_volume
  lose_node
  scale_up_and_down
  run_read_replica
  restore_to_time
  lose_all_volumes
  assert_no_container_restarted
}

# Takes over the volumes of etcd in the layout of Bitnami's chart, and shrinks the cluster to one member.
scenario_chart_takeover() {
  local members stored
  etcdctl_flags=()
  create_chart_cluster
  step "chart: installing etcd"
  cp -r bitnami-layout "$share"
  on n1 helm install etcd /share/bitnami-layout --set "image.repository=$registry/etcd,image.tag=3.7.5-0" --wait
  etcdctl_on 0 put key value
  shell_on n1 'kubectl create secret generic etcd --from-literal="etcd-root-password=$(cat password)"; kubectl delete secret etcd-root'
  etcdctl_on 0 user add "root:$(on n1 cat password)"
  etcdctl_on 0 user grant-role root root
  etcdctl_on 0 auth enable
  etcdctl_flags=("--user=root:$(on n1 cat password)")
  read_key() { etcdctl_on 0 get key -w fields | grep -E 'ClusterID|Revision|Value'; }
  members=$(member_ids)
  stored=$(read_key)

  step "chart: taking over"
  fails_with 'belongs to another chart' on n1 helm upgrade etcd /share/chart.tgz
  chart_guide "Move from Bitnami's chart" 1 "ETCDCTL_ENDPOINTS=$(pod_field 0 status.podIP):2379" "ETCDCTL_USER=root:$(on n1 cat password)"
  chart_guide "Move from Bitnami's chart" 2
  await prints '' kubectl get pods -o name --ignore-not-found
  block operations/helm.md "Move from Bitnami's chart" 3 | write_values
  chart_guide Install 3
  await_members 3
  prints "$members" member_ids
  prints "$stored" read_key

  step "chart: scaling to one member"
  fails_with 'would lose the quorum' upgrade replicaCount=1
  upgrade clusterSize=1
  refresh_pods
  await prints 1 kubectl get statefulset etcd -o 'jsonpath={.status.readyReplicas}'
  upgrade replicaCount=1,clusterSize=0
  await_members 1

  step "chart: changing the backend, with a volume of plugins"
  # The member starts only if it finds the required plugin.
  mkdir -p "$share/plugins/lost+found"
  cp -r "$repository/backends/backup-s3/target/plugin" "$share/plugins/installed"
  create_shared_claim plugins
  upgrade 'storage.backend=xodus,plugins.required={s3},plugins.subPath=installed,plugins.volume.persistentVolumeClaim.claimName=etcd-plugins'
  await_members 1
  has_metric 0 'backend="xodus"'
  prints "$stored" read_key
  assert_no_container_restarted
}

# Creates a cluster of n1 and the workers $1..., with local volumes on each node, and the namespace of the guide.
create_chart_cluster() {
  local node n
  step "chart: creating the cluster"
  configure_cluster </dev/null
  on n1 kubeadm init --config kubeadm.yaml --skip-token-print
  enable_dns_cache
  # The replicas of CoreDNS are then on n1, which stays on.
  await kubectl -n kube-system rollout status deployment coredns --timeout=60s
  for node; do join_node "$node"; done
  {
    echo '{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer,
      metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}'
    for node in n1 "$@"; do
      for n in {1..6}; do
        mkdir -p "$WORK/$node/var/volumes/$n/lost+found"
        echo "---
          {apiVersion: v1, kind: PersistentVolume, metadata: {name: $node-$n}, spec: {storageClassName: local,
            capacity: {storage: 8Gi}, accessModes: [ReadWriteOnce], local: {path: /var/volumes/$n},
            nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [$node]}]}]}}}}"
      done
    done
  } | apply
  chart_guide Install 1
  kubectl label namespace etcd pod-security.kubernetes.io/enforce=restricted
  shell_on n1 'kubectl get secret etcd-root -o "jsonpath={.data.password}" | base64 -d >password'
  rm -rf "$share"/{chart,backup,plugins,bitnami-layout}
  cp -r "$repository/distribution/packaging/helm/quorate" "$share/chart"
  shell_on n1 'helm package /share/chart --app-version "3.7.5-quorate.$(cat /share/version)"; mv quorate-*.tgz /share/chart.tgz'
}

# Applies YAML from the standard input. kubectl takes input that begins with a brace for JSON.
apply() { cat <(echo ---) - | kubectl apply -f - >/dev/null; }

# Creates the claim etcd-$1 for the directory /share/$1, which all nodes see.
create_shared_claim() {
  mkdir -p "$share/$1"
  apply <<END
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1},
  spec: {storageClassName: $1, capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], hostPath: {path: /share/$1}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: etcd-$1},
  spec: {storageClassName: $1, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}
END
}

# Writes values.yaml from the standard input. There are fewer nodes than pods, and the host may be slow.
write_values() {
  cat - /dev/fd/3 3<<END | on n1 tee values.yaml >/dev/null
image: {repository: "$registry/etcd"}
podAntiAffinity: preferred
extraEnv: [{name: ETCDCTL_DIAL_TIMEOUT, value: 60s}, {name: ETCDCTL_COMMAND_TIMEOUT, value: 60s}]
END
}

install_chart() {
  local ca=/root/clients.crt
  step "chart: installing"
  # These stand in for cert-manager.
  shell_on n1 '
    certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" "${@:2}" 2>/dev/null; }
    issue() {
      certificate "$1s"
      certificate "$1" -CA "$1s.crt" -CAkey "$1s.key" -addext basicConstraints=CA:FALSE \
        -addext "subjectAltName=DNS:*.etcd-headless.etcd.svc.cluster.local$2"
      kubectl create secret generic "etcd-$1-tls" --from-file="ca.crt=$1s.crt,tls.crt=$1.crt,tls.key=$1.key"
    }
    issue client ,DNS:etcd.etcd.svc,DNS:localhost
    issue peer ""
    certificate stranger -CA peers.crt -CAkey peers.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:stranger'
  etcdctl_flags=("--cacert=$ca" --insecure-skip-tls-verify "--user=root:$(on n1 cat password)")
  create_shared_claim backup
  write_values <<'END'
auth: {existingSecret: etcd-root}
tls: {client: {existingSecret: etcd-client-tls}, peer: {existingSecret: etcd-peer-tls}}
backup: {url: "file:///backup/production", existingClaim: etcd-backup}
END

  # The backup directory belongs to root.
  on n1 helm install etcd /share/chart.tgz -f values.yaml
  await has_metric 0 'quorate_membership_activity{activity="waiting_for_backup"} 1'
  chart_guide Install 4 | grep 'cannot write'
  fails_with 'not ready' on n1 helm upgrade etcd /share/chart.tgz -f values.yaml --wait --timeout 10s
  chown 65532 "$share/backup"
  chart_guide Install 3
  await_members 3

  shell_on n1 'echo "$(kubectl get service etcd -o "jsonpath={.spec.clusterIP}") etcd.etcd.svc" >>/etc/hosts'
  start_load n1 -cacert $ca -password "$(on n1 cat password)" https://etcd.etcd.svc:2379
  assert_no_write_lost 3
  fails_with 'user name is empty' on n1 etcdctl --cacert $ca --endpoints https://etcd.etcd.svc:2379 get key
  ask_peer_port() { on n1 curl -fsSk --cert "$1.crt" --key "$1.key" "https://$(pod_field 0 status.podIP):2380/version"; }
  ask_peer_port peer | grep etcdserver
  fails_with 'curl: (' ask_peer_port stranger
  await prints 1 kubectl get poddisruptionbudget etcd -o 'jsonpath={.status.disruptionsAllowed}'
  await chart_guide 'Back up and restore' 3
}

# Reads ever larger ranges in a member's container, while large writes fill the member's own memory.
run_etcdctl_beside_members() {
  local in_container limit
  step "chart: running etcdctl"
  chart_guide 'Run etcdctl' 1
  # The pod has no CPU request, so its etcdctl can time out on a busy host.
  await chart_guide 'Run etcdctl' 2
  in_container=$(block operations/helm.md 'Run etcdctl' 1)
  in_container=${in_container% member list}
  # The output stays in the container, because kubectl's stream can break at the end of a large one.
  in_container=${in_container/'"$@"'/'"$@" >/dev/null'}
  shell_on n1 'head -c 750000 /dev/urandom | base64 -w0 >value'
  put_large() { for n in $(seq "$1" "$2"); do etcdctl_on $((n % 3)) put "large/$n" <"$WORK/n1/upper/root/value" >/dev/null; done; }
  put_large 1 50 &
  put_large 51 100
  wait $!
  put_large 1 50 &
  shell_on n1 "$in_container get --prefix large/ --limit 20"
  for limit in 50 100; do
    fails_with "does not fit in etcdctl's heap" shell_on n1 "$in_container get --prefix large/ --limit $limit"
  done
  shell_on n1 "$in_container snapshot save /tmp/snapshot.db"
  kubectl exec etcd-0 -- sh -c 'etcdutl snapshot status /tmp/snapshot.db && rm /tmp/snapshot.db'
  prints 200 kubectl exec etcdctl -- sh -c 'etcdctl --command-timeout 60s get --prefix large/ | wc -l'
  wait $!
  assert_no_container_restarted
  kubectl delete pod etcdctl
  etcdctl_on 0 del --prefix large/
  etcdctl_on 0 compact --physical "$(acknowledged_writes | tail -1 | cut -d' ' -f2)"
}

# The pods stop in the order 2, 1, 0. The critical leader is the one that stops right after another pod has got a new
# address, because the third member may still find the old address in the DNS cache.
update_repeatedly() {
  local round members first line losses
  members=$(member_ids)
  losses=$(count_quorum_losses)
  first=$(wc -l <"$share/load")
  for ((round = 1; round <= $1; round++)); do
    await make_leader $((round % 2))
    line=$(wc -l <"$share/load")
    upgrade "podAnnotations.round=r$round"
    await_members 3
    await_writes
    step "chart: update $round: $(describe_load "$line")"
    prints "$losses" count_quorum_losses || fail "update $round lost the quorum"
    # Far above any pause of a healthy update, and below the timeouts that a client runs into in a faulty one.
    [ "$(describe_load "$line" | awk '{ print $(NF - 1) }')" -lt 5000 ] || fail "update $round paused the writes"
  done
  # Otherwise, the next upgrade with this file would restart the pods.
  echo "podAnnotations: {round: r$1}" | on n1 tee -a values.yaml
  ! tail -n "+$first" "$share/load" | grep ' unreachable ' || fail "the Service sent connections to a stopped pod"
  prints "$members" member_ids
  assert_no_write_lost 3
}

# A leader that hears from no majority for one election timeout steps down. A pre-vote succeeds only if a majority has had
# no leader for that long; a leadership transfer needs none.
count_quorum_losses() {
  cat "$WORK"/n?/var/log/all-pods/etcd_etcd-*/etcd/*.log | grep -cE 'quorum is not active|has received 2 MsgPreVoteResp votes' || true
}

make_leader() {
  local id ordinal
  id=$(member_ids | sed -n "s/^etcd-$1 //p")
  # Only the leader accepts the request.
  for ordinal in 0 1 2; do etcdctl_on $ordinal move-leader "$id" && break; done
  has_metric "$1" 'etcd_server_is_leader 1'
}

# An empty first pod is the one that could take itself for a new cluster.
lose_volume() {
  step "chart: losing a volume"
  assert_replaces etcd-0 chart_guide 'Replace a volume' 1
}

lose_node() {
  local ordinal=0 node commands
  while node=$(pod_field $ordinal spec.nodeName) && [ "$node" = n1 ]; do ordinal=$((ordinal + 1)); done
  step "chart: losing $node with the leader, etcd-$ordinal"
  await make_leader $ordinal
  commands=$(block operations/helm.md 'Replace a volume' 2)
  replace_pod() {
    "$nodes" halt "$node"
    await prints Unknown kubectl get node "$node" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'
    shell_on n1 "${commands//etcd-0/etcd-$ordinal}" "NODE=$node"
  }
  assert_replaces etcd-$ordinal replace_pod
  "$nodes" boot "$node"
  kubectl uncordon "$node"
}

# Fails unless the command $2... gives the member $1, and no other, a new ID.
assert_replaces() {
  local before line
  before=$(member_ids)
  line=$(wc -l <"$share/load")
  "${@:2}"
  await_members 3
  prints "$(grep -v "^$1 " <<<"$before")" grep -xFf <(echo "$before") <(member_ids)
  assert_no_write_lost 3 "$line"
}

scale_up_and_down() {
  local members pods size line
  members=$(member_ids)
  pods=$(pod_uids)
  for size in 5 3; do
    step "chart: scaling to $size"
    line=$(wc -l <"$share/load")
    upgrade replicaCount=$size
    await_members $size
    assert_no_write_lost $size "$line"
  done
  prints "$members" member_ids
  prints "$pods" pod_uids
}

# Adds a read replica, replaces its volume, and removes it. No voter may restart.
run_read_replica() {
  local members pods id
  step "chart: adding, replacing and removing a read replica"
  members=$(member_ids)
  pods=$(pod_uids)
  replica_id() { etcdctl_on 0 member list | awk -F ', ' '$3 == "etcd-replica-0" && $6 == "true" { print $1 }'; }
  has_new_replica() { [[ $(replica_id) =~ ^[0-9a-f]+$ && $(replica_id) != "$1" ]]; }
  upgrade readReplicas.count=1
  await has_new_replica ''
  await kubectl rollout status statefulset etcd-replica --timeout=60s
  etcdctl_on replica-0 put replica written
  id=$(replica_id)
  kubectl delete pvc data-etcd-replica-0 --wait=false
  kubectl delete pod etcd-replica-0
  await has_new_replica "$id"
  await prints written etcdctl_on replica-0 get replica --print-value-only
  upgrade readReplicas.count=0
  await prints '' replica_id
  await prints "$pods" pod_uids
  kubectl delete pvc data-etcd-replica-0
  prints "$members" member_ids
}

# Restores to the moment before a key was deleted by mistake.
restore_to_time() {
  local time pods mistake
  step "chart: restoring to a time"
  etcdctl_on 0 put precious value
  acknowledged_writes >"$WORK/kept"
  await_backup
  time=$(date -u +%FT%T.%3NZ)
  # The backup records a time for each upload, not for each write.
  await_backup
  mistake=$(etcdctl_on 0 del precious -w json | on hub jq .header.revision)
  await_backup
  pods=$(pod_uids)
  block operations/helm.md 'Back up and restore' 4 | sed "s/2026-12-01T08:30:00Z/$time/" | on n1 tee -a values.yaml
  chart_guide Install 3
  chart_guide 'Back up and restore' 5
  await_members 3
  prints value etcdctl_on 0 get precious --print-value-only
  prints "$pods" pod_uids
  assert_restored "$mistake"
}

# The members must not form an empty cluster, and must restore the latest state when they are told to.
lose_all_volumes() {
  local ordinal revision
  step "chart: losing all volumes"
  surviving_writes >"$WORK/kept.new"
  mv "$WORK/kept"{.new,}
  await_backup
  kubectl delete pvc data-etcd-{0..4} --wait=false
  kubectl delete pod etcd-{0..2}
  for ordinal in 0 1 2; do await has_metric $ordinal 'quorate_membership_activity{activity="waiting_for_backup"} 1'; done
  revision=$(acknowledged_writes | tail -1 | cut -d' ' -f2)
  upgrade restore.id=2,restore.time=
  refresh_pods
  await_members 3
  assert_restored "$revision"
}

# Waits for more writes, and until the backup has them.
await_backup() {
  local revision
  await_writes
  revision=$(acknowledged_writes | tail -1 | cut -d' ' -f2)
  is_backed_up() {
    for ordinal in 0 1 2; do metrics "$ordinal"; done |
      awk -v revision="$revision" '$1 == "quorate_backup_last_revision" && $2 >= revision { found = 1 } END { exit !found }'
  }
  await is_backed_up
}

# A restore raises the revision to the clock in microseconds. Of the earlier writes, those in $WORK/kept must have survived.
assert_restored() {
  restored_above=$(($1 + 1000000))
  has_new_writes() { [ "$(acknowledged_writes | tail -1 | cut -d' ' -f2)" -gt "$restored_above" ]; }
  await has_new_writes
  assert_no_write_lost 3
}

surviving_writes() {
  [ -z "${restored_above-}" ] || cat "$WORK/kept"
  acknowledged_writes | awk -v revision="${restored_above-0}" '$2 > revision'
}

# Waits for more writes, and checks each of $1 members. Describes the load from line $2 of its output.
assert_no_write_lost() {
  local ordinal
  await_writes
  surviving_writes >"$WORK/expected"
  for ((ordinal = 0; ordinal < $1; ordinal++)); do assert_contains_all "$WORK/expected" stored_writes etcdctl_on $ordinal; done
  step "chart: $1 members have all $(wc -l <"$WORK/expected") writes${2:+; in this step, $(describe_load "$2")}"
}

# The kubelet numbers the logs of a container's restarts from 1.
assert_no_container_restarted() {
  ! kubectl get pods -o 'jsonpath={.items[*].status.containerStatuses[*].restartCount}' | grep '[1-9]' || fail "a container has restarted"
  ! compgen -G "$WORK/n?/var/log/all-pods/etcd_etcd-*/etcd/1.log" || fail "a member's container has restarted"
}

chart_guide() {
  local commands
  commands=$(block operations/helm.md "$1" "$2")
  shell_on n1 "$commands" "REPOSITORY=$registry/etcd" CHART=/share/chart.tgz "${@:3}"
}

upgrade() { on n1 helm upgrade etcd /share/chart.tgz --reset-then-reuse-values --set "$1" >/dev/null; }

# A changed pod makes the kubelet refresh the ConfigMap at once.
refresh_pods() { kubectl annotate pods --all --overwrite "refreshed=$SECONDS"; }

pod_field() { kubectl get pod "etcd-$1" -o "jsonpath={.$2}"; }

pod_uids() { kubectl get pods -o 'jsonpath={.items[*].metadata.uid}'; }

metrics() { on n1 curl -fsS -m 30 "http://$(pod_field "$1" status.podIP):2381/metrics"; }

has_metric() { metrics "$1" | grep -F "$2" >/dev/null; }

# Runs etcd's etcdctl against the pod with the ordinal $1.
etcdctl_on() {
  on n1 etcdctl --dial-timeout 60s --command-timeout 60s --endpoints "$(pod_field "$1" status.podIP):2379" "${etcdctl_flags[@]}" "${@:2}"
}

# Prints the names and IDs of the started voters.
member_ids() { etcdctl_on 0 member list | awk -F ', ' '$2 == "started" && $6 == "false" { print $3, $1 }' | sort; }

# Waits until $1 pods are up to date and ready, and are the members of a stable cluster.
await_members() {
  local ordinal
  await kubectl rollout status statefulset etcd --timeout=60s
  await prints "$1 $1 $1" kubectl get statefulset etcd -o 'jsonpath={.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}'
  for ((ordinal = 0; ordinal < $1; ordinal++)); do
    await has_metric $ordinal "quorate_membership_desired_size $1"
    await has_metric $ordinal 'quorate_membership_activity{activity="stable"} 1'
  done
  member_names() { member_ids | cut -d' ' -f1; }
  await prints "$(seq -f etcd-%g 0 $(($1 - 1)))" member_names
}
