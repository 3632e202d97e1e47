package io.quorate.engine.backup.capture;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.raft.LogSubscriber;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.RaftLog;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The continuous backup of one member. Create it before the node, which must have it as its {@link
 * LogSubscriber}; then {@link #start} it, and close it before the node. Thread-safe.
 *
 * <p>The store is never accessed on the node's threads, and none of its failures stops the member.
 * The threads of this class read the log and the state store, so they are never interrupted.
 */
public final class ContinuousBackup implements LogSubscriber, AutoCloseable {
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(60);

    // An object exists in up to five copies while it is encoded.
    private static final int OBJECTS_PER_AUXILIARY_SHARE = 5;
    private static final int MIN_OBJECT_BYTES = 256 << 10;
    private static final int MAX_OBJECT_BYTES = 2 << 20;

    private final GuardedStore store;
    private final Optional<BackupDecorator> decorator;
    private final BackupPolicy policy;
    private final int objectBytes;
    private final InstantSource wallClock = InstantSource.system();
    private final ApplyTimes times = new ApplyTimes(wallClock);
    private final BackupStatus status;
    private final FailureReporter failures;
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final ExecutorService threads =
            Executors.newCachedThreadPool(
                    MemberScope.platformThread().daemon().name("backup-", 0).factory());
    private volatile boolean started;

    /**
     * Creates the backup and registers its metrics, without accessing the store.
     *
     * @param store closed by {@link #close}
     * @param decorator encrypts the backup, if present
     */
    public ContinuousBackup(
            BackupStore store,
            Optional<BackupDecorator> decorator,
            BackupPolicy policy,
            long memoryBytes,
            MetricRegistry metrics) {
        var uploadedBytes =
                metrics.counter(
                        "quorate_backup_uploaded_bytes_total",
                        "The total size of the objects that this member has uploaded to the backup store.");
        this.store = new GuardedStore(store, STORE_TIMEOUT, uploadedBytes::add);
        this.decorator = decorator;
        this.policy = policy;
        this.objectBytes =
                Math.clamp(
                        memoryBytes / OBJECTS_PER_AUXILIARY_SHARE,
                        MIN_OBJECT_BYTES,
                        MAX_OBJECT_BYTES);
        this.status = new BackupStatus(times, wallClock, metrics);
        this.failures =
                new FailureReporter(
                        metrics.counter(
                                "quorate_backup_failures_total",
                                "The total number of failed attempts to list or update the backup store."));
    }

    @Override
    public void onApplied(long index, long revision) {
        times.record(index, revision);
    }

    @Override
    public long firstNeededIndex() {
        return status.firstNeededIndex();
    }

    /**
     * Returns whether the store has a history of any cluster. Blocks for up to a minute.
     *
     * @throws IOException if the store cannot be listed
     */
    public boolean holdsHistory() throws IOException {
        return !new Catalog(store).histories().isEmpty();
    }

    /** Starts uploading the data of a node, whose log is given separately. Call this once. */
    public void start(Node node, RaftLog log) {
        var context =
                new CaptureContext(
                        System::nanoTime, wallClock, new SecureRandom(), threads, failures);
        var uploader =
                new Uploader(
                        new NodeSource(node, log),
                        times,
                        store,
                        decorator,
                        policy,
                        objectBytes,
                        context,
                        status);
        started = true;
        threads.execute(Watchdog.current().essential("backup", () -> run(uploader)));
    }

    private void run(Uploader uploader) {
        long nextStep;
        do {
            nextStep = System.nanoTime() + Uploader.STEP_INTERVAL.toNanos();
            runReportingErrors(uploader::step);
        } while (!awaitStopRequest(nextStep));
        runReportingErrors(uploader::finish);
        threads.shutdown();
    }

    /** An error from a decorator plugin must not end the backup silently. */
    private void runReportingErrors(Runnable step) {
        try {
            step.run();
        } catch (Error e) {
            failures.accept(e);
        }
    }

    private boolean awaitStopRequest(long deadline) {
        try {
            return stopRequested.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            // The flag stays clear, because it would close the log's files in the last step.
            return true;
        }
    }

    /**
     * Uploads the remaining entries for at most two seconds, and closes the store. On return, the
     * node is no longer accessed. Idempotent.
     */
    @Override
    public void close() {
        stopRequested.countDown();
        if (!started) threads.shutdown();
        Duration flushTimeout = Duration.ofSeconds(Long.getLong("quorate.backup.flush.seconds", 2));
        boolean interrupted = awaitThreads(flushTimeout.toNanos());
        store.close();
        // ExecutorService.close would pass an interrupt on to the threads.
        while (!threads.isTerminated()) interrupted |= awaitThreads(Long.MAX_VALUE);
        if (interrupted) Thread.currentThread().interrupt();
    }

    /** Waits for the threads to end, and returns whether the wait was interrupted. */
    private boolean awaitThreads(long timeoutNanos) {
        try {
            var _ = threads.awaitTermination(timeoutNanos, TimeUnit.NANOSECONDS);
            return false;
        } catch (InterruptedException e) {
            return true;
        }
    }
}
