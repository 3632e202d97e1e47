package io.quorate.engine.node.apply;

import static io.quorate.engine.settings.FeatureSettings.COMPACTION_BATCH_LIMIT;
import static io.quorate.engine.settings.FeatureSettings.COMPACTION_SLEEP_INTERVAL;

import io.quorate.engine.settings.Configuration;

import java.time.Duration;

/**
 * Throttles compaction. While the member applies writes, it pauses after each batch, which leaves
 * CPU and disk to those writes.
 *
 * @param batchLimit the number of records in a batch; at least 1
 * @param pause the pause after a batch, or zero for none
 */
public record CompactionThrottle(int batchLimit, Duration pause) {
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
}
