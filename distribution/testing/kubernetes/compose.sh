# Follows "Container image" in docs/getting-started/install.md with Docker and Compose.

scenario_compose() {
  local commands before
  trap 'shell_on hub "[ ! -e load.pid ] || kill \$(cat load.pid); rm -f load.pid"; compose down --volumes' EXIT
  step "compose: starting one container"
  # The last command does not wait for the member for long.
  commands=$(block getting-started/install.md 'Container image' 1)
  shell_on hub "${commands/docker exec/docker exec -e ETCDCTL_DIAL_TIMEOUT=60s -e ETCDCTL_COMMAND_TIMEOUT=60s}"
  prints hello on hub etcdctl get greeting --print-value-only
  shell_on hub 'docker rm --force etcd; docker volume rm etcd-data'

  step "compose: starting the cluster"
  shell_on hub "cd quorate-*/; $(block getting-started/install.md 'Container image' 2)"
  compose up --wait
  start_load hub http://127.0.0.1:{1,2,3}2379
  assert_compose_cluster

  step "compose: losing a volume"
  before=$(compose_members)
  compose kill etcd-0
  compose rm --force etcd-0
  on hub docker volume rm etcd_data-0
  compose up --wait
  assert_compose_cluster
  prints 2 grep -cxFf <(echo "$before") <(compose_members)

  step "compose: stopping and starting"
  before=$(compose_members)
  compose down
  compose up --wait
  assert_compose_cluster
  prints "$before" compose_members
}

compose() { shell_on hub "docker compose --progress quiet -f quorate-*/conf/compose.yml $*"; }

# Prints the started voters.
compose_members() { on hub etcdctl --endpoints 127.0.0.1:22379 member list | grep ', started, .*, false$'; }

assert_compose_cluster() {
  local port
  count_members() { compose_members | wc -l; }
  await prints 3 count_members
  await_writes
  acknowledged_writes >"$WORK/expected"
  for port in {1,2,3}2379; do assert_contains_all "$WORK/expected" stored_writes on hub etcdctl --endpoints "127.0.0.1:$port"; done
  step "compose: $(describe_load 1)"
}
