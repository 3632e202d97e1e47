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
 * NONE       are awaited (PinTimeout)         as CompactionPacer allows
 * HIGH       are awaited briefly              without pauses, for as long as entries took
 * CRITICAL   are aborted                      before any entry that adds data is applied
 * </pre>
 *
 * <p>Confined to the apply thread.
 */
public final class CompactionScheduler {
    /** Limits the time for which compaction delays entries under high pressure. */
    private static final long MAX_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final StateWriter state;
    private final PinTimeout pinTimeout;
    private final CompactionPacer pacer;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final ApplyObserver observer;
    private final LongSupplier nanoTime;

    private boolean pacing;
    private boolean scanning;
    private long scanStartNanos;

    /**
     * Creates a scheduler.
     *
     * @param readCount supplies the number of reads that this member has served
     */
    public CompactionScheduler(
            StateWriter state,
            CompactionThrottle throttle,
            BackendQuota quota,
            StateMemoryLimit stateMemory,
            ApplyObserver observer,
            LongSupplier readCount,
            LongSupplier nanoTime) {
        this.state = state;
        this.pinTimeout = new PinTimeout(state);
        this.pacer =
                new CompactionPacer(
                        throttle, () -> state.applied().index() + readCount.getAsLong());
        this.quota = quota;
        this.stateMemory = stateMemory;
        this.observer = observer;
        this.nanoTime = nanoTime;
    }

    /** Returns whether a compaction is pending that can run and must not pause. */
    boolean isUrgent() {
        return state.kv().isCompactionPending()
                && !pinTimeout.isWaiting()
                && pressure() != SpacePressure.NONE;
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
        if (!pacing) pacer.start(start);
        pacing = true;
        if (pinTimeout.isBlocked(start, urgent)) return PinTimeout.POLL_NANOS;
        if (!scanning) scanStartNanos = start;
        // Under an alarm there are no writes to protect, and recovery waits for the compaction.
        boolean unpaced = urgent || !state.alarms().isEmpty();
        boolean behind = state.isCompactionBehind();
        Optional<CompactionReport> report =
                state.compactStep(pacer.beginStep(start, unpaced || behind));
        commit.run();
        long now = nanoTime.getAsLong();
        observer.onCompactionStep(now - start);
        scanning = report.isEmpty();
        pacing = state.kv().isCompactionPending();
        if (report.isPresent()) {
            observer.onCompacted(
                    report.get(),
                    now - scanStartNanos,
                    state.storage().sizeOnDisk(),
                    state.storage().sizeInUse());
            return 0;
        }
        long pauseNanos = pacer.endStep(now, now - start, behind);
        return unpaced ? 0 : pauseNanos;
    }
}
