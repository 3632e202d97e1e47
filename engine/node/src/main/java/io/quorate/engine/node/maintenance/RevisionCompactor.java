package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;
import io.quorate.engine.settings.AutoCompaction;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Retains a fixed number of revisions, and compacts every five minutes. */
final class RevisionCompactor extends AutoCompactor {
    private static final Duration INTERVAL = Duration.ofMinutes(5);

    private final long retainedRevisions;
    private long lastCompactedRevision;

    RevisionCompactor(AutoCompaction.Revisions setting, Host host, LongSupplier nanoTime) {
        super(
                host,
                nanoTime,
                "revision",
                LogFields.of("revision-compaction-retention", setting.retainedRevisions()));
        retainedRevisions = setting.retainedRevisions();
    }

    @Override
    Duration interval() {
        return INTERVAL;
    }

    @Override
    long dueRevision(long currentRevision) {
        long revision = currentRevision - retainedRevisions;
        return revision <= 0 || revision == lastCompactedRevision ? NONE : revision;
    }

    @Override
    void onCompacted(long revision) {
        lastCompactedRevision = revision;
    }

    @Override
    void afterTick(long currentRevision) {}
}
