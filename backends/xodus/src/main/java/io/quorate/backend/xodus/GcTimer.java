package io.quorate.backend.xodus;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Triggers garbage collection periodically, so that an idle environment also reclaims space. */
final class GcTimer {
    private GcTimer() {}

    /** Runs a task on a thread with a fixed delay between runs, until the thread is shut down. */
    static void start(Executor thread, Runnable task) {
        CompletableFuture.delayedExecutor(
                        XodusDatabase.GC_INTERVAL_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> submit(thread, task));
    }

    private static void submit(Executor thread, Runnable task) {
        try {
            thread.execute(() -> {
                start(thread, task);
                task.run();
            });
        } catch (RejectedExecutionException e) {
            // The log or state store has been closed.
        }
    }
}
