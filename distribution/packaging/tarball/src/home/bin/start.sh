# Starts the JVM for the scripts in this directory. They set
#
# home    the installation directory
# tool    the program's name; its AOT cache is $tool.aot, in lib or in the user's cache directory
# jvm     JVM options, separated by spaces
# warmup  module/class of the training run for the AOT cache; empty for no cache
# modules name prefixes of the program's jars; empty for all jars in lib. Service binding resolves every module on
#         the path, which costs a third of the gateway's start-up time
#
# then source this file and call start with the arguments that follow the JVM options. In between, they may set
#
# options_file  "@" and the path of a file with JVM options, which $jvm overrides
# server        "yes" for a process that serves clients
# cache_name    another program, whose AOT cache this one uses
# auto_record   the programs whose AOT caches are recorded in the background if this one has none
#
# Environment variables:
#
# JAVA_HOME          the preferred JDK; ignored by the image and the packages, whose runtime is pinned
# QUORATE_JAVA_OPTS  additional JVM options, which override those of the scripts
# QUORATE_AOT        "record" records the AOT cache if it is missing or stale, and exits; "off" neither uses nor
#                    records one
# QUORATE_AOT_PRIVATE set by background.sh, which must not change the installation
# QUORATE_COMMAND    set by a self-extracting command to its own path, for messages
#
# With a current cache the script forks only a few times, because each process adds to the start-up time.

# Like Go, replaces a closed output, whose descriptor the next open file would get. In bash, that is the script.
true 3>&2 && [ ! /dev/stderr -ef "$0" ] || exec 2>/dev/null
true 2>/dev/null 3>&1 || exec >/dev/null

# Maps the cache at its recorded address. Relocation would make the JVM read and copy all of it (ADR 27).
jvm="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 $jvm -XX:-UsePerfData -Xlog:disable -Xlog:all=error:stderr"
# By default, an exiting JVM waits 300 ms for threads in system calls, with its sockets open but not served.
jvm="-XX:UserThreadWaitAttemptsAtExit=0 $jvm"
options_file='' server='' cache_name=$tool auto_record='' private_only=${QUORATE_AOT_PRIVATE-}
. "$home/bin/memory.sh"
command=${QUORATE_COMMAND-}
jdk=${JAVA_HOME-}
[ ! -e "$home/runtime/pinned" ] || jdk=
user_caches=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/quorate
user_cache=$user_caches$home
path=
for module in $modules; do
  for jar in "$home/lib/$module-"*.jar; do path=$path${path:+:}$jar; done
done
path=${path:-$home/lib}

# Lets the program call the library that a pkcs11: URI names. A build can omit the module, and the JVM would warn about
# an option that names an absent module.
use_pkcs11_module() {
  for jar in "$home"/lib/quorate-engine-pkcs11-*.jar; do
    [ -e "$jar" ] || return 0
    jvm="$jvm --enable-native-access=io.quorate.engine.pkcs11"
    [ -z "$modules" ] || modules="$modules quorate-engine-pkcs11" path=$path:$jar
  done
}

# Prints the system property $2 of the java command $1. Apple's wrapper can hang if JAVA_HOME is not a JDK.
java_property() (
  [ -r "${JAVA_HOME-}/release" ] || unset JAVA_HOME
  JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' "$1" -XshowSettings:properties -version 2>&1 </dev/null | sed -n "s/^ *$2 = //p"
)

