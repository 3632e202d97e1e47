# What the scenarios share: the images, kubeadm's configuration and the load.
. ../scenarios/lib.sh
nodes=$PWD/nodes
registry=10.77.0.100:5000

on() { "$nodes" on "$@"; }

kubectl() { on n1 kubectl "$@"; }

# Runs the script $2 on the machine $1, with the variables $3... that the guides expect.
shell_on() {
  on "$1" env "REPOSITORY=$registry" "${@:3}" timeout 900 bash -euo pipefail /dev/fd/3 3<<<"$2" </dev/null ||
    fail "on $1: $2"
}

# Builds Quorate's image as the guide does, and stand-ins for those that come from public registries.
build_images() {
  step "building the images"
  "$nodes" boot hub
  basename "$1" -linux-amd64-with-runtime.tar.gz | cut -d- -f2- >"$share/version"
  cp "$1" "$share"
  gcc -static -Os -x c -o "$share/pause" - <<'END'
#include <signal.h>
#include <unistd.h>
static void quit(int number) { _exit(0); }
// "kubeadm upgrade" runs it with -v, as a Job that must complete.
int main(int count, char **arguments) { signal(SIGTERM, quit); signal(SIGCHLD, SIG_IGN); while (count == 1) pause(); }
END
  shell_on hub '
    [ ! -e images.done ] || exit 0
    import() { tar -C "/tools/$1" -c . | docker import -c "ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin" - "$2"; }
    # The arguments are the base, the entry point, the programs and the names.
    image() {
      mkdir context && cp -L $3 context
      printf "FROM $1\nCOPY . /usr/local/bin\nENTRYPOINT [$2]\n" | docker build -q -t image -f - context
      rm -r context
      for name in "${@:4}"; do docker tag image "$REPOSITORY/$name" && docker push -q "$REPOSITORY/$name"; done
    }
    import debian-13 debian:13-slim
    import debian-13-iptables iptables
    image scratch \"/usr/local/bin/pause\" /share/pause pause:3.10.1
    image iptables "" "$(echo /tools/kubernetes-1.34.3/bin/kube-{apiserver,controller-manager,scheduler,proxy})" \
      kube-{apiserver,controller-manager,scheduler,proxy}:v1.34.3
    image debian:13-slim \"coredns\" /tools/coredns-1.8.4/bin/coredns coredns:v1.8.4
    for version in 3.6.5 3.7.5; do image debian:13-slim "" /tools/etcd-$version/etcd etcd:$version-0; done
    touch images.done'
  shell_on hub "rm -rf quorate-*; ln -s /share/${1##*/} .; $(block operations/kubeadm.md Prerequisites 1)"
}

# Boots n1, and writes its kubeadm.yaml. The standard input is appended to the ClusterConfiguration.
configure_cluster() {
  "$nodes" boot n1 </dev/null
  cat /dev/fd/3 - 3<<END | on n1 tee kubeadm.yaml >/dev/null
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {taints: []}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
oomScoreAdj: 0
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 0%, imagefs.available: 0%}
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
oomScoreAdj: 0
# Any other value makes kube-proxy resize the connection table of the host.
conntrack: {maxPerCore: 0}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
controlPlaneEndpoint: 10.77.0.1:6443
imageRepository: $registry
dns: {imageTag: v1.8.4}
networking: {podSubnet: 10.244.0.0/16}
END
}

# kubeadm exempts the cluster's names from the DNS cache, which CoreDNS 1.8 cannot. Without those lines, each of the two
# replicas keeps the old address of a pod for up to 30 seconds.
enable_dns_cache() {
  kubectl -n kube-system get configmap coredns -o yaml | sed '/disable .* cluster.local/d' | kubectl replace -f -
  kubectl -n kube-system delete pod -l k8s-app=kube-dns --wait=false
}

# Boots the node $1, and joins it to the cluster with the remaining arguments as flags.
join_node() {
  "$nodes" boot "$1"
  shell_on "$1" "$(on n1 kubeadm token create --print-join-command) ${*:2}"
}

# Switches all nodes off, copies their logs to the directory $1, and deletes their disks.
remove_nodes() {
  local disk
  rm -rf "$1"
  mkdir -p "$1"
  for disk in "$WORK"/n[1-9]; do
    [ -d "$disk" ] || continue
    "$nodes" halt "${disk##*/}"
    mkdir "$1/${disk##*/}"
    cp -r "$disk"/var/log/{*.log,all-pods} "$1/${disk##*/}" || true
    rm -rf "$disk"
  done
  [ ! -e "$share/load" ] || mv "$share/load" "$1"
}

# Starts load.go on the machine $1, with the remaining arguments.
start_load() {
  shell_on "$1" "load ${*:2} &>/share/load & echo \$! >load.pid"
  await_writes
}

# Prints the keys that the load has written so far, with their revisions.
acknowledged_writes() { head -n -1 "$share/load" | awk '$2 == "acknowledged" { print $3, $4 }'; }

# Prints the keys and revisions that a member has. The arguments are an etcdctl command line for it.
stored_writes() {
  "$@" get --prefix load/ --keys-only -w json | on hub jq -r '.kvs[] | "\(.key | @base64d) \(.mod_revision)"'
}
