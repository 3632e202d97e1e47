# Sizes the JVM so that the peak resident set size (RSS) of the process stays below its memory limit (ADR 30). The heap
# size cannot be changed after the JVM has started, so this cannot be left to the server.

limit=

# Lowers $limit, in bytes, to a size such as 512MiB, 512Mi, 512m or 536870912. Ignores 0 and invalid sizes; the server
# reports the latter.
lower_limit() {
  digits=${1%%[!0-9]*}
  case ${1#"$digits"} in
    '') bits=0 ;;
    [kK] | Ki | KiB) bits=10 ;;
    [mM] | Mi | MiB) bits=20 ;;
    [gG] | Gi | GiB) bits=30 ;;
    [tT] | Ti | TiB) bits=40 ;;
    *) return 0 ;;
  esac
  case $digits in '' | 0*) return 0 ;; esac
  [ ${#digits} -le 18 ] && [ "$digits" -lt $((1 << (62 - bits))) ] || return 0
  [ -n "$limit" ] && [ "$limit" -le $((digits << bits)) ] || limit=$((digits << bits))
}

# Applies --memory-limit. The arguments are the server's. As in the server, a limit in the configuration file replaces the
# flag and the variable, and any of them replaces the distribution's default.
# If the file may contain one, a separate JVM parses it, which requires start.sh.
read_configured_limit() {
  size=${ETCD_MEMORY_LIMIT-} config_file='' previous=''
  for argument; do
    case $previous in
      --memory-limit | -memory-limit) size=$argument ;;
      --config-file | -config-file) config_file=$argument ;;
    esac
    case $argument in
      --memory-limit=* | -memory-limit=*) size=${argument#*=} ;;
      --config-file=* | -config-file=*) config_file=${argument#*=} ;;
    esac
    previous=$argument
  done
  config_file=${config_file:-${ETCD_CONFIG_FILE-}}
  # A pipe can be read only once. The server refuses to start if it finds a limit that was missed here.
  if [ -f "$config_file" ] && [ "${QUORATE_AOT-}" != record ] && grep -iqs '^[^#]*memory-limit' "$config_file"; then
    in_file=$(QUORATE_JAVA_OPTS='' start -m io.quorate.etcd/io.quorate.etcd.flags.MemoryLimitReader "$config_file" 2>/dev/null) || in_file=''
    size=${in_file:-$size}
  fi
  [ -n "$size" ] || [ ! -f "$home/lib/distribution.conf" ] || size=$(sed -n 's/^--memory-limit=//p' "$home/lib/distribution.conf")
  lower_limit "$size"
}

# Sets $setting to the value of the flag $1, whose variable has the value $2. The other arguments are the server's. Uses
# the configuration file that read_configured_limit has found. A value from a file need not be exact.
read_setting() {
  flag=$1 setting=$2 previous=
  shift 2
  for argument; do
    case $previous in "--$flag" | "-$flag") setting=$argument ;; esac
    case $argument in "--$flag="* | "-$flag="*) setting=${argument#*=} ;; esac
    previous=$argument
  done
  [ ! -f "${config_file-}" ] || setting=
  for file in "${config_file-}" "$home/lib/distribution.conf"; do
    [ -n "$setting" ] || [ ! -f "$file" ] ||
      setting=$(sed -n "s/^[^#]*${flag}[^a-z0-9]*\([a-z0-9-]*\).*/\1/p" "$file" 2>/dev/null) || true
  done
}

# Sets $crypto_plugin. The arguments are the server's.
read_crypto_plugin() {
  read_setting crypto-plugin "${ETCD_CRYPTO_PLUGIN-}" "$@"
  crypto_plugin=$setting
}

# Sets $native_percent, unless the value is invalid. The arguments are the server's.
read_native_memory() {
  read_setting storage-native-memory "${ETCD_STORAGE_NATIVE_MEMORY-}" "$@"
  case $setting in [1-9] | [1-9][0-9]) native_percent=$setting ;; esac
}

