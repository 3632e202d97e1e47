package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.BusyLoops;
import io.quorate.benchmarks.report.ProgressDisplay;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;

/**
 * Runs a scenario against each server in alternating rounds, so that drift in machine performance
 * affects all servers equally.
 */
public final class BenchmarkRunner {
    /** Measures one server for one round, in new processes. */
    @FunctionalInterface
    public interface Scenario {
        void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
                throws IOException;
    }

    private BenchmarkRunner() {}

    public static Report run(BenchmarkOptions options, Scenario scenario, ProgressDisplay progress)
            throws IOException {
        Report report = new Report(options.serverNames());
        long start = System.nanoTime();
        for (int i = 0; i < options.rounds(); i++) {
            if (i > 0 && !nextRoundFitsInBudget(i, System.nanoTime() - start, options)) {
                int skippedRounds = options.rounds() - i;
                progress.skip(
                        skippedRounds * options.servers().size() * options.estimatedRoundSeconds());
                break;
            }
            for (BenchmarkOptions.Server server : options.serversInRound(i)) {
                String stepDescription =
                        String.format(
                                "%s, round %d of %d, %s",
                                options.mode().command(), i + 1, options.rounds(), server.name());
                progress.startStep(options.estimatedRoundSeconds(), stepDescription);
                try (var _ = new BusyLoops(options.busyLoops())) {
                    scenario.measure(options, server, report);
                }
            }
        }
        return report;
    }

    /** Returns whether another round of average length fits in the time budget. */
    private static boolean nextRoundFitsInBudget(
            int completedRounds, long elapsedNanos, BenchmarkOptions options) {
        return options.timeBudget()
                .map(budget -> elapsedNanos + elapsedNanos / completedRounds <= budget.toNanos())
                .orElse(true);
    }

    /** Returns the scenario that implements a command. */
    public static Scenario scenarioFor(BenchmarkOptions.Mode mode) {
        return switch (mode) {
            case LOAD, JSON -> LoadScenarios::measure;
            case PRODUCTION -> ProductionScenario::measure;
            case STEADY -> SteadyLoadScenarios::measureAfterStartup;
            case RESTART -> SteadyLoadScenarios::measureRollingRestart;
            case GAP -> SteadyLoadScenarios::measureDuringMaintenance;
            case IDLE -> SteadyLoadScenarios::measureIdle;
            case FSYNCS -> LoadScenarios::measureFsyncs;
            case WATCH -> LoadScenarios::measureWatch;
            case PROXY -> ProxyScenario::measure;
            case KEEPALIVE -> LoadScenarios::measureKeepAlive;
            case V2 -> LoadScenarios::measureV2;
            case NEIGHBOUR -> NoisyNeighbourScenario::measure;
            case SNAPSHOT -> SnapshotScenario::measure;
            case BACKUP -> new BackupScenario();
            case START, MEMORY -> StartupScenario::measure;
            case FAILOVER -> FailoverScenario::measure;
            case CATCH_UP -> CatchUpScenario::measure;
            case TAKEOVER -> TakeoverScenario::measure;
            case COMPACTION -> MaintenanceScenario.COMPACTION;
            case DEFRAGMENTATION -> MaintenanceScenario.DEFRAGMENTATION;
            case OVERLOAD -> OverloadScenario::measure;
            case LIST -> CapacityScenarios::measureLists;
            case KEY_CAPACITY -> CapacityScenarios::measureKeys;
            case CONNECTION_CAPACITY -> CapacityScenarios::measureConnections;
            case FOOTPRINT -> CapacityScenarios::measureFootprint;
            case DISK_STALL -> DiskStallScenario::measure;
        };
    }
}
