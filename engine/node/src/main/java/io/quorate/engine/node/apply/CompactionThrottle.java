package io.quorate.engine.node.apply;

import static io.quorate.engine.node.settings.FeatureSettings.COMPACTION_BATCH_LIMIT;
import static io.quorate.engine.node.settings.FeatureSettings.COMPACTION_SLEEP_INTERVAL;

import io.quorate.engine.node.settings.Configuration;

import java.time.Duration;

/**
 * Throttles compaction. While the member serves requests, it runs in steps with pauses between
 * them, which leave CPU and disk to those requests.
 *
 * @param batchLimit the maximum number of records that one step reads or deletes; at least 1
 * @param pause the minimum pause after a step, or zero for none. It is extended to {@link
 *     #PAUSE_FACTOR} times the duration of the step, unless another compaction is waiting
 */
public record CompactionThrottle(int batchLimit, Duration pause) {

    static final int PAUSE_FACTOR = 8;

    public CompactionThrottle {
        if (batchLimit < 1) {
            throw new IllegalArgumentException("batch limit must be at least 1: " + batchLimit);
        }
        if (pause.isNegative()) {
            throw new IllegalArgumentException("pause must not be negative: " + pause);
        }
    }

    /** Reads the settings. As in etcd, 0 selects the default and a negative pause disables it. */
    public static CompactionThrottle of(Configuration config) {
        int batchLimit = config.get(COMPACTION_BATCH_LIMIT);
        Duration pause = config.get(COMPACTION_SLEEP_INTERVAL);
        if (batchLimit <= 0) batchLimit = Configuration.DEFAULT.get(COMPACTION_BATCH_LIMIT);
        if (pause.isZero()) pause = Configuration.DEFAULT.get(COMPACTION_SLEEP_INTERVAL);
        return new CompactionThrottle(batchLimit, pause.isNegative() ? Duration.ZERO : pause);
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
