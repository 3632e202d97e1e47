package io.quorate.engine.node.apply;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Paces physical compaction by the latency that it adds to requests. An idle member runs full steps
 * without pauses. While there are requests, steps are sized to take about two milliseconds, which
 * is how long a write may have to wait, and are followed by pauses. Confined to the apply thread.
 */
final class CompactionPacer {
    private static final long TARGET_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** A member is idle if it has had no request for this long. */
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Smaller steps would spend most of their time on the commit. */
    private static final int MIN_STEP_RECORDS = 64;

    private final CompactionThrottle throttle;
    private final LongSupplier requestCount;

    /** The number of records that a step can process in the target time. */
    private int pacedRecords;

    private int stepRecords;
    private boolean isFirstStep;
    private long lastRequestCount;
    private long busyUntil;

    /**
     * Creates a pacer.
     *
     * @param requestCount supplies a number that changes with each read and write
     */
    CompactionPacer(CompactionThrottle throttle, LongSupplier requestCount) {
        this.throttle = throttle;
        this.requestCount = requestCount;
        this.pacedRecords = Math.min(MIN_STEP_RECORDS, throttle.batchLimit());
    }

    /** Starts observing requests, when a compaction has been scheduled. */
    void start(long now) {
        lastRequestCount = requestCount.getAsLong();
        busyUntil = now;
        isFirstStep = true;
    }

    /**
     * Returns the number of records for the next step.
     *
     * @param hurry whether progress matters more than latency
     */
    int beginStep(long now, boolean hurry) {
        boolean paced = !hurry && (isFirstStep || isBusy(now));
        isFirstStep = false;
        stepRecords = paced ? pacedRecords : throttle.batchLimit();
        return stepRecords;
    }

    /**
     * Records the duration of a step, and returns the pause that should follow it in nanoseconds.
     *
     * @param backlogged whether another compaction is waiting
     */
    long endStep(long now, long stepNanos, boolean backlogged) {
        long fittingRecords = stepRecords * TARGET_STEP_NANOS / Math.max(1, stepNanos);
        // Grow gradually, because records that are kept cost less than those that are deleted.
        long records = Math.max(MIN_STEP_RECORDS, Math.min(fittingRecords, 2L * pacedRecords));
        pacedRecords = (int) Math.min(records, throttle.batchLimit());
        return isBusy(now) ? throttle.pauseNanos(stepNanos, backlogged) : 0;
    }

    private boolean isBusy(long now) {
        long count = requestCount.getAsLong();
        if (count != lastRequestCount) {
            lastRequestCount = count;
            busyUntil = now + IDLE_NANOS;
        }
        return now - busyUntil < 0;
    }
}
