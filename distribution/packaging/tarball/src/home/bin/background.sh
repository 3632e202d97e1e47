# Records missing AOT caches with resources that nothing else needs (ADR 27). start.sh runs this script in its directory:
#
#   sh background.sh OWNER DIRECTORY LIMIT PROGRAM...
#
# OWNER      the ID of a process; the recording ends when that process ends
# DIRECTORY  the user's cache directory for this installation
# LIMIT      the configured memory limit in bytes, or empty
#
# The file PROGRAM.aot.claim in DIRECTORY has the IDs of the owner and of the script that records that cache. The last
# writer wins, and the others stop at their next check. An empty file marks a failure. Either kind expires after a day.
set -eu
. ./memory.sh
owner=$1 directory=$2 limit=$3
shift 3
claim='' recorder=''
# In seconds, until the first training run. A member starts undisturbed, and a short script never starts a training run.
delay=5

# Lowers $free to the bytes that the cgroup in the directory $1 has left. The page cache counts as free.
lower_free() {
  used=$(awk '$1 == "anon" || $1 == "total_rss" { print $2 }' "$1/memory.stat")
  for file in memory.max memory.high memory.limit_in_bytes; do
    read -r size <"$1/$file" && [ "$size" -lt $((free + used)) ] && free=$((size - used))
  done
}

# Succeeds if the host and the cgroups have $1 MiB of memory left, or if the system does not tell.
has_memory() {
  [ -r /proc/meminfo ] || return 0
  free=$(($(awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo) << 10))
  for_each_cgroup "" memory lower_free
  [ $((free >> 20)) -ge "$1" ]
}

# A low priority does not protect a member from a process with which it shares a CPU quota, a limit or a full disk.
has_spare_resources() {
  read_cgroup_limit ""
  [ -z "$limit" ] || [ "$limit" -ge $((2 << 30)) ] || return 1
  host_cpus=$(nproc) || host_cpus=1
  cpus=$host_cpus
  for_each_cgroup "" cpu read_cpu_max
  [ "$cpus" = "$host_cpus" ] || return 1
  # Requires 1,024 threads.
  cpus=64
  limit_cpus_by_threads ""
  [ "$cpus" = 64 ] && has_memory 1024 &&
    df -Pk "$directory" /tmp | awk 'NR > 1 && $4 < 1048576 { exit 1 }'
}

is_claimed() {
  [ -n "$(find "$claim" -mtime -1)" ] || return 1
  ! read -r holder _ <"$claim" || kill -0 "$holder"
}

holds_claim() { read -r _ holder <"$claim" && [ "$holder" = $$ ]; }

may_continue() { kill -0 "$owner" && holds_claim && has_memory 256; }

stop() {
  if [ -n "$recorder" ]; then kill "$recorder" && wait "$recorder"; fi || true
  if holds_claim; then rm -f "$claim"; fi
}

# Replaces this shell with the recorder of the program $1, at the lowest priority for the CPU, the disk and the memory.
exec_recorder() {
  echo 1000 >/proc/self/oom_score_adj || true
  set -- nice -n 19 sh "./$1"
  if chrt -i 0 true; then set -- chrt -i 0 "$@"; fi
  if ionice -c 3 true; then set -- ionice -c 3 "$@"; fi
  export QUORATE_AOT=record QUORATE_AOT_PRIVATE=yes
  exec "$@"
}

record() {
  echo "$owner $$" >"$claim"
  # Lets other writers of the claim finish.
  sleep 1
  may_continue || exit
  exec_recorder "$1" &
  recorder=$!
  while kill -0 $recorder; do
    may_continue || exit
    sleep 1
  done
  wait $recorder || : >"$claim"
  recorder=
  stop
}

while [ $((delay -= 1)) -gt 0 ]; do
  sleep 1
  kill -0 "$owner"
done
# The home directory of a service's user is often the data directory, which a restore expects to be empty.
[ ! -d "${XDG_CACHE_HOME%/*}/member" ] || exit

trap stop EXIT
trap exit HUP TERM
mkdir -p "$directory"
for program; do
  claim=$directory/$program.aot.claim
  if [ -e "$program" ] && ! is_claimed && has_spare_resources; then record "$program"; fi
done
