#!/usr/bin/env bash
# In JDK 25, the first call of CompletableFuture.orTimeout, completeOnTimeout or delayedExecutor starts the thread
# "ForkJoinPool.commonPool-delayScheduler". The workers of the common pool inherit nothing from their creator, but this
# thread inherits the caller's context class loader and inheritable thread-locals. It never ends.
#
# This affects an application in a servlet container or a plugin host. If it is the first to use a timeout, its class
# loader is never garbage-collected.
#
# Workaround: make the first call on a thread that was built with inheritInheritableThreadLocals(false).
#
# Requires JDK 25 (JAVA_HOME). Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >Finding.java <<'JAVA'
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

class Finding {
    public static void main(String[] args) throws Exception {
        var first = deploy();
        var second = deploy();
        for (int i = 0; i < 5; i++) {
            System.gc();
            Thread.sleep(200);
        }
        System.out.println("first kept " + (first.get() != null) + ", second kept " + (second.get() != null));
    }

    static WeakReference<ClassLoader> deploy() throws Exception {
        var loader = new URLClassLoader(new URL[0]);
        var thread = new Thread(() -> new CompletableFuture<>().completeOnTimeout(null, 1, TimeUnit.MILLISECONDS).join());
        thread.setContextClassLoader(loader);
        thread.start();
        thread.join();
        return new WeakReference<>(loader);
    }
}
JAVA
"${bin}java" Finding.java | tee out.txt

# Observed:
grep -qx 'first kept true, second kept false' out.txt
