package io.quorate.backend.xodus;

import io.quorate.spi.storage.StorageEnv;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.core.execution.Job;
import quorate.shaded.jetbrains.exodus.core.execution.JobProcessor;
import quorate.shaded.jetbrains.exodus.env.EnvironmentImpl;

import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;

/**
 * Supervises the thread on which Xodus collects the garbage of one environment. Thread-safe.
 *
 * <p>Xodus only logs an exception on that thread, and then tries the same file again. It reads
 * obsolete records too, so one damaged page would stop the collection for good. The store therefore
 * replaces such an environment with a copy of its live records.
 */
final class CollectorThread implements AutoCloseable {
    private static final System.Logger LOG =
            System.getLogger(CollectorThread.class.getPackageName());

    /** Each attempt to rewrite the environment may fill the disk. */
    private static final long REWRITE_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final JobProcessor processor;
    private final String location;
    private final Runnable unwatch;
    private volatile @Nullable Throwable failure;
    private long nextRewriteNanos = System.nanoTime(); // guarded by this

    CollectorThread(EnvironmentImpl environment, StorageEnv env) {
        location = environment.getLocation();
        processor = environment.getGC().getCleanerJobProcessor();
        processor.setExceptionHandler((_, _, e) -> {
            failure = e;
            environment.getEnvironmentConfig().setGcEnabled(false);
        });
        unwatch = env.watchThread("xodus-garbage-collector", this::execute);
    }

    private void execute(Runnable task) {
        processor.queue(
                new Job() {
                    @Override
                    protected void execute() {
                        task.run();
                    }
                });
    }

    boolean hasFailed() {
        return failure != null;
    }

    /** Returns whether the caller must now try to rewrite the environment, and logs why. */
    synchronized boolean claimRewrite() {
        if (!hasFailed() || System.nanoTime() - nextRewriteNanos < 0) return false;
        nextRewriteNanos = System.nanoTime() + REWRITE_INTERVAL_NANOS;
        LOG.log(
                Level.ERROR,
                "Xodus cannot collect garbage in "
                        + location
                        + "; copying the live data to new files, which needs as much free space;"
                        + " check the disk for errors",
                failure);
        return true;
    }

    /** Ends the supervision. Call this before the environment closes. */
    @Override
    public void close() {
        unwatch.run();
    }
}