find_java() {
  noexec_remedy=${command:+run \"$command --help\" once as root}
  for candidate in "${jdk:-/nonexistent}/bin/java" "$home/runtime/bin/java" "$(command -v java || echo /nonexistent)" \
      /usr/lib/jvm/*25*/bin/java /usr/lib/jvm/*/bin/java /opt/java/*/bin/java \
      /Library/Java/JavaVirtualMachines/*/Contents/Home/bin/java; do
    [ -x "$candidate" ] || continue
    resolved=$(readlink -f "$candidate")
    # Without a release file, it may be a wrapper: /usr/bin/java on macOS, or the shim of a version manager.
    [ -r "${resolved%/bin/java}/release" ] || resolved=$(java_property "$candidate" java.home)/bin/java
    [ "$resolved" != /bin/java ] || continue
    major=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "${resolved%/bin/java}/release" 2>/dev/null || true)
    [ -n "$major" ] || major=$(java_property "$resolved" java.specification.version)
    [ "${major:-0}" -ge 25 ] 2>/dev/null && { echo "$resolved"; return 0; }
  done
  if [ -d "$home/runtime" ] && [ ! -x "$home/runtime/bin/java" ]; then
    echo "$tool: cannot execute $home/runtime/bin/java: its file system is mounted with noexec, or this user lacks" \
      "permission; ${noexec_remedy:-install to another directory}, or install JDK 25" >&2
  else
    echo "$tool: no JDK 25 or newer found; install one and set JAVA_HOME to it, or use the tarball that includes a runtime" >&2
  fi
  return 1
}

# Sets fingerprint to what the cache is valid for: the paths, sizes and checksums of the JDK's launcher and release file
# and of the program's jars. The JVM cannot be relied on to reject a stale cache, and timestamps do not identify a jar,
# because all builds use the same one. Plugins are not part of a cache: the training run loads none.
compute_fingerprint() {
  set -- "$java"
  [ ! -r "${java%/bin/java}/release" ] || set -- "$@" "${java%/bin/java}/release"
  for module in $modules; do set -- "$@" "$home/lib/$module-"*.jar; done
  [ -n "$modules" ] || set -- "$@" "$home"/lib/*.jar
  fingerprint=$(cksum "$@" 2>/dev/null) || return 1
  # Joins the lines.
  set -f
  # shellcheck disable=SC2086 # Splits at line breaks.
  set -- $fingerprint
  set +f
  fingerprint=$*
}

# Succeeds if the AOT cache in the directory $1 is current, and sets $java to the JDK that has recorded it.
select_cache() {
  cache=$1/$cache_name.aot stamp=$1/$cache_name.aot.stamp
  [ -r "$cache" ] || return 1
  unused_cache=stale
  { IFS= read -r java && IFS= read -r stamped_jdk && IFS= read -r stamped_fingerprint; } 2>/dev/null <"$stamp" || return 1
  [ -x "$java" ] && is_cache_current
}

# Succeeds if find_java returns $java. Avoids its processes if $java is the first candidate.
is_preferred_java() {
  preferred=${jdk:-$home/runtime}/bin/java
  [ -n "$jdk" ] || [ -x "$preferred" ] || preferred=$(command -v java)
  [ "$preferred" -ef "$java" ] || [ "$(find_java 2>/dev/null)" = "$java" ]
}

# Without JAVA_HOME any JDK qualifies, because a service rarely has the environment of the user who installed it.
# A JAVA_HOME that is too old has selected another JDK.
select_shared_cache() {
  select_cache "$home/lib" && { [ -z "$jdk" ] || [ "$jdk" = "$stamped_jdk" ] || is_preferred_java; }
}

# Fails for root, the owner of /, if another user owns a directory on the way to its cache and could replace the files.
# That happens if it has the service's environment.
# shellcheck disable=SC3067 # dash, bash and BusyBox have -O.
controls_user_cache() {
  [ -O / ] || return 0
  ancestor='' rest=$user_cache/
  while [ -n "$rest" ]; do
    ancestor=$ancestor${rest%%/*}/ rest=${rest#*/}
    [ ! -e "$ancestor" ] || [ -O "$ancestor" ] || return 1
  done
}

# The stamp names a program to run, so it must be the user's own. The user may not know of this cache, so it never
# changes which JDK runs. It does not keep the owner of the installation from recording a shared one.
# shellcheck disable=SC3067 # dash, bash and BusyBox have -O.
select_user_cache() {
  [ "${QUORATE_AOT-}$private_only" != record ] || [ ! -w "$home/lib" ] || return 1
  controls_user_cache && [ -O "$user_cache/$cache_name.aot.stamp" ] && select_cache "$user_cache" && is_preferred_java
}

