package io.quorate.engine.settings;

import java.time.Duration;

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
     * Retains the history of a time period, or less of it if the history would otherwise fill the
     * memory or the storage quota. etcd has no such mode.
     */
    record Bounded(Periodic periodic) implements AutoCompaction {}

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
