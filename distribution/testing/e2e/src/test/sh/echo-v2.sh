#!/usr/bin/env bash
# The v2 client of ClientEventsIT. EchoClients describes what it does.
#
#   echo-v2.sh ETCDCTL_3.4 ENDPOINT...
program=$1
shift
endpoints=$(printf 'http://%s,' "$@")

v2() { ETCDCTL_API=2 "$program" --endpoints "${endpoints%,}" --no-sync -u root:secret -o extended "$@" 2>&1; }
field() { sed -n "s/^$1: //p" <<<"$output"; }
echo_value() { until v2 set /echo "${output##*$'\n'} $reads" >/dev/null; do sleep 0.2; done; }

for ((reads = 1; ; reads++)); do
  until output=$(v2 get --quorum /source); do sleep 0.2; done
  index=$(field Index)
  echo_value
  while :; do
    if output=$(v2 watch --after-index "$index" /source); then
      index=$(field Modified-Index)
      echo_value
    elif [[ $output == *'outdated and cleared'* ]]; then
      break
    else
      sleep 0.2
    fi
  done
done
