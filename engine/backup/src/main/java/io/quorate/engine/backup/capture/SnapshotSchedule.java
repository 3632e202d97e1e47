package io.quorate.engine.backup.capture;

import io.quorate.api.common.ExponentialBackoff;
import io.quorate.engine.backup.catalog.Generation;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.InstantSource;

/** Decides when a history needs a new snapshot. Not thread-safe. */
final class SnapshotSchedule {
    /** Another member's snapshot counts as abandoned if it gains no part for this long. */
    private static final Duration ABANDONED_AFTER = Duration.ofSeconds(15);

    private static final ExponentialBackoff BACKOFF_SECONDS = new ExponentialBackoff(1, 300);

    // A log that is much larger than the state would dominate the time of a restore.
    private static final long MIN_LOG_BYTES = 1L << 30;
    private static final long LOG_BYTES_PER_STATE_BYTE = 4;

    private final Duration interval;
    private final InstantSource wallClock;
    private final long memberId;
    private final Stopwatch sinceProgress;
    private final Stopwatch sinceAttempt;
    private long failures;
    private @Nullable Generation generation;
    private int pendingParts;
    private long logBytes;

    SnapshotSchedule(Duration interval, CaptureContext context, long memberId) {
        this.interval = interval;
        this.wallClock = context.wallClock();
        this.memberId = memberId;
        this.sinceProgress = new Stopwatch(context.nanoTime());
        this.sinceAttempt = new Stopwatch(context.nanoTime());
    }

    /** Records the latest head. */
    void observe(HistoryEnd head) {
        boolean isNewGeneration = !head.generation().equals(generation);
        if (isNewGeneration) logBytes = 0;
        if (isNewGeneration || head.pendingParts() > pendingParts) sinceProgress.restart();
        if (head.isSnapshotComplete()) failures = 0;
        generation = head.generation();
        pendingParts = head.pendingParts();
    }

    /** Counts the log that this member has uploaded, before compression. */
    void onSegmentUploaded(long bytes) {
        logBytes += bytes;
    }

    /**
     * Records that an upload has ended. The backoff grows until a snapshot is seen in the store.
     */
    void onAttemptEnded() {
        sinceAttempt.restart();
        failures++;
    }

    boolean isBackingOff() {
        return !sinceAttempt.hasElapsed(Duration.ofSeconds(BACKOFF_SECONDS.delay(failures)));
    }

    /** Returns whether a snapshot is due, given that this member is not uploading one. */
    boolean isDue(HistoryEnd head, long appliedIndex, long stateBytes) {
        var last = head.generation().stamp();
        if (!head.isSnapshotComplete()) {
            return last.writer().memberId() == memberId
                    || sinceProgress.hasElapsed(ABANDONED_AFTER);
        }
        // The age is negative if the clock has been set back.
        Duration age = Duration.between(last.time(), wallClock.instant()).abs();
        return appliedIndex > last.index()
                && (age.compareTo(interval) >= 0
                        || logBytes
                                >= Math.max(MIN_LOG_BYTES, LOG_BYTES_PER_STATE_BYTE * stateBytes));
    }
}