# Calls the function $3 with the directory of this process's cgroup (v1 or v2) for the controller $2, and with those of
# its ancestors. In a container, only the last few of them may exist. $1 is the root directory, for tests.
for_each_cgroup() {
  [ -r "$1/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers group; do
    case ,$controllers, in ,, | *,$2,*) ;; *) continue ;; esac
    while :; do
      "$3" "$1/sys/fs/cgroup/$controllers$group" 2>/dev/null || true
      case $group in */*) group=${group%/*} ;; *) break ;; esac
    done
  done <"$1/proc/self/cgroup"
}

read_memory_max() {
  for file in memory.max memory.high memory.limit_in_bytes; do
    read -r size <"$1/$file" && [ "$size" -lt $((host_kib << 10)) ] && lower_limit "$size"
  done
}

# Applies the cgroups' memory limits, unless they exceed the host's memory. $1 is the root directory, for tests.
read_cgroup_limit() {
  { read -r _ host_kib _ <"$1/proc/meminfo"; } 2>/dev/null || return 0
  for_each_cgroup "$1" memory read_memory_max
}

# Lowers $cpus to $1 / $2, rounded up. Ignores values that mean "unlimited".
lower_cpus() {
  if [ "$1" -gt 0 ] 2>/dev/null && [ $(($1 / $2)) -lt "$cpus" ]; then cpus=$((($1 + $2 - 1) / $2)); fi
}

read_pids_max() { read -r size <"$1/pids.max" && lower_cpus "$size" 16; }

# Lowers $cpus to one per 16 threads of a thread limit. $1 is the root directory, for tests.
limit_cpus_by_threads() {
  # shellcheck disable=SC3045 # The option differs between shells, so both are tried.
  lower_cpus "$(ulimit -u 2>/dev/null || ulimit -p)" 16
  for_each_cgroup "$1" pids read_pids_max
}

read_cpu_max() {
  { read -r quota period <"$1/cpu.max" || { read -r quota <"$1/cpu.cfs_quota_us" && read -r period <"$1/cpu.cfs_period_us"; }; } &&
    lower_cpus "$quota" "$period"
}

# The collector, the scheduler and the thread pools start threads for each CPU. Has the JVM use at most $2 CPUs, one per
# 32 MiB of the memory limit, and one per 16 threads of a thread limit. $1 is the root directory, for tests.
limit_cpus() {
  host_cpus=$(OMP_NUM_THREADS='' OMP_THREAD_LIMIT='' nproc 2>/dev/null) && [ "$host_cpus" -gt 2 ] || return 0
  cpus=$2
  lower_cpus "$limit" $((32 << 20))
  limit_cpus_by_threads "$1"
  [ "$cpus" -lt "$host_cpus" ] || return 0
  # The option overrides the quota, which the JVM would otherwise apply.
  for_each_cgroup "$1" cpu read_cpu_max
  jvm="$jvm -XX:ActiveProcessorCount=$cpus"
}

# Prints a replacement for -XX:MaxRAM=$1, which JDK 26 deprecates and 27 ignores. Like that option, it yields to -Xmx.
replace_max_ram() {
  limit='' percent="MaxRAMPercentage=25 $jvm $QUORATE_JAVA_OPTS"
  percent=${percent##*MaxRAMPercentage=}
  lower_limit "$1"
  [ -n "$limit" ] || { echo "$tool: invalid size in -XX:MaxRAM=$1; use one such as 512m" >&2 && exit 1; }
  heap=$(((limit >> 20) * ${percent%%[!0-9]*} / 100))
  echo "-XX:ErgoHeapSizeLimit=$((heap < 29696 ? heap : 29696))m"
}

# For a tool that runs in a member's container, where exceeding the limit would get the member killed. If the member's
# ETCD_MEMORY_LIMIT and a cgroup limit are both set, sets $limit to the rest of the latter, at least 1 byte. Otherwise
# leaves it empty. $1 is the root directory, for tests.
read_limit_beside_member() {
  [ "${QUORATE_AOT-}" != record ] || return 0
  lower_limit "${ETCD_MEMORY_LIMIT-}"
  member_limit=$limit limit=
  [ -z "$member_limit" ] || read_cgroup_limit "$1"
  [ -z "$limit" ] || limit=$((limit > member_limit ? limit - member_limit : 1))
}

# Adds the options for the lowest limit to $jvm. Without a limit, the JVM's default applies: a heap of a quarter of the
# host's memory. $1 is the smallest heap in MiB; the default is enough to report that the limit is too low.
# shellcheck disable=SC2086 # $heap is a number.
apply_memory_limit() {
  # The AOT cache must not depend on the machine that records it.
  [ "${QUORATE_AOT-}" != record ] || return 0
  read_cgroup_limit ""
  size='' explicit_heap=''
  for option in ${QUORATE_JAVA_OPTS-}; do
    case $option in
      -XX:MaxRAM=*) size=${option#*=} ;;
      -Xmx* | -XX:MaxHeapSize=* | -XX:MaxRAMPercentage=*) explicit_heap=yes ;;
    esac
  done
  lower_limit "$size"
  [ -n "$limit" ] || return 0

  # By default, glibc keeps freed memory in up to eight arenas per core, and the JDK keeps each thread's largest I/O
  # buffer.
  export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX-2}" MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_-131072}"
  jvm="$jvm -Dquorate.memory.limit=$limit -XX:TrimNativeHeapInterval=5000 -Djdk.nio.maxCachedBufferSize=262144"
  [ -z "$explicit_heap" ] || return 0

  # In MiB. The JVM, classes, compiled code and stacks take a fixed amount. The collector's tables and I/O buffers grow
  # with the heap.
  heap=$((((limit >> 20) - 148) * 9 / 10))
  # A native storage engine gets a part of that, but leaves a heap of 96 MiB.
  native=$((heap * ${native_percent:-0} / 100))
  [ $native -le $((heap - 96)) ] || native=$((heap > 96 ? heap - 96 : 0))
  [ $native = 0 ] || jvm="$jvm -Dquorate.memory.native=$((native << 20))" heap=$((heap - native))
  # The connections of a cryptography plugin hold native memory: up to a third as much as the heap (ADR 53).
  [ "${crypto_plugin:-jdk}" = jdk ] || heap=$((heap * 3 / 4))
  [ $heap -ge "${1-32}" ] || heap=${1-32}
  # A larger heap has no compressed object pointers, which the AOT cache and the memory accounting assume.
  [ $heap -le 31744 ] || heap=31744
  jvm="$jvm -Xmx${heap}m -XX:MaxDirectMemorySize=$((16 + heap / 8))m"
  [ $heap -ge 1024 ] || jvm="$jvm -XX:MaxNewSize=$((heap / 4))m -XX:ReservedCodeCacheSize=48m -XX:CICompilerCount=2"
  [ $heap -ge 192 ] || jvm="$jvm -XX:G1HeapRegionSize=1m"
}
