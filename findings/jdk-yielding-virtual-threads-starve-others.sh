#!/usr/bin/env bash
# On JDK 25, Thread.yield() does not put a virtual thread behind all runnable virtual threads. A carrier keeps taking
# tasks from one queue while that queue has any, and yielding threads return to the queues that they came from. A
# server that streams a few large responses, and yields after each chunk, therefore does not run the threads that
# I/O or a timer has woken until those responses are complete.
#
# Workaround: sleep for a few microseconds while holding a shared fair lock, so that the queue runs empty.
#
# Requires JDK 25. Exits with 0 if the JDK still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >Finding.java <<'JAVA'
import java.util.concurrent.*;
import java.util.concurrent.locks.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        measure("Thread.yield", Thread::yield);
        var lock = new ReentrantLock(true);
        measure("sleep under a lock", () -> {
            lock.lock();
            LockSupport.parkNanos(20_000);
            lock.unlock();
        });
    }

    /** Runs four computations for two seconds, and meanwhile starts empty threads, one after the other. */
    static void measure(String name, Runnable pause) throws Exception {
        long end = System.nanoTime() + 2_000_000_000L;
        long longestWait = 0;
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.execute(() -> {
                for (int i = 0; i < 4; i++) {
                    threads.execute(() -> {
                        for (long now; (now = System.nanoTime()) < end; pause.run()) {
                            while (System.nanoTime() < now + 500_000) Thread.onSpinWait();
                        }
                    });
                }
            });
            for (long now; (now = System.nanoTime()) < end; Thread.sleep(10)) {
                threads.submit(() -> {}).get();
                longestWait = Math.max(longestWait, System.nanoTime() - now);
            }
        }
        System.out.println(name + ": longest wait " + (longestWait > 1_000_000_000 ? "over" : "under") + " 1 s");
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -Djdk.virtualThreadScheduler.parallelism=1 Finding.java | tee out.txt

# Observed with Temurin 25.0.3:
#   Thread.yield: longest wait over 1 s
#   sleep under a lock: longest wait under 1 s
grep -qx 'Thread.yield: longest wait over 1 s' out.txt
grep -qx 'sleep under a lock: longest wait under 1 s' out.txt
