# How the scripts of this folder start Java. They set
#
# home    the folder that the tarball was unpacked to
# tool    the program's name, also that of its start-up cache, lib/$tool.aot
# jvm     options of the JVM, in words
# warmup  module/class whose run the cache is recorded from; empty for no cache
# modules those that the program consists of, by the beginnings of their jars' names; empty for all in lib. Through the
#         services that they offer the JVM takes in all that it finds, which is a third of a gateway's start
#
# and, having sourced this, call start with what follows java's options. From the environment:
#
# JAVA_HOME          the JDK to use, before any other; not in the image and the packages, whose runtime is pinned
# QUORATE_JAVA_OPTS  further options of the JVM, such as -Xmx4g
# QUORATE_AOT        "off" neither uses nor makes the cache; "record" makes it where it is missing, and starts nothing
#
# The usual start forks nothing: some processes more would take as long as the JVM itself.

# The cache is mapped where it was made for: to move it, the JVM would read and copy all of it (ADR 27).
jvm="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 $jvm -XX:-UsePerfData -Xlog:disable -Xlog:all=error:stderr"
jdk=${JAVA_HOME-}
[ ! -e "$home/runtime/pinned" ] || jdk=
stamp=$home/lib/$tool.aot.stamp
path=
for module in $modules; do
  for jar in "$home/lib/$module-"*.jar; do path=$path${path:+:}$jar; done
done
path=${path:-$home/lib}

java_major() {
  "$1" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.specification\.version = //p'
}

find_java() {
  for candidate in "${jdk:-/nonexistent}/bin/java" "$home/runtime/bin/java" "$(command -v java || echo /nonexistent)" \
      /usr/lib/jvm/*25*/bin/java /usr/lib/jvm/*/bin/java /opt/java/*/bin/java; do
    [ -x "$candidate" ] || continue
    real=$(readlink -f "$candidate")
    major=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "${real%/bin/java}/release" 2>/dev/null || true)
    [ -n "$major" ] || major=$(java_major "$candidate")
    [ "${major:-0}" -ge 25 ] 2>/dev/null && { echo "$real"; return 0; }
  done
  echo "$tool: no JDK 25 or newer found; install one and set JAVA_HOME to it, or use the tarball with the runtime inside" >&2
  return 1
}

# The JDK that was asked for, in words that say whether $java is it.
ask() {
  asked=$jdk
  [ -z "$asked" ] || [ ! "$asked/bin/java" -ef "$java" ] || asked="this one"
}

# What the cache holds for: the build of $java, this place, these jars.
describe() {
  build=
  if [ -r "${java%/bin/java}/release" ]; then
    while IFS= read -r line; do
      case $line in JAVA_RUNTIME_VERSION=*) build=$line ;; esac
    done <"${java%/bin/java}/release"
  fi
  sum=
  [ ! -r "$home/lib/jars.sha256" ] || IFS= read -r sum <"$home/lib/jars.sha256"
  set -- "$home"/lib/*.jar
  described="$build $sum $*"
}

# Whether the start before has found the Java for this one, and a cache for it.
is_stamped() {
  { IFS= read -r java && IFS= read -r asked_then && IFS= read -r stamped; } 2>/dev/null <"$stamp" || return 1
  [ -x "$java" ] || return 1
  ask
  [ "$asked_then" = "$asked" ] && is_current
}

is_current() {
  describe
  [ "$stamped" = "$described" ] || return 1
  for jar in "$home"/lib/*.jar; do
    [ ! "$jar" -nt "$stamp" ] || return 1
  done
}

write_stamp() {
  ask
  describe
  printf '%s\n' "$java" "$asked" "$described" >"$stamp"
}

# Records the cache for this place and JDK, when the folder may be written to. It takes some seconds.
record() {
  cache=$home/lib/$tool.aot
  # A recording that was killed leaves its lock behind.
  find "$cache.lock" -maxdepth 0 -mmin +5 -exec rmdir {} \; 2>/dev/null || true
  mkdir "$cache.lock" 2>/dev/null || return 0
  rm -f "$cache" "$stamp"
  # The cache is to say nothing of these methods. What loads and links classes is hot in the recording only, and each start
  # would compile it. Ciphers and checksums would wait long for the optimizing compiler, which makes them many times as fast.
  unrecorded=-XX:CompileCommand=quiet
  for prefix in java.lang.invoke java.lang.classfile java.lang.constant java.lang.module java.util.jar java.util.zip \
      java.util.regex sun.invoke jdk.internal.classfile jdk.internal.constant jdk.internal.jimage jdk.internal.loader jdk.internal.module \
      com.sun.crypto.provider sun.security.provider; do
    unrecorded="$unrecorded -XX:CompileCommand=exclude,$prefix*::*"
  done
  # Without the optimizing compiler: each start would repeat its work at once, when a member has no time for it.
  if "$java" -XX:TieredStopAtLevel=2 $unrecorded $jvm -XX:AOTCacheOutput="$cache" -p "$path" -m "$warmup" >"$cache.log" 2>&1; then
    rm -f "$cache.log"
  else
    # $cache.log says why; starts go without the cache.
    rm -f "$cache"
  fi
  # After a failure too: another try would end the same and cost as much.
  write_stamp
  rmdir "$cache.lock"
}

# The first start in a new place does not wait for the cache: that is recorded behind it, by a process that gives way to
# all others and that this one is not the parent of.
record_behind() {
  [ -n "$warmup" ] && [ -z "${QUORATE_AOT-}" ] && [ -w "$home/lib" ] && [ ! -e "$home/runtime/pinned" ] || return 0
  (
    trap '' HUP INT
    renice -n 19 -p "$(sh -c 'echo $PPID')" >/dev/null 2>&1 || true
    record &
  ) </dev/null >/dev/null 2>&1
}

start() {
  java= stamped= cached=yes
  if ! is_stamped; then
    before=$java
    java=$(find_java) || exit 1
    # With JAVA_HOME once set and once not, both may mean the same Java.
    if [ "$java" = "$before" ] && is_current; then
      [ ! -w "$stamp" ] || write_stamp
    else
      cached=
    fi
  fi
  if [ "${QUORATE_AOT-}" = record ]; then
    [ -n "$cached" ] || record
    exit 0
  fi
  [ -n "$cached" ] || record_behind
  if [ -n "$cached" ] && [ -z "${QUORATE_AOT-}" ] && [ -f "$home/lib/$tool.aot" ]; then
    exec "$java" "-XX:AOTCache=$home/lib/$tool.aot" $jvm ${QUORATE_JAVA_OPTS-} -p "$path" "$@"
  fi
  exec "$java" $jvm ${QUORATE_JAVA_OPTS-} -p "$path" "$@"
}
