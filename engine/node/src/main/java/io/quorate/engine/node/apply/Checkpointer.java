package io.quorate.engine.node.apply;

import static io.quorate.engine.settings.MemberSettings.SNAPSHOT_COUNT;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.StateWriter;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decides when to flush the state store to disk so that the log can be compacted. A checkpoint is
 * due after enough entries and bytes have been applied (a small flush costs as much as a large
 * one), or earlier if the log exceeds its size limit or would take long to replay. None is due
 * while a flush is in progress, and applying continues meanwhile.
 *
 * <p>Confined to the apply thread, except for the completion of a flush.
 */
public final class Checkpointer {
    /**
     * An oversized log triggers a checkpoint only after {@code maxLogBytes / LOG_LIMIT_DIVISOR}
     * bytes have been applied. Otherwise a large last segment would cause a flush per batch.
     */
    private static final long LOG_LIMIT_DIVISOR = 8;

    /**
     * A log may index its entries in memory, so their number is limited to one per this many bytes
     * of the storage share.
     */
    private static final long STORAGE_BYTES_PER_ENTRY = 512;

    /**
     * Bounds the replay after a crash, which repeats the work since the last checkpoint. Neither
     * the number nor the size of entries does: one entry can write or delete any number of keys.
     */
    private static final long MAX_APPLY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Bounds the replay at startup: a checkpoint is due after this multiple of the snapshot count,
     * however small the entries are.
     */
    public static final int MAX_SNAPSHOT_COUNT_FACTOR = 20;

    private final long snapshotCount;
    private final long maxEntries;
    private final long checkpointBytes;
    private final long maxLogBytes;
    private final long maxUncommittedBytes;
    private final LongSupplier logSizeBytes;
    private final LongSupplier nanoTime;
    private final NodeMetrics.CheckpointDurations checkpointMetrics;
    private final Consumer<LogPosition> onDurable;
    private final Consumer<Throwable> onFailure;
    private final DiskSpaceMonitor diskMonitor;
    private long entriesSinceCheckpoint;
    private long bytesSinceCheckpoint;
    private long applyNanosSinceCheckpoint;
    private volatile boolean flushInProgress;
    private volatile LogPosition lastDurablePosition = LogPosition.NONE;
    // Whether the store has run out of space since its last successful commit. If so, the
    // completion of a flush that started earlier does not prove that space is available. A full
    // disk and a completed flush are therefore both reported under this object's lock.
    private volatile boolean diskFull;

    /**
     * Creates a checkpointer.
     *
     * @param maxUncommittedBytes the heap size of applied changes above which they are committed
     * @param logSizeBytes supplies the size of the log on disk
     * @param checkpointMetrics records the duration of each successful flush
     * @param onDurable receives the durable position, on any thread
     * @param onFailure receives the error of a failed flush, on any thread
     * @param diskMonitor notified instead if the disk is full
     */
    public Checkpointer(
            NodeConfig config,
            long maxUncommittedBytes,
            LongSupplier logSizeBytes,
            LongSupplier nanoTime,
            NodeMetrics.CheckpointDurations checkpointMetrics,
            Consumer<LogPosition> onDurable,
            Consumer<Throwable> onFailure,
            DiskSpaceMonitor diskMonitor) {
        this.snapshotCount = config.get(SNAPSHOT_COUNT);
        this.maxEntries =
                Math.min(
                        snapshotCount * MAX_SNAPSHOT_COUNT_FACTOR,
                        Math.max(
                                Configuration.DEFAULT.get(SNAPSHOT_COUNT),
                                config.memory().storageBytes() / STORAGE_BYTES_PER_ENTRY));
        this.checkpointBytes = config.storage().checkpointBytes();
        this.maxLogBytes = config.storage().maxLogBytes();
        this.maxUncommittedBytes = maxUncommittedBytes;
        this.logSizeBytes = logSizeBytes;
        this.nanoTime = nanoTime;
        this.checkpointMetrics = checkpointMetrics;
        this.onDurable = onDurable;
        this.onFailure = onFailure;
        this.diskMonitor = diskMonitor;
    }

