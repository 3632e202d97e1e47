#!/usr/bin/env bash
# Runs KubeApiServerIT: a real kube-apiserver on a three-member TLS cluster, first of Quorate and then of etcd, under
# load while leaders are killed.
#
#   kubernetes.sh                    builds the API server from the Go module proxy, once: half an hour on two cores
#   kubernetes.sh FILE [-Dname=…]    uses this kube-apiserver; -Dkube.writes=N, -Dkube.kills=N and -Dkube.seed=N configure the load
#   kubernetes.sh --dry-run          fetches the modules and plans the build, but compiles and runs nothing
set -euo pipefail

version=1.37.2
here=$(cd "$(dirname "$0")" && pwd)
program=$HOME/.cache/quorate/kubernetes-$version/kube-apiserver

# Kubernetes refers to its staging modules by paths that are not part of its module. Each is released separately as
# v0.MINOR.PATCH.
build() (
    command -v go >/dev/null || { echo "kubernetes.sh: install Go, or pass the path of a kube-apiserver" >&2; exit 1; }
    module=$(mktemp -d)
    trap 'rm -rf "$module"' EXIT
    cd "$module"
    go mod init apiserver
    kubernetes_go_mod=$(go list -m -f '{{.GoMod}}' "k8s.io/kubernetes@v$version")
    for staged in $(awk '$3 ~ /^\.\/staging\// { print $1 }' "$kubernetes_go_mod"); do
        go mod edit -replace "$staged=$staged@v0.${version#1.}"
    done
    go mod edit -require "k8s.io/kubernetes@v$version"
    CGO_ENABLED=0 go build -mod=mod "$@" -ldflags "-X k8s.io/component-base/version.gitVersion=v$version" \
        -o "$program" k8s.io/kubernetes/cmd/kube-apiserver
)

case ${1-} in
--dry-run) build -n; exit ;;
'' | -D*) [ -x "$program" ] || build ;;
*) program=$(realpath "$1"); shift ;;
esac
[ -x "$program" ] || { echo "kubernetes.sh: $program is not executable; pass the path of a kube-apiserver, or omit it to build one" >&2; exit 1; }

"$here/real-etcd.sh"
cd "$here/../../../../../.."
exec .build/mvn -ntp verify -pl distribution/testing/e2e -am -Dtest=KubeApiServerIT -Dsurefire.failIfNoSpecifiedTests=false \
    "-Dkube.apiserver=$program" -Dtest.timeout=30m "$@"
