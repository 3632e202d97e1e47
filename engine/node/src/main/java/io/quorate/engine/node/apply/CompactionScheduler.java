package io.quorate.engine.node.apply;

import io.quorate.engine.node.maintenance.BackendQuota;
import io.quorate.engine.node.maintenance.SpacePressure;
import io.quorate.engine.node.maintenance.StateMemoryLimit;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.mvcc.CompactionReport;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Divides the apply thread's time between physical compaction and entries. No alarm is raised while
 * compacted history remains, so this class is what bounds the size of the state meanwhile (ADR 37).
 *
 * <pre>
 * pressure   readers of compacted revisions   compaction runs
 * NONE       are awaited (PinTimeout)         with the pauses of CompactionThrottle
 * HIGH       are awaited briefly              without pauses, for as long as entries took
 * CRITICAL   are aborted                      before any entry that adds data is applied
 * </pre>
 *
 * <p>A compaction that another one is waiting for runs as under high pressure, but awaits readers.
 *
 * <p>Confined to the apply thread.
 */
public final class CompactionScheduler {
    /** Limits the time for which compaction delays entries under high pressure. */
    private static final long MAX_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Entries are applied between steps, so a write waits for a millisecond or two. */
    private static final int MAX_STEP_RECORDS = 128;

    private final StateWriter state;
    private final PinTimeout pinTimeout;
    private final CompactionThrottle throttle;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final ApplyObserver observer;
    private final LongSupplier nanoTime;

    private int batchRecords;

    /** The applied index when the current batch began. */
    private long batchStartIndex;

    private boolean scanning;
    private long scanStartNanos;

    public CompactionScheduler(
            StateWriter state,
            CompactionThrottle throttle,
            BackendQuota quota,
            StateMemoryLimit stateMemory,
            ApplyObserver observer,
            LongSupplier nanoTime) {
        this.state = state;
        this.pinTimeout = new PinTimeout(state);
        this.throttle = throttle;
        this.quota = quota;
        this.stateMemory = stateMemory;
        this.observer = observer;
        this.nanoTime = nanoTime;
    }

    /** Returns whether a compaction is pending that can run and must not pause. */
    boolean isUrgent() {
        return state.kv().isCompactionPending()
                && !pinTimeout.isWaiting()
                && (state.isCompactionBehind() || pressure() != SpacePressure.NONE);
    }

    /**
     * Advances the pending compaction between two batches of entries.
     *
     * @param applyNanos the time that the preceding batch took
     * @param commit commits the state, unless the disk is full
     * @return the pause before the next call, in nanoseconds
     */
    long runSlice(long applyNanos, Runnable commit) {
        long start = nanoTime.getAsLong();
        long sliceNanos = Math.min(applyNanos, MAX_SLICE_NANOS);
        while (true) {
            long pauseNanos = step(pressure() != SpacePressure.NONE, commit);
            boolean committed = state.uncommittedBytes() == 0;
            if (!committed || !isUrgent() || nanoTime.getAsLong() - start >= sliceNanos) {
                return pauseNanos;
            }
        }
    }

    /**
     * Returns whether {@link #reclaim} must run before a command is applied. Under the NOSPACE
     * alarm, the state does not grow anyway.
     */
    boolean mustReclaimBefore(Command command) {
        return state.kv().isCompactionPending()
                && StateMemoryLimit.mayGrowState(command)
                && pressure() == SpacePressure.CRITICAL
                && state.alarms().stream().noneMatch(alarm -> alarm.type() == Alarm.NOSPACE);
    }

    /**
     * Runs one step, regardless of readers and pauses.
     *
     * @param commit as for {@link #runSlice}
     */
    void reclaim(Runnable commit) {
        if (state.isCompactionBlocked()) {
            observer.onReadersAborted();
            state.revokeBlockingPins(/* idleOnly= */ false);
        }
        step(true, commit);
    }

    private SpacePressure pressure() {
        return quota.pressure(state.uncommittedBytes()).max(stateMemory.pressure());
    }

    /** Runs a step unless readers block it, and returns the pause that should follow. */
    private long step(boolean urgent, Runnable commit) {
        long start = nanoTime.getAsLong();
        if (!scanning && !pinTimeout.isWaiting()) startBatch();
        if (pinTimeout.isBlocked(start, urgent)) return PinTimeout.POLL_NANOS;
        if (!scanning) scanStartNanos = start;
        int records = Math.min(MAX_STEP_RECORDS, throttle.batchLimit() - batchRecords);
        Optional<CompactionReport> report = state.compactStep(records);
        commit.run();
        long now = nanoTime.getAsLong();
        observer.onCompactionStep(now - start);
        scanning = report.isEmpty();
        if (report.isPresent()) {
            observer.onCompacted(
                    report.get(),
                    now - scanStartNanos,
                    state.storage().sizeOnDisk(),
                    state.storage().sizeInUse());
            return 0;
        }
        batchRecords += records;
        if (batchRecords < throttle.batchLimit()) return 0;
        // Under an alarm there are no writes to protect, and recovery waits for the compaction.
        boolean hasWrites = state.applied().index() != batchStartIndex && state.alarms().isEmpty();
        startBatch();
        return hasWrites && !isUrgent() ? throttle.pause().toNanos() : 0;
    }

    private void startBatch() {
        batchRecords = 0;
        batchStartIndex = state.applied().index();
    }
}