is_cache_current() {
  compute_fingerprint && [ "$stamped_fingerprint" = "$fingerprint" ] || return 1
  for file in "$cache" "$home"/lib/*.jar "${java%/bin/java}/lib/modules"; do
    [ ! "$file" -nt "$stamp" ] || return 1
  done
}

# Starts background.sh, which ends with this server or with the caller of this command. It gets none of their open files
# and secrets, and is not a child of the JVM.
record_in_background() {
  [ -n "$auto_record" ] && [ "$unused_cache" != off ] && controls_user_cache || return 0
  owner=$PPID
  [ -z "$server" ] || owner=$$
  # shellcheck disable=SC2086 # Splits the list of programs.
  (
    cd "$home/bin"
    exec env -i "PATH=${PATH-}" "JAVA_HOME=${java%/bin/java}" "XDG_CACHE_HOME=${user_caches%/quorate}" \
      sh background.sh "$owner" "$user_cache" "$memory_limit" $auto_record &
  ) </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- || true
}

# Makes the JVM independent of the caller's locale and of settings that are meant for other Java programs. Exports each
# value as QUORATE_CALLER_<name>: "=" and the value, or empty if it is not set. CallerEnvironment restores it for the
# commands that a program runs for the user.
isolate_environment() {
  set -- JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS CLASSPATH LC_ALL
  while [ $# != 0 ]; do
    eval "export QUORATE_CALLER_$1=\"\${$1+=\$$1}\""
    unset "$1" QUORATE_COMMAND
    shift
  done
}

# Adapts $jvm to the host and to the operator's options.
adapt_defaults() {
  if [ -n "$server" ]; then limit_cpus "" 64; else limit_cpus "" 4; fi
  # A tool's initial heap would be a share of the host's memory. It must not exceed an explicit maximum. With less than
  # 64 MiB, the buffers of a stream are promoted, and the serial collector grows the heap instead of reclaiming them.
  limit=$((64 << 20))
  for option in $jvm $overrides; do
    case $option in -Xmx*) lower_limit "${option#-Xmx}" ;; -XX:MaxHeapSize=*) lower_limit "${option#*=}" ;; esac
  done
  [ -n "$options_file" ] || jvm="$jvm -Xms$limit"
  # The JVM rejects two collectors, so the operator's choice disables the default.
  case ${QUORATE_JAVA_OPTS-} in
    *-XX:+UseG1GC* | *-XX:+UseSerialGC* | *-XX:+UseParallelGC* | *-XX:+UseZGC* | *-XX:+UseShenandoahGC*)
      jvm="$jvm -XX:-UseG1GC -XX:-UseSerialGC"
      ;;
  esac
  # ZGC has no compressed object pointers and cannot map a cache that was recorded with them.
  case ${QUORATE_JAVA_OPTS-} in *-XX:+UseZGC*) cached='' unused_cache=off ;; esac
}

# The shipped options are those of JDK 25. Sets $lenient to what makes any other JDK skip those that it has dropped.
adapt_to_jdk() {
  lenient="-XX:+IgnoreUnrecognizedVMOptions -XX:-PrintWarnings"
  { while read -r line; do
    case $line in 'JAVA_VERSION="25'*) lenient= && return 0 ;; 'JAVA_VERSION="2'[67]*) return 0 ;; esac
  done <"${java%/bin/java}/release"; } 2>/dev/null || true
  # JDK 28 uses no AOT cache if a directory on the module path contains anything but jars.
  [ -n "$modules" ] || { path=$(printf ':%s' "$home"/lib/*.jar) && path=${path#:}; }
}

# Succeeds if the option $1 starts an agent, a JMX port or a flight recording, or is an @FILE with such an option.
# shellcheck disable=SC2013 # A line can hold several options.
is_monitoring() {
  case $1 in
    -javaagent:* | -agentpath:* | -agentlib:*server=y* | -Dcom.sun.management.* | -XX:*FlightRecord*) return 0 ;;
    -XX:VMOptionsFile=*) is_monitoring "@${1#*=}" && return 0 ;;
    @*) for word in $(sed "s/#.*//; s/[\"'@]//g" "${1#@}" 2>/dev/null); do is_monitoring "$word" && return 0; done ;;
  esac
  return 1
}

