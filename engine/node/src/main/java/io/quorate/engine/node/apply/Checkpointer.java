package io.quorate.engine.node.apply;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decides when the state is forced to disk, so that the log may be cut behind it: after so many
 * entries with so many bytes (a force of a few bytes costs as much as one of many), or earlier when
 * the log has grown beyond its bound. One force at a time; apply goes on meanwhile. Apply thread
 * only, but for the end of a force.
 */
public final class Checkpointer {
    /** A log that stays too large, by its last segment, must not bring a force per batch. */
    private static final long LOG_LIMIT_DIVISOR = 8;

    private final long snapshotCount;
    private final long checkpointBytes;
    private final long maxLogBytes;
    private final LongSupplier logBytes;
    private final LongSupplier nanoTime;
    private final NodeMetrics.Checkpoints durations;
    private final Consumer<LogPosition> onDurable;
    private final Consumer<Throwable> onFailure;
    private final DiskSpaceMonitor disk;
    private long entries;
    private long bytes;
    private volatile boolean flushInProgress;
    private volatile LogPosition lastDurable = LogPosition.NONE;
    // Whether the store has found no space since it took the last commit. Then the end of a force
    // that began before says nothing about space; so both are told under this object's lock.
    private volatile boolean diskFull;

    /**
     * @param logBytes size of the log on disk
     * @param durations of each force that ends well
     * @param onDurable hears what is durable, from any thread
     * @param onFailure hears of a force that failed, from any thread
     * @param disk hears instead when it is full
     */
    public Checkpointer(
            NodeConfig config,
            LongSupplier logBytes,
            LongSupplier nanoTime,
            NodeMetrics.Checkpoints durations,
            Consumer<LogPosition> onDurable,
            Consumer<Throwable> onFailure,
            DiskSpaceMonitor disk) {
        this.snapshotCount = config.snapshotCount();
        this.checkpointBytes = config.checkpointBytes();
        this.maxLogBytes = config.maxLogBytes();
        this.logBytes = logBytes;
        this.nanoTime = nanoTime;
        this.durations = durations;
        this.onDurable = onDurable;
        this.onFailure = onFailure;
        this.disk = disk;
    }

    /**
     * Commits what was applied, lazily or as a checkpoint.
     *
     * @return false when the disk is too full: nothing was taken, and {@link #retry} is due
     */
    boolean commit(StateMachine state, int appliedEntries, long appliedBytes) {
        entries += appliedEntries;
        bytes += appliedBytes;
        return commit(state, !flushInProgress && isDue());
    }

    /**
     * Commits what was applied without starting a checkpoint.
     *
     * @return as {@link #commit}
     */
    boolean commitLazily(StateMachine state) {
        return commit(state, false);
    }

    /**
     * Commits as a checkpoint, due or not: on a full disk that tells whether there is space again,
     * and it lets go of a part of the log, which makes some.
     *
     * @return as {@link #commit}
     */
    boolean retry(StateMachine state) {
        LogPosition position = state.applied();
        if (diskFull || !position.equals(lastDurable) || state.uncommittedBytes() > 0) {
            return commit(state, !flushInProgress);
        }
        onFlushed(position);
        onDurable.accept(position);
        return true;
    }

    private boolean commit(StateMachine state, boolean asCheckpoint) {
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
        disk.onNoSpace(DiskSpaceMonitor.Component.STATE, cause);
    }

    private synchronized void onFlushed(LogPosition position) {
        lastDurable = position;
        if (!diskFull) {
            disk.onSpaceAvailable(DiskSpaceMonitor.Component.STATE);
        }
    }

    private void startFlush(StateMachine state) {
        LogPosition position = state.applied();
        long start = nanoTime.getAsLong();
        var flushed = state.commit(Durability.SYNC);
        diskFull = false;
        long submitted = nanoTime.getAsLong();
        entries = 0;
        bytes = 0;
        flushInProgress = true;
        var unused =
                flushed.whenComplete((done, thrown) -> {
                    flushInProgress = false;
                    if (thrown == null) {
                        long now = nanoTime.getAsLong();
                        durations.submit().observeNanos(submitted - start);
                        durations.flush().observeNanos(now - submitted);
                        durations.total().observeNanos(now - start);
                        onFlushed(position);
                        onDurable.accept(position);
                    } else if (flushed.exceptionNow()
                            instanceof StorageException.NoSpaceException noSpace) {
                        onNoSpace(noSpace);
                    } else {
                        onFailure.accept(thrown);
                    }
                });
    }

    private boolean isDue() {
        return entries >= snapshotCount && bytes >= checkpointBytes
                || entries >= snapshotCount * NodeConfig.MAX_SNAPSHOT_COUNT_FACTOR
                || bytes >= maxLogBytes / LOG_LIMIT_DIVISOR && logBytes.getAsLong() > maxLogBytes;
    }
}
