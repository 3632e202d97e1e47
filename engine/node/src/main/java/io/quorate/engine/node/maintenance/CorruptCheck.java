package io.quorate.engine.node.maintenance;

import static io.quorate.engine.settings.FeatureSettings.COMPACT_HASH_CHECK_TIME;
import static io.quorate.engine.settings.FeatureSettings.CORRUPT_CHECK_TIME;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;

import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.FeatureGate;

import java.time.Duration;
import java.util.Set;

/**
 * The schedule of corruption checks.
 *
 * @param initial whether to compare hashes at startup, and fail if they differ
 * @param period the interval at which the leader compares current hashes; zero to disable
 * @param compactionPeriod the interval at which the leader compares compaction hashes; zero to
 *     disable
 */
public record CorruptCheck(boolean initial, Duration period, Duration compactionPeriod) {
    /** Reads the settings. */
    public static CorruptCheck of(Configuration config) {
        Set<FeatureGate> gates = config.get(FEATURE_GATES);
        Duration period = config.get(CORRUPT_CHECK_TIME);
        return new CorruptCheck(
                gates.contains(FeatureGate.INITIAL_CORRUPT_CHECK),
                period.isNegative() ? Duration.ZERO : period,
                gates.contains(FeatureGate.COMPACT_HASH_CHECK)
                        ? config.get(COMPACT_HASH_CHECK_TIME)
                        : Duration.ZERO);
    }
}
