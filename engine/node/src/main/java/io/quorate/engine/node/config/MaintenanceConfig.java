package io.quorate.engine.node.config;

import java.time.Duration;

/**
 * The quota, compaction and corruption check settings of a member.
 *
 * @param quotaBytes the state store size at which commands that add data are rejected; 0 for {@link
 *     #DEFAULT_QUOTA_BYTES}, negative for no limit
 * @param autoCompaction the automatic compaction policy
 * @param corruptCheck when to compare this member's hashes with its peers'
 * @param compactionThrottle throttles a running compaction
 * @param slowApplyThreshold applies that take longer are logged
 */
public record MaintenanceConfig(
        long quotaBytes,
        AutoCompaction autoCompaction,
        CorruptCheck corruptCheck,
        CompactionThrottle compactionThrottle,
        Duration slowApplyThreshold) {
    public static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    public static final Duration DEFAULT_SLOW_APPLY_THRESHOLD = Duration.ofMillis(100);

    /** etcd's defaults: no automatic compaction and no corruption checks. */
    public static final MaintenanceConfig DEFAULT =
            new MaintenanceConfig(
                    0,
                    new AutoCompaction.Off(),
                    CorruptCheck.OFF,
                    CompactionThrottle.DEFAULT,
                    DEFAULT_SLOW_APPLY_THRESHOLD);

    /** Returns the quota in bytes, or a negative number if there is none. */
    public long effectiveQuotaBytes() {
        return quotaBytes == 0 ? DEFAULT_QUOTA_BYTES : quotaBytes;
    }

    /** An automatic compaction policy. */
    public sealed interface AutoCompaction {
        record Off() implements AutoCompaction {}

        /**
         * Retains the history of a time period.
         *
         * @param period must be positive
         */
        record Periodic(Duration period) implements AutoCompaction {
            public Periodic {
                if (!period.isPositive()) {
                    throw new IllegalArgumentException("period must be positive: " + period);
                }
            }
        }

        /**
         * Retains a number of revisions.
         *
         * @param retainedRevisions must be at least 1
         */
        record Revisions(long retainedRevisions) implements AutoCompaction {
            public Revisions {
                if (retainedRevisions < 1) {
                    throw new IllegalArgumentException(
                            "retained revisions must be at least 1: " + retainedRevisions);
                }
            }
        }
    }

    /**
     * Throttles compaction. While the member serves requests, it runs in steps with pauses between
     * them, which leave CPU and disk to those requests.
     *
     * @param batchLimit the maximum number of records that one step reads or deletes; at least 1
     * @param pause the minimum pause after a step, or zero for none. It is extended to {@link
     *     #PAUSE_FACTOR} times the duration of the step, unless another compaction is waiting
     */
    public record CompactionThrottle(int batchLimit, Duration pause) {
        /** etcd's defaults. */
        public static final CompactionThrottle DEFAULT =
                new CompactionThrottle(1000, Duration.ofMillis(10));

        static final int PAUSE_FACTOR = 8;

        public CompactionThrottle {
            if (batchLimit < 1) {
                throw new IllegalArgumentException("batch limit must be at least 1: " + batchLimit);
            }
            if (pause.isNegative()) {
                throw new IllegalArgumentException("pause must not be negative: " + pause);
            }
        }

        /**
         * Returns the pause in nanoseconds after a step of the given duration.
         *
         * @param backlogged whether another compaction is waiting; if writes permanently outpaced
         *     compaction, the disk would fill up
         */
        public long pauseNanos(long stepNanos, boolean backlogged) {
            return pause.isZero() || backlogged
                    ? pause.toNanos()
                    : Math.max(pause.toNanos(), PAUSE_FACTOR * stepNanos);
        }
    }

    /**
     * The schedule of corruption checks.
     *
     * @param initial whether to compare hashes at startup, and fail if they differ
     * @param period the interval at which the leader compares current hashes; zero to disable
     * @param compactionPeriod the interval at which the leader compares compaction hashes; zero to
     *     disable
     */
    public record CorruptCheck(boolean initial, Duration period, Duration compactionPeriod) {
        public static final CorruptCheck OFF =
                new CorruptCheck(false, Duration.ZERO, Duration.ZERO);
    }
}