    /**
     * Commits the applied changes, and starts a checkpoint if one is due.
     *
     * @param applyNanos the time that applying the entries took
     * @return false if the disk is full; nothing was committed, and the caller must {@link #retry}
     */
    boolean commit(StateWriter state, int appliedEntries, long appliedBytes, long applyNanos) {
        entriesSinceCheckpoint += appliedEntries;
        bytesSinceCheckpoint += appliedBytes;
        applyNanosSinceCheckpoint += applyNanos;
        if (!flushInProgress && isCheckpointDue()) return commit(state, true);
        long start = nanoTime.getAsLong();
        boolean committed = commitLazily(state);
        applyNanosSinceCheckpoint += nanoTime.getAsLong() - start;
        return committed;
    }

    /**
     * Commits the applied changes without starting a checkpoint.
     *
     * @return false if the disk is full
     */
    boolean commitLazily(StateWriter state) {
        return commit(state, false);
    }

    /**
     * Commits the applied changes and starts a checkpoint, even if one is in progress.
     *
     * @return false if the disk is full
     */
    boolean flush(StateWriter state) {
        return commit(state, true);
    }

    /**
     * Starts a checkpoint even if none is due. On a full disk this probes for free space, and frees
     * some by allowing log compaction.
     *
     * @return false if the disk is still full
     */
    boolean retry(StateWriter state) {
        LogPosition position = state.applied();
        if (diskFull || !position.equals(lastDurablePosition) || state.uncommittedBytes() > 0) {
            return commit(state, !flushInProgress);
        }
        onFlushed(position);
        onDurable.accept(position);
        return true;
    }

    /** Returns whether the uncommitted changes exceed their limit. */
    boolean isBufferFull(StateWriter state) {
        return state.uncommittedHeapBytes() > maxUncommittedBytes;
    }

    /** Tells the disk monitor how much room is left for uncommitted changes. */
    void reportBufferSpace(StateWriter state) {
        diskMonitor.setStateBufferBytes(maxUncommittedBytes - state.uncommittedHeapBytes());
    }

    /**
     * Flushes the state store. If the disk is full, the next start replays the entries from the
     * log.
     */
    void flushOnStop(StateWriter state) {
        try {
            IoThread.await(state.commit(Durability.SYNC));
        } catch (StorageException.NoSpaceException e) {
            diskMonitor.onNoSpace(DiskSpaceMonitor.Component.STATE, e);
        }
    }

    private boolean commit(StateWriter state, boolean asCheckpoint) {
        try {
            if (asCheckpoint) {
                startFlush(state);
            } else {
                state.commit(Durability.LAZY);
                diskFull = false;
            }
            return true;
        } catch (StorageException.NoSpaceException e) {
            onNoSpace(e);
            return false;
        }
    }

    private synchronized void onNoSpace(StorageException.NoSpaceException cause) {
        diskFull = true;
        diskMonitor.onNoSpace(DiskSpaceMonitor.Component.STATE, cause);
    }

    private synchronized void onFlushed(LogPosition position) {
        lastDurablePosition = position;
        if (!diskFull) {
            diskMonitor.onSpaceAvailable(DiskSpaceMonitor.Component.STATE);
        }
    }

    private void startFlush(StateWriter state) {
        LogPosition position = state.applied();
        long start = nanoTime.getAsLong();
        var flushFuture = state.commit(Durability.SYNC);
        diskFull = false;
        long submittedAt = nanoTime.getAsLong();
        entriesSinceCheckpoint = 0;
        bytesSinceCheckpoint = 0;
        applyNanosSinceCheckpoint = 0;
        flushInProgress = true;
        var unused =
                flushFuture.whenComplete((done, thrown) -> {
                    flushInProgress = false;
                    if (thrown == null) {
                        long now = nanoTime.getAsLong();
                        checkpointMetrics.submit().observeNanos(submittedAt - start);
                        checkpointMetrics.flush().observeNanos(now - submittedAt);
                        checkpointMetrics.total().observeNanos(now - start);
                        onFlushed(position);
                        onDurable.accept(position);
                    } else if (flushFuture.exceptionNow()
                            instanceof StorageException.NoSpaceException noSpace) {
                        onNoSpace(noSpace);
                    } else {
                        onFailure.accept(thrown);
                    }
                });
    }

    private boolean isCheckpointDue() {
        return entriesSinceCheckpoint >= snapshotCount && bytesSinceCheckpoint >= checkpointBytes
                || entriesSinceCheckpoint >= maxEntries
                || applyNanosSinceCheckpoint >= MAX_APPLY_NANOS
                || bytesSinceCheckpoint >= maxLogBytes / LOG_LIMIT_DIVISOR
                        && logSizeBytes.getAsLong() > maxLogBytes;
    }
}
