package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.spi.storage.StorageException;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Hashes and defragments the state store, and records the durations. Each operation scans the whole
 * store, and blocks its caller. Thread-safe.
 */
public final class MaintenanceOperations {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** Each hash holds a read view, which retains memory and disk space. Further ones wait. */
    private static final int MAX_CONCURRENT_HASHES = 2;

    /** A compaction may be stalled by a full disk, which defragmentation may resolve. */
    private static final long COMPACTION_WAIT_SECONDS = 60;

    private final PlatformThreadPool hashThreads =
            new PlatformThreadPool("hash", MAX_CONCURRENT_HASHES);
    private final AtomicInteger defragmentations = new AtomicInteger();
    private final StateReader state;
    private final Runnable defragmentStore;
    private final Histogram defragDuration;
    private final Gauge defragInflight;
    private final Histogram hashDuration;
    private final Histogram hashRevDuration;
    private final LongSupplier nanoTime;
    private final Consumer<Throwable> onFailure;

    /**
     * Registers the metrics.
     *
     * @param defragmentStore returns unused space to the file system; may block commits, but never
     *     reads
     * @param onFailure stops the member after a storage error
     */
    public MaintenanceOperations(
            StateReader state,
            Runnable defragmentStore,
            MetricRegistry registry,
            LongSupplier nanoTime,
            Consumer<Throwable> onFailure) {
        this.state = state;
        this.defragmentStore = defragmentStore;
        this.defragDuration =
                registry.histogram(
                        "etcd_disk_backend_defrag_duration_seconds",
                        "The latency distribution of backend defragmentation.",
                        Histogram.exponentialBuckets(0.1, 2, 13));
        this.defragInflight =
                registry.gauge(
                        "etcd_disk_defrag_inflight",
                        "Whether or not defrag is active on the member. 1 means active, 0 means"
                                + " not.");
        this.hashDuration =
                registry.histogram(
                        "etcd_mvcc_hash_duration_seconds",
                        "The latency distribution of storage hash operation.",
                        Histogram.exponentialBuckets(0.01, 2, 15));
        this.hashRevDuration =
                registry.histogram(
                        "etcd_mvcc_hash_rev_duration_seconds",
                        "The latency distribution of storage hash by revision operation.",
                        Histogram.exponentialBuckets(0.01, 2, 15));
        this.nanoTime = nanoTime;
        this.onFailure = onFailure;
    }

    /** Hashes the keys up to a revision. */
    public KvHash hashKv(long revision) {
        return runHash(hashRevDuration, () -> state.kv().hashKv(revision));
    }

    /** Hashes the whole store. */
    public StoreHash hash() {
        return runHash(hashDuration, state.storage()::hash);
    }

    private <T> T runHash(Histogram durationHistogram, Supplier<T> work) {
        return hashThreads.call(() -> {
            long start = nanoTime.getAsLong();
            T result = work.get();
            durationHistogram.observeNanos(nanoTime.getAsLong() - start);
            return result;
        });
    }

    /**
     * Defragments the state store and logs its size before and after. A storage error other than a
     * full disk or a closed store stops the member.
     */
    public void defragment() {
        awaitCompaction();
        defragInflight.set(1);
        long sizeBefore = state.storage().sizeOnDisk();
        long inUseBefore = state.storage().sizeInUse();
        long start = nanoTime.getAsLong();
        LOG.log(INFO, "defragmenting", sizeLogFields(sizeBefore, inUseBefore));
        defragmentations.incrementAndGet();
        try {
            defragmentStore.run();
            defragDuration.observeNanos(nanoTime.getAsLong() - start);
        } catch (StorageException.NoSpaceException | StorageException.ClosedException e) {
            // Not fatal: the old files are intact.
            throw e;
        } catch (StorageException e) {
            onFailure.accept(e);
            throw e;
        } finally {
            defragmentations.decrementAndGet();
            defragInflight.set(0);
        }
        long size = state.storage().sizeOnDisk();
        long inUse = state.storage().sizeInUse();
        Map<String, Object> fields = sizeLogFields(size, inUse);
        fields.put("current-db-size-bytes-diff", size - sizeBefore);
        fields.put("current-db-size-in-use-bytes-diff", inUse - inUseBefore);
        fields.put("took", Duration.ofNanos(nanoTime.getAsLong() - start));
        LOG.log(INFO, "finished defragmenting directory", fields);
    }

    /** Returns whether a defragmentation is running, which may block the apply loop. */
    public boolean isDefragmenting() {
        return defragmentations.get() > 0;
    }

    /** Waits for a running compaction, so that defragmentation frees the space of its records. */
    private void awaitCompaction() {
        state.kv()
                .whenCompacted(state.kv().compactRevision())
                .orTimeout(COMPACTION_WAIT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(thrown -> null)
                .join();
    }

    private static Map<String, Object> sizeLogFields(long size, long inUse) {
        return LogFields.of(
                "current-db-size-bytes",
                size,
                "current-db-size",
                ByteSizes.format(size),
                "current-db-size-in-use-bytes",
                inUse,
                "current-db-size-in-use",
                ByteSizes.format(inUse));
    }
}
