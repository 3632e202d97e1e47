package io.quorate.engine.node;

import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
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
final class Checkpointer {
    /** A log that stays too large, by its last segment, must not bring a force per batch. */
    private static final long MIN_SHARE_OF_BOUND = 8;

    private final long snapshotCount;
    private final long checkpointBytes;
    private final long logBytesMax;
    private final LongSupplier logBytes;
    private final LongSupplier nanoTime;
    private final NodeMetrics.Checkpoints durations;
    private final Consumer<Applied> durable;
    private final Consumer<Throwable> failure;
    private final DiskSpace disk;
    private long entries;
    private long bytes;
    private volatile boolean running;
    private volatile Applied lastDurable = Applied.NONE;
    // Whether the store has found no space since it took the last commit. Then the end of a force
    // that began before says nothing about space; so both are told under this object's lock.
    private volatile boolean refused;

    /**
     * @param logBytes size of the log on disk
     * @param durations of each force that ends well
     * @param durable hears what is durable, from any thread
     * @param failure hears of a force that failed, from any thread
     * @param disk hears instead when it is full
     */
    Checkpointer(
            NodeConfig config,
            LongSupplier logBytes,
            LongSupplier nanoTime,
            NodeMetrics.Checkpoints durations,
            Consumer<Applied> durable,
            Consumer<Throwable> failure,
            DiskSpace disk) {
        this.snapshotCount = config.snapshotCount();
        this.checkpointBytes = config.checkpointBytes();
        this.logBytesMax = config.logBytesMax();
        this.logBytes = logBytes;
        this.nanoTime = nanoTime;
        this.durations = durations;
        this.durable = durable;
        this.failure = failure;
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
        return commit(state, !running && isDue());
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
        Applied at = state.applied();
        if (refused || !at.equals(lastDurable) || state.uncommittedBytes() > 0) {
            return commit(state, !running);
        }
        forced(at);
        durable.accept(at);
        return true;
    }

    private boolean commit(StateMachine state, boolean asCheckpoint) {
        try {
            if (asCheckpoint) {
                force(state);
            } else {
                state.commit(Durability.LAZY);
                refused = false;
            }
            return true;
        } catch (StorageException.NoSpace e) {
            refused(e);
            return false;
        }
    }

    private synchronized void refused(StorageException.NoSpace cause) {
        refused = true;
        disk.refuses(DiskSpace.Part.STATE, cause);
    }

    private synchronized void forced(Applied at) {
        lastDurable = at;
        if (!refused) {
            disk.takes(DiskSpace.Part.STATE);
        }
    }

    private void force(StateMachine state) {
        Applied at = state.applied();
        long start = nanoTime.getAsLong();
        var forced = state.commit(Durability.FORCE);
        refused = false;
        long handedOver = nanoTime.getAsLong();
        entries = 0;
        bytes = 0;
        running = true;
        var unused =
                forced.whenComplete((done, thrown) -> {
                    running = false;
                    if (thrown == null) {
                        long now = nanoTime.getAsLong();
                        durations.handover().observeNanos(handedOver - start);
                        durations.force().observeNanos(now - handedOver);
                        durations.total().observeNanos(now - start);
                        forced(at);
                        durable.accept(at);
                    } else if (forced.exceptionNow() instanceof StorageException.NoSpace full) {
                        refused(full);
                    } else {
                        failure.accept(thrown);
                    }
                });
    }

    private boolean isDue() {
        return entries >= snapshotCount && bytes >= checkpointBytes
                || entries >= snapshotCount * NodeConfig.CHECKPOINT_COUNTS_MAX
                || bytes >= logBytesMax / MIN_SHARE_OF_BOUND && logBytes.getAsLong() > logBytesMax;
    }
}
