# Records the AOT cache of a program in the foreground (ADR 27). start.sh sources this file for QUORATE_AOT=record.

# Deletes this user's caches of installations that no longer exist.
delete_orphaned_caches() {
  find "$user_caches/" -name "$tool.aot" 2>/dev/null | while IFS= read -r file; do
    installation=${file#"$user_caches"}
    [ -d "${installation%/*}" ] || rm -f "$file.stamp" "$file"
  done
}

cannot_record() {
  echo "$tool: cannot record the AOT cache$*" >&2
  exit 1
}

# Sets $directory to where the cache belongs, and creates it.
choose_directory() {
  directory=$home/lib
  [ -z "$private_only" ] && [ -w "$directory" ] || directory=$user_cache
  if [ "$directory" = "$user_cache" ] && ! controls_user_cache; then
    cannot_record " as root: $ancestor belongs to another user; run this command as that user, or set XDG_CACHE_HOME"
  fi
  if ! mkdir -p "$directory" 2>/dev/null || [ ! -w "$directory" ]; then
    cannot_record ": neither $home/lib nor $user_cache is writable;" \
      "run this command as the owner of the installation, or set XDG_CACHE_HOME"
  fi
}

# Runs the JVM in the AOT mode $1. The other arguments are additional options. The JVM is a background job, so that a
# signal can interrupt the wait for it.
# shellcheck disable=SC2086 # Splits lists of options.
run_step() {
  mode=$1
  shift
  # A cache must not depend on the CPU or the memory of the machine that records it. Machine code in a cache has also
  # crashed Temurin 25.0.3.
  portable='-XX:-AOTAdapterCaching -XX:-AOTStubCaching -Xmx2g'
  "$java" $lenient ${options_file:+"$options_file"} $jvm $portable $overrides "$@" "-XX:AOTMode=$mode" \
    "-XX:AOTConfiguration=$work/profile" -p "$path" -m "$warmup" "$work" >>"$work/log" 2>&1 &
  step=$!
  wait $step
}

# Runs the training workload, which shows the JVM the classes to load and the methods to compile.
train() {
  # Excludes these methods from the recorded profile. Class loading and linking are hot only during the training run,
  # but every start would compile them. Ciphers and checksums would wait a long time for C2, which makes them many times
  # faster.
  set -- -XX:CompileCommand=quiet
  for prefix in java.lang.invoke java.lang.classfile java.lang.constant java.lang.module java.util.jar java.util.zip \
      java.util.regex sun.invoke jdk.internal.classfile jdk.internal.constant jdk.internal.jimage jdk.internal.loader jdk.internal.module \
      com.sun.crypto.provider sun.security.provider; do
    set -- "$@" "-XX:CompileCommand=exclude,$prefix*::*"
  done
  # Tier 3 stores each method's profile. With C2, every start would repeat its compilations at once.
  run_step record -XX:TieredStopAtLevel=3 "$@"
}

# Records the AOT cache for this installation and JDK. The stamp is written after the cache has been synced, so a
# recording that is interrupted, even by a power failure, is never used.
record_cache() {
  # Every user who can run the installation must be able to read its cache.
  umask 022
  choose_directory
  cache=$directory/$tool.aot stamp=$directory/$tool.aot.stamp draft=$directory/$tool.aot.$$
  rm -f "$stamp" "$cache" "$cache.log" "$cache".[0-9]*
  if controls_user_cache; then delete_orphaned_caches; fi
  # Computed first, so that a jar that changes during the training run invalidates the cache.
  compute_fingerprint || cannot_record ": cksum is not installed, or cannot read the jars in $home/lib"
  # Only this user can reach the sockets in this directory. Their paths must be short, which $TMPDIR need not be.
  work=$(mktemp -d /tmp/quorate-aot.XXXXXX 2>/dev/null || mktemp -d) || cannot_record ": set TMPDIR to a writable directory"
  step=
  trap 'rm -rf "$work" "$draft"' EXIT
  trap '[ -z "$step" ] || kill -KILL $step; wait; exit 1' HUP INT TERM
  if ! train || ! run_step create "-XX:AOTCacheOutput=$draft" || ! sync "$draft" 2>>"$work/log"; then
    cp "$work/log" "$cache.log"
    cannot_record ", see $cache.log; $tool also works without it"
  fi
  mv -f "$draft" "$cache"
  printf '%s\n' "$java" "$jdk" "$fingerprint" >"$stamp"
}
