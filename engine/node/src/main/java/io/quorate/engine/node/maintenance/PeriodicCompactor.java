package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;
import io.quorate.engine.settings.AutoCompaction;

import java.time.Duration;
import java.util.Deque;

/**
 * Retains the history of a time period. The revision is sampled ten times per period, or per hour
 * if the period is longer. After the first period, the state store is compacted to the revision of
 * one period ago; this repeats every period, or every hour. A failed compaction is retried at the
 * next sample. The period is one of {@link RunningTime}, which keeps the samples across restarts.
 */
final class PeriodicCompactor extends AutoCompactor {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int SAMPLES_PER_COMPACTION = 10;

    private final Duration sampleInterval;
    private final long periodNanos;
    private final RunningTime time;
    private final Deque<RunningTime.Sample> samples;
    private long lastCompactedRevision;
    private long nextCompactionTick;

    PeriodicCompactor(AutoCompaction.Periodic setting, Host host, RunningTime time) {
        super(
                host,
                time::nanos,
                "periodic",
                LogFields.of("compact-period", setting.period().toString()));
        Duration period = setting.period();
        Duration compactionInterval = period.compareTo(HOUR) > 0 ? HOUR : period;
        sampleInterval = compactionInterval.dividedBy(SAMPLES_PER_COMPACTION);
        periodNanos = period.toNanos();
        this.time = time;
        samples = time.samples();
        if (samples.isEmpty()) recordSample(host.revision().getAsLong());
    }

    @Override
    Duration interval() {
        return sampleInterval;
    }

    @Override
    long dueRevision(long currentRevision) {
        RunningTime.Sample oldest = samples.getFirst();
        boolean isDue =
                ticks() >= nextCompactionTick && time.nanos() - oldest.nanos() >= periodNanos;
        // After a crash, the state is behind the samples until the log has been replayed.
        long revision = oldest.revision();
        return isDue && revision != lastCompactedRevision && revision <= currentRevision
                ? revision
                : NONE;
    }

    @Override
    void onCompacted(long revision) {
        lastCompactedRevision = revision;
        nextCompactionTick = ticks() + SAMPLES_PER_COMPACTION;
    }

    @Override
    void afterTick(long currentRevision) {
        recordSample(currentRevision);
    }

    /** Adds a sample, and drops those that a newer one will have replaced at the next tick. */
    private void recordSample(long revision) {
        long now = time.nanos();
        samples.addLast(new RunningTime.Sample(now, revision));
        long cutoff = now + sampleInterval.toNanos() - periodNanos;
        while (samples.stream().skip(1).limit(1).anyMatch(second -> second.nanos() < cutoff)) {
            samples.removeFirst();
        }
    }
}
