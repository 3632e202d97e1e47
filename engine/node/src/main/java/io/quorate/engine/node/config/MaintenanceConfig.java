package io.quorate.engine.node.config;

import java.time.Duration;

/**
 * How a replica looks after its state.
 *
 * @param quotaBytes size of the state at which nothing that adds to it is taken (SE-44): 0 for
 *     {@link #DEFAULT_QUOTA_BYTES}, negative for no limit
 * @param autoCompaction which history is compacted away without being asked
 * @param corruptCheck when this replica compares itself with the others
 * @param compactionThrottle how much of the member a running compaction takes
 * @param slowApplyThreshold a command whose apply takes longer is logged
 */
public record MaintenanceConfig(
        long quotaBytes,
        AutoCompaction autoCompaction,
        CorruptCheck corruptCheck,
        CompactionThrottle compactionThrottle,
        Duration slowApplyThreshold) {
    public static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    public static final Duration DEFAULT_SLOW_APPLY_THRESHOLD = Duration.ofMillis(100);

    /** etcd's defaults: nothing by itself. */
    public static final MaintenanceConfig DEFAULT =
            new MaintenanceConfig(
                    0,
                    new AutoCompaction.Off(),
                    CorruptCheck.OFF,
                    CompactionThrottle.DEFAULT,
                    DEFAULT_SLOW_APPLY_THRESHOLD);

    /** The limit itself; negative for none. */
    public long effectiveQuotaBytes() {
        return quotaBytes == 0 ? DEFAULT_QUOTA_BYTES : quotaBytes;
    }

    /** Which history goes by itself (SE-60 to SE-62). */
    public sealed interface AutoCompaction {
        record Off() implements AutoCompaction {}

        /**
         * What is older than the period.
         *
         * @param period positive
         */
        record Periodic(Duration period) implements AutoCompaction {
            public Periodic {
                if (!period.isPositive()) {
                    throw new IllegalArgumentException("the period is " + period);
                }
            }
        }

        /**
         * What lies more than so many revisions back.
         *
         * @param retained 1 or more
         */
        record Revisions(long retained) implements AutoCompaction {
            public Revisions {
                if (retained < 1) {
                    throw new IllegalArgumentException("retained is " + retained + ", below 1");
                }
            }
        }
    }

    /**
     * Steps of a compaction (SE-12): commands are applied between them, and in the pauses it leaves
     * the processors and the disk to them.
     *
     * @param batchLimit that one step reads or removes at most, 1 or more
     * @param pause after each step, at least; never below {@link #PAUSE_FACTOR} times the step
     *     unless the next compaction waits already; zero for none at all
     */
    public record CompactionThrottle(int batchLimit, Duration pause) {
        /** etcd's. */
        public static final CompactionThrottle DEFAULT =
                new CompactionThrottle(1000, Duration.ofMillis(10));

        static final int PAUSE_FACTOR = 8;

        public CompactionThrottle {
            if (batchLimit < 1) {
                throw new IllegalArgumentException("rows is " + batchLimit + ", below 1");
            }
            if (pause.isNegative()) {
                throw new IllegalArgumentException("the pause is " + pause);
            }
        }

        /**
         * Nanoseconds of the pause after a step that took so many.
         *
         * @param backlogged whether the next compaction waits: writes that outrun the removal of
         *     their history for good would fill the disk
         */
        public long pauseNanos(long stepNanos, boolean backlogged) {
            return pause.isZero() || backlogged
                    ? pause.toNanos()
                    : Math.max(pause.toNanos(), PAUSE_FACTOR * stepNanos);
        }
    }

    /**
     * Comparisons with the other members (SE-65 to SE-67).
     *
     * @param initial whether the start compares, and fails when members differ
     * @param period of the leader's comparison of current states; zero for never
     * @param compactionPeriod of the leader's comparison of what members remember of compactions;
     *     zero for never
     */
    public record CorruptCheck(boolean initial, Duration period, Duration compactionPeriod) {
        public static final CorruptCheck OFF =
                new CorruptCheck(false, Duration.ZERO, Duration.ZERO);
    }
}
