package io.quorate.engine.node.maintenance;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.settings.AutoCompaction;
import io.quorate.engine.settings.Configuration;
import io.quorate.spi.storage.StorageException;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Schedules automatic compaction and the periodic corruption checks, each on its own ticker. Their
 * periods are those of the {@link RunningTime}.
 */
public final class PeriodicTasks implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final List<Ticker.Handle> tickHandles = new ArrayList<>();

    /**
     * Starts the configured tasks.
     *
     * @param timeFile keeps the running time across restarts
     * @param hasLeader whether this member knows a leader
     * @param isLeader whether this member is the leader; only the leader checks the voters
     * @param isReplica whether this member is a replica, which checks itself
     * @param onCorruptReplica stops the member
     */
    public PeriodicTasks(
            Configuration config,
            Optional<Path> timeFile,
            AutoCompactor.Host compactionHost,
            BackendQuota quota,
            StateMemoryLimit memory,
            CorruptionChecker checker,
            BooleanSupplier hasLeader,
            BooleanSupplier isLeader,
            BooleanSupplier isReplica,
            Consumer<Throwable> onCorruptReplica,
            LongSupplier nanoTime,
            Ticker systemTicker) {
        var time = new RunningTime(timeFile, nanoTime, systemTicker);
        switch (config.get(AUTO_COMPACTION_RETENTION)) {
            case AutoCompaction.Off off -> {}
            case AutoCompaction.Periodic periodic ->
                    start(time, new PeriodicCompactor(periodic, compactionHost, time));
            case AutoCompaction.Revisions revisions ->
                    start(time, new RevisionCompactor(revisions, compactionHost, nanoTime));
            case AutoCompaction.Bounded(AutoCompaction.Periodic periodic) -> {
                start(time, new PeriodicCompactor(periodic, compactionHost, time));
                // A follower can have less space than the leader. A replica raises no alarm.
                var host =
                        new AutoCompactor.Host(
                                compactionHost.revision(),
                                () -> hasLeader.getAsBoolean() && !isReplica.getAsBoolean(),
                                compactionHost.compact());
                start(time, new SpaceCompactor(memory.space(), host, nanoTime));
                if (quota.maxBytes() >= 0) {
                    start(time, new SpaceCompactor(quota.space(), host, nanoTime));
                }
            }
        }
        CorruptCheck corruptionCheck = CorruptCheck.of(config);
        start(time, corruptionCheck.period(), isLeader, checker::periodicCheck);
        start(time, corruptionCheck.compactionPeriod(), isLeader, checker::compactionCheck);
        if (config.get(REPLICA)) {
            Consumer<Boolean> replicaCheck =
                    compactionHash -> {
                        try {
                            checker.replicaCheck(compactionHash);
                        } catch (StorageException.CorruptionException e) {
                            onCorruptReplica.accept(e);
                        }
                    };
            start(time, corruptionCheck.period(), isReplica, () -> replicaCheck.accept(false));
            start(
                    time,
                    corruptionCheck.compactionPeriod(),
                    isReplica,
                    () -> replicaCheck.accept(true));
        }
        if (tickHandles.isEmpty() || timeFile.isEmpty()) return;
        tickHandles.add(systemTicker.start(RunningTime.RESOLUTION, time::saveIfDue));
        tickHandles.add(time::close);
    }

    private void start(Ticker ticker, AutoCompactor compactor) {
        tickHandles.add(ticker.start(compactor.interval(), compactor::tick));
    }

    private void start(
            Ticker ticker, Duration period, BooleanSupplier isDue, Runnable corruptionCheck) {
        if (period.isZero()) {
            return;
        }
        tickHandles.add(
                ticker.start(
                        period,
                        () -> {
                            if (isDue.getAsBoolean()) {
                                runCheck(corruptionCheck);
                            }
                        }));
    }

    /** Logs a failed check instead of throwing, which would cancel the schedule. */
    private static void runCheck(Runnable corruptionCheck) {
        try {
            corruptionCheck.run();
        } catch (RuntimeException e) {
            LOG.log(
                    WARNING,
                    "failed to check hash KV",
                    LogFields.of("error", String.valueOf(e.getMessage())));
        }
    }

    @Override
    public void close() {
        tickHandles.forEach(Ticker.Handle::close);
    }
}