# Sets $overrides to the options in QUORATE_JAVA_OPTS that apply to this process, and exits if one is invalid.
read_overrides() {
  overrides='' takes_value=''
  for option in ${QUORATE_JAVA_OPTS-}; do
    # The JVM would take a word without a dash for the main class, unless it is the value of an option such as --add-opens.
    case $takes_value$option in
      yes* | -*=* | -[DX]* | @*) takes_value= ;;
      -*) takes_value=yes ;;
      *)
        echo "$tool: invalid option \"${option%%=*}\" in QUORATE_JAVA_OPTS; start it with a dash, and put an option with spaces in an @FILE" >&2
        exit 1
        ;;
    esac
    [ -z "$lenient" ] || case $option in -XX:MaxRAM=*) option=$(replace_max_ram "${option#*=}") ;; esac
    # A tool in a member's environment must not claim the member's ports and files.
    if [ -n "$server" ] || ! is_monitoring "$option"; then overrides="$overrides $option"; fi
  done
  [ -n "$lenient" ] || return 0
  # $lenient would also hide the operator's mistakes. -Xinternalversion exits once the options before it are parsed.
  added=${options_file:+$(sed "1,/^## End/d; s/#.*//; /[\"']/d" "${options_file#@}")}
  # shellcheck disable=SC2086 # Splits lists of options.
  if [ -n "$added$overrides" ] &&
      ! error=$(isolate_environment && "$java" -XX:+UnlockDiagnosticVMOptions $added $overrides -Xinternalversion 2>&1); then
    printf '%s\n' "$error" >&2
    exit 1
  fi
  overrides="-XX:+PrintWarnings $overrides"
}

# Replaces the shell with the JVM. Its command line begins with the program's path, which is how pidof and pgrep -f find
# it. "exec -a" is not POSIX, and dash lacks it. The JVM decodes arguments, variables and file names with the locale's
# charset; no option overrides that.
exec_java() {
  # shellcheck disable=SC2086 # Splits lists of options.
  set -- "${command:-$0}" "$java" $lenient ${options_file:+"$options_file"} "$@"
  # Restores the caller's exported variables that these scripts have overwritten, if the program has saved them.
  command eval "${QUORATE_EXPORTS-}" 2>/dev/null || true
  isolate_environment
  if command -v bash >/dev/null; then
    # The options keep bash from reading start-up files. It would warn about a locale that is not installed.
    # shellcheck disable=SC2016 # The inner shell expands the arguments.
    set -- bash --norc -pc '{ export LC_ALL=C.UTF-8; } 2>/dev/null; exec -a "$0" "$@"' "$@"
    # A script's background jobs start with SIGINT ignored. Go programs can still handle it, but the JVM and shells cannot.
    if env --default-signal=INT true 2>/dev/null; then exec env --default-signal=INT "$@"; fi
    exec "$@"
  fi
  export LC_ALL=C.UTF-8
  # shellcheck disable=SC3038 # Used only if the shell has it.
  if (exec -a true true) 2>/dev/null; then exec -a "$@"; fi
  shift
  exec "$@"
}

# The property quorate.aot tells AotCacheStatus the path of the cache, or why none is used.
# shellcheck disable=SC2086 # Splits lists of options.
start() {
  cached=yes unused_cache=missing memory_limit=$limit
  if ! select_shared_cache && ! select_user_cache; then
    cached=
    java=$(find_java) || exit 1
  fi
  adapt_to_jdk
  read_overrides
  adapt_defaults
  case ${QUORATE_AOT-} in
    record)
      isolate_environment
      export LC_ALL=C.UTF-8
      . "$home/bin/record.sh"
      [ -n "$cached" ] || [ -z "$warmup" ] || record_cache
      exit 0
      ;;
    off) unused_cache=off ;;
    '')
      [ -z "$cached" ] || exec_java "-XX:AOTCache=$cache" "-Dquorate.aot=$cache" $jvm $overrides -p "$path" "$@"
      record_in_background
      ;;
    *)
      echo "$tool: invalid QUORATE_AOT \"$QUORATE_AOT\"; use \"record\" or \"off\", or unset it" >&2
      exit 1
      ;;
  esac
  exec_java $jvm -Dquorate.aot=$unused_cache "-Dquorate.command=${command:-$home/bin/$tool}" $overrides -p "$path" "$@"
}
