package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.MaintenanceConfig.AutoCompaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Retains the history of a time period. The revision is sampled ten times per period, or per hour
 * if the period is longer. After the first period, the state is compacted to the revision of one
 * period ago; this repeats every period, or every hour. A failed compaction is retried at the next
 * sample.
 */
final class PeriodicCompactor extends AutoCompactor {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int SAMPLES_PER_COMPACTION = 10;

    private final Duration interval;
    private final int maxSamples;
    private final Deque<Long> samples = new ArrayDeque<>();
    private long lastCompactedRevision;
    private long lastCompactionTick;

    private long ticksBetweenCompactions;

    PeriodicCompactor(AutoCompaction.Periodic setting, Host host, LongSupplier nanoTime) {
        super(
                host,
                nanoTime,
                "periodic",
                LogFields.of("compact-period", setting.period().toString()));
        Duration period = setting.period();
        Duration compactionInterval = period.compareTo(HOUR) > 0 ? HOUR : period;
        interval = compactionInterval.dividedBy(SAMPLES_PER_COMPACTION);
        long intervalNanos = interval.toNanos();
        maxSamples = Math.toIntExact(period.toNanos() / intervalNanos) + 1;
        ticksBetweenCompactions = (period.toNanos() + intervalNanos - 1) / intervalNanos;
        sample(host.revision().getAsLong());
    }

    @Override
    Duration interval() {
        return interval;
    }

    @Override
    long dueRevision(long currentRevision) {
        long oldestRevision = samples.getFirst();
        if (ticks() - lastCompactionTick < ticksBetweenCompactions
                || oldestRevision == lastCompactedRevision) {
            return NONE;
        }
        ticksBetweenCompactions = SAMPLES_PER_COMPACTION;
        return oldestRevision;
    }

    @Override
    void onCompacted(long revision) {
        lastCompactedRevision = revision;
        lastCompactionTick = ticks();
    }

    @Override
    void afterTick(long currentRevision) {
        sample(currentRevision);
    }

    private void sample(long revision) {
        samples.addLast(revision);
        if (samples.size() > maxSamples) {
            samples.removeFirst();
        }
    }
}
