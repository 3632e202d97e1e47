package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;
import io.quorate.engine.settings.AutoCompaction;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * Retains the history of a time period. The revision is sampled ten times per period, or per hour
 * if the period is longer. After the first period, the state store is compacted to the revision of
 * one period ago; this repeats every period, or every hour. A failed compaction is retried at the
 * next sample.
 */
final class PeriodicCompactor extends AutoCompactor {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int SAMPLES_PER_COMPACTION = 10;

    private final Duration sampleInterval;
    private final int maxSamples;
    private final Deque<Long> revisionSamples = new ArrayDeque<>();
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
        sampleInterval = compactionInterval.dividedBy(SAMPLES_PER_COMPACTION);
        long intervalNanos = sampleInterval.toNanos();
        maxSamples = Math.toIntExact(period.toNanos() / intervalNanos) + 1;
        ticksBetweenCompactions = (period.toNanos() + intervalNanos - 1) / intervalNanos;
        recordSample(host.revision().getAsLong());
    }

    @Override
    Duration interval() {
        return sampleInterval;
    }

    @Override
    long dueRevision(long currentRevision) {
        long oldestRevision = revisionSamples.getFirst();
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
        recordSample(currentRevision);
    }

    private void recordSample(long revision) {
        revisionSamples.addLast(revision);
        if (revisionSamples.size() > maxSamples) {
            revisionSamples.removeFirst();
        }
    }
}
