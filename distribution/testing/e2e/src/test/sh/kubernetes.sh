#!/usr/bin/env bash
# Runs KubeApiServerIT: a real kube-apiserver on three members with TLS, ours and then etcd's, under load while leaders are killed.
#
#   kubernetes.sh                    builds the API server from the Go module proxy, once: half an hour on two cores
#   kubernetes.sh FILE [-Dname=…]    takes this kube-apiserver; -Dkube.writes=N, -Dkube.kills=N and -Dkube.seed=N shape the load
#   kubernetes.sh --dry-run          fetches the modules and plans the build, but compiles and runs nothing
set -euo pipefail

version=1.37.2
here=$(cd "$(dirname "$0")" && pwd)
program=$HOME/.cache/quorate/kubernetes-$version/kube-apiserver

# Kubernetes points at its staging modules by paths that its own module does not hold. Each is released by itself, as v0.MINOR.PATCH.
build() (
    command -v go >/dev/null || { echo "kubernetes.sh: install Go, or name a kube-apiserver" >&2; exit 1; }
    module=$(mktemp -d)
    trap 'rm -rf "$module"' EXIT
    cd "$module"
    go mod init apiserver
    theirs=$(go list -m -f '{{.GoMod}}' "k8s.io/kubernetes@v$version")
    for staged in $(awk '$3 ~ /^\.\/staging\// { print $1 }' "$theirs"); do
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
[ -x "$program" ] || { echo "kubernetes.sh: $program is no program; name a kube-apiserver, or none to have it built" >&2; exit 1; }

"$here/real-etcd.sh"
cd "$here/../../../../../.."
exec mvn -ntp verify -pl distribution/testing/e2e -am -Dtest=KubeApiServerIT -Dsurefire.failIfNoSpecifiedTests=false \
    "-Dkube.apiserver=$program" "$@"
