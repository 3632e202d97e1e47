# Follows docs/operations/kubeadm.md on three control-plane nodes, under a workload.

# Installs a cluster on Quorate, upgrades Quorate, and goes to an etcd that the cluster has never run.
scenario_kubeadm_install() {
  local tag node
  tag=3.7.5-quorate.$(cat "$share/version")
  step "kubeadm: installing"
  block operations/kubeadm.md Install 1 | sed "s/REPOSITORY/$registry/" | configure_cluster
  prepare_node n1
  kubeadm_guide n1 Install 2
  complete_control_plane
  for node in n1 n2 n3; do kubeadm_guide $node Install 3; done
  assert_control_plane "$tag"

  step "kubeadm: upgrading"
  # The same build, under a tag that kubeadm takes for newer.
  shell_on hub "docker tag $registry/etcd:$tag $registry/etcd:$tag.1; docker push -q $registry/etcd:$tag.1"
  kubeadm_guide n1 Upgrade 1 "TAG=$tag.1"
  for node in n2 n3; do kubeadm_guide $node Upgrade 2; done
  assert_control_plane "$tag.1"

  go_back 3.7.5-0
}

# Switches a cluster from kubeadm's own etcd to Quorate, replaces a node, and goes back.
scenario_kubeadm_switch() {
  local tag node
  tag=3.7.5-quorate.$(cat "$share/version")
  step "kubeadm: installing with etcd"
  configure_cluster </dev/null
  prepare_node n1
  kubeadm_guide n1 Install 2
  complete_control_plane
  assert_control_plane 3.6.5-0

  step "kubeadm: switching to Quorate"
  kubeadm_guide n1 'Switch a running cluster' 1
  for node in n1 n2 n3; do kubeadm_guide $node 'Switch a running cluster' 2; done
  kubeadm_guide n1 'Switch a running cluster' 3
  assert_control_plane "$tag"

  step "kubeadm: replacing a node"
  on n3 kubeadm reset --force
  kubectl delete node n3
  join_control_plane n3
  assert_control_plane "$tag"

  go_back 3.6.5-0
}

go_back() {
  local node variables=("ETCD_REPOSITORY=$registry" "ETCD_TAG=$1")
  step "kubeadm: going back to etcd $1"
  for node in n1 n2 n3; do
    kubeadm_guide $node 'Go back to etcd' 1
    kubeadm_guide $node 'Go back to etcd' 2 "${variables[@]}"
  done
  kubeadm_guide n1 'Go back to etcd' 3 "${variables[@]}"
  assert_control_plane "$1"
}

# Runs block $3 under the heading $2 on the node $1, in a shell that is prepared as the guide says.
kubeadm_guide() {
  local preamble commands
  preamble=$(block operations/kubeadm.md 'Prepare a shell' 1)
  commands=$(block operations/kubeadm.md "$2" "$3")
  step "$1: $2, block $3"
  shell_on "$1" "$preamble"$'\n'"$commands" ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s "${@:4}"
}

prepare_node() {
  "$nodes" boot "$1"
  shell_on "$1" "cd /share; $(block operations/kubeadm.md Prerequisites 2)"
}

join_control_plane() {
  local key
  key=$(on n1 kubeadm init phase upload-certs --upload-certs --config kubeadm.yaml | tail -1)
  join_node "$1" --control-plane --certificate-key "$key"
}

# Adds n2 and n3, and starts the workload: a Deployment, and a client of each API server that creates ConfigMaps.
complete_control_plane() {
  local node
  enable_dns_cache
  for node in n2 n3; do
    prepare_node $node
    join_control_plane $node
  done
  kubectl create deployment workload "--image=$registry/pause:3.10.1" --replicas=3
  shell_on n1 '
    for field in certificate key; do sed -n "s/.*client-$field-data: //p" $KUBECONFIG | base64 -d; done >admin.pem
    for n in 1 2 3; do
      while sleep 0.5; do
        name=load-$n-$((++count))
        if curl -fs -m 10 -o /dev/null --cacert /etc/kubernetes/pki/ca.crt --cert admin.pem \
          --json "{\"metadata\": {\"name\": \"$name\"}}" https://10.77.0.$n:6443/api/v1/namespaces/default/configmaps; then
          echo "$(date +%s%3N) acknowledged configmap/$name"
        else
          echo "$(date +%s%3N) failed configmap/$name"
        fi
      done &
    done &>/share/load' count=0
}

# Fails unless all members run the image with the tag $1 and have every acknowledged object, and the controllers work.
assert_control_plane() {
  local n image=$registry/etcd:$1
  await prints "$image true,$image true,$image true," kubectl -n kube-system get pods -l component=etcd \
    -o 'jsonpath={range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].ready},{end}'
  await kubectl rollout restart deployment workload
  await kubectl rollout status deployment workload --timeout=60s
  await_writes
  acknowledged_writes | cut -d' ' -f1 >"$WORK/expected"
  # Each API server uses only the member on its own node.
  for n in 1 2 3; do
    assert_contains_all "$WORK/expected" kubectl --server "https://10.77.0.$n:6443" get configmaps -o name
  done
  step "kubeadm: all nodes run etcd:$1; $(describe_load 1)"
}
