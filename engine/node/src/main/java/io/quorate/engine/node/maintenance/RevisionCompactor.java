package io.quorate.engine.node.maintenance;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.MaintenanceConfig.AutoCompaction;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Retains a fixed number of revisions, and compacts every five minutes. */
final class RevisionCompactor extends AutoCompactor {
    private static final Duration INTERVAL = Duration.ofMinutes(5);

    private final long retained;
    private long lastRevision;

    RevisionCompactor(AutoCompaction.Revisions setting, Host host, LongSupplier nanoTime) {
        super(
                host,
                nanoTime,
                "revision",
                LogFields.of("revision-compaction-retention", setting.retained()));
        retained = setting.retained();
    }

    @Override
    Duration interval() {
        return INTERVAL;
    }

    @Override
    long dueRevision(long current) {
        long revision = current - retained;
        return revision <= 0 || revision == lastRevision ? NONE : revision;
    }

    @Override
    void onCompacted(long revision) {
        lastRevision = revision;
    }

    @Override
    void afterTick(long current) {}
}
