package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.timing.Sleep;
import io.quorate.benchmarks.workload.SteadyLoadGenerator;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Scenarios under light load: a {@link SteadyLoadGenerator} after start-up, during a rolling
 * restart or during maintenance, and an idle cluster.
 */
final class SteadyLoadScenarios {
    private static final long SLOW_REQUEST_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long BETWEEN_RESTARTS_MILLIS = 2_000;

    private static final int REVISIONS_PER_KEY = 10;

    private SteadyLoadScenarios() {}

    /** Starts a new cluster for each rate. The warm-up begins when the first process starts. */
    static void measureAfterStartup(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        for (LoadProfile profile : options.profiles()) {
            long start = System.nanoTime();
            try (ServerCluster cluster = new ServerCluster(options, server);
                    SteadyLoadGenerator load =
                            new SteadyLoadGenerator(profile, cluster.targetPorts(options), start)) {
                Sleep.until(start + options.warmUp().toNanos());
                long cpuNanos = cluster.cpuNanos();
                Sleep.millis(options.duration().toMillis());
                cpuNanos = cluster.cpuNanos() - cpuNanos;
                load.stop();
                if (load.retryCount() > 0) {
                    throw new IOException(
                            server.name()
                                    + " failed "
                                    + LoadProfile.pluralize(load.retryCount(), "request"));
                }
                int firstSecond = (int) options.warmUp().toSeconds();
                String name = server.name();
                String loadLabel = loadLabel(options, profile);
                Histogram putLatencies = load.putLatencies.latenciesFrom(firstSecond);
                report.addQuantiles(name, "put", loadLabel, putLatencies);
                report.addQuantiles(
                        name, "range", loadLabel, load.readLatencies.latenciesFrom(firstSecond));
                report.addQuantiles(
                        name, "event", loadLabel, load.eventLatencies.latenciesFrom(firstSecond));
                report.add(
                        name,
                        "members",
                        loadLabel,
                        Report.Metric.CPU_PER_REQUEST,
                        cpuNanos / 2e3 / Math.max(1, putLatencies.count()));
                report.add(
                        name,
                        "members",
                        loadLabel,
                        Report.Metric.RSS,
                        mebibytesPerMember(cluster, options));
                report.addTimeSeries(name, loadLabel, load.putLatencies.samples());
            }
        }
    }

    /** Restarts the members one at a time, and measures from the first stop onward. */
    static void measureRollingRestart(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        long start = System.nanoTime();
        try (ServerCluster cluster = new ServerCluster(options, server);
                SteadyLoadGenerator load =
                        new SteadyLoadGenerator(
                                options.profile(), cluster.targetPorts(options), start)) {
            Sleep.until(start + options.warmUp().toNanos());
            int firstStopSecond = load.putLatencies.secondOf(System.nanoTime());
            for (int member = 0; member < options.members(); member++) {
                if (member > 0) Sleep.millis(BETWEEN_RESTARTS_MILLIS);
                cluster.process(member).close();
                cluster.restart(member);
                load.connect(member);
            }
            int allRestartedSecond = load.putLatencies.secondOf(System.nanoTime()) + 1;
            Sleep.millis(options.duration().toMillis());
            load.stop();
            String loadLabel = loadLabel(options, options.profile());
            addSlowRequests(
                    report,
                    server,
                    "requests since the first stop",
                    loadLabel,
                    load,
                    firstStopSecond);
            addSlowRequests(
                    report,
                    server,
                    "requests after the last start",
                    loadLabel,
                    load,
                    allRestartedSecond);
            report.addTimeSeries(
                    server.name(), "rolling restart, " + loadLabel, load.putLatencies.samples());
        }
    }

    private static void addSlowRequests(
            Report report,
            BenchmarkOptions.Server server,
            String operation,
            String loadLabel,
            SteadyLoadGenerator load,
            int second) {
        Histogram latencies = load.putLatencies.latenciesFrom(second);
        latencies.add(load.readLatencies.latenciesFrom(second));
        report.add(
                server.name(),
                operation,
                loadLabel,
                Report.Metric.SLOW_REQUESTS,
                latencies.countAbove(SLOW_REQUEST_THRESHOLD_NANOS));
        report.add(server.name(), operation, loadLabel, Report.Metric.MAX, latencies.max() / 1e3);
    }

    /**
     * Downloads a snapshot from the leader after one third of the duration, and compacts after two
     * thirds. In an open loop, the maximum latency plus the send interval bounds the longest gap
     * between responses.
     */
    static void measureDuringMaintenance(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        int revisions = options.profile().keys();
        LoadProfile profile =
                options.profile().withKeys(Math.max(1, revisions / REVISIONS_PER_KEY));
        String loadLabel =
                LoadProfile.pluralize(revisions, "revision") + ", " + loadLabel(options, profile);
        long thirdOfDuration = options.duration().toNanos() / 3;
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections leaderConnections =
                        new GrpcConnections(
                                cluster.member(cluster.awaitLeader()).clientPort(), 1)) {
            Rpcs.populate(leaderConnections, profile, revisions);
            long measureStartNanos = System.nanoTime() + options.warmUp().toNanos();
            try (SteadyLoadGenerator load =
                    new SteadyLoadGenerator(
                            profile, cluster.targetPorts(options), System.nanoTime())) {
                Span snapshot =
                        runTaskAt(
                                "the snapshot",
                                load,
                                measureStartNanos + thirdOfDuration,
                                () -> SnapshotScenario.downloadSnapshot(leaderConnections));
                Span compaction =
                        runTaskAt(
                                "the compaction",
                                load,
                                measureStartNanos + 2 * thirdOfDuration,
                                () ->
                                        MaintenanceScenario.COMPACTION.runOperation(
                                                leaderConnections));
                Sleep.until(measureStartNanos + 3 * thirdOfDuration);
                load.stop();
                Span wholeRun =
                        new Span(
                                "the whole run",
                                (int) options.warmUp().toSeconds(),
                                Integer.MAX_VALUE);
                for (Span span : List.of(wholeRun, snapshot, compaction)) {
                    Histogram latencies =
                            load.putLatencies.latenciesBetween(span.startSecond, span.endSecond);
                    latencies.add(
                            load.readLatencies.latenciesBetween(span.startSecond, span.endSecond));
                    report.addQuantiles(
                            server.name(), "requests during " + span.name, loadLabel, latencies);
                }
                report.addTimeSeries(server.name(), loadLabel, load.putLatencies.samples());
            }
        }
    }

    /** A range of seconds in a timeline; {@code endSecond} is exclusive. */
    private record Span(String name, int startSecond, int endSecond) {}

    private static Span runTaskAt(
            String name, SteadyLoadGenerator load, long dueNanos, Runnable task) {
        Sleep.until(dueNanos);
        int startSecond = load.putLatencies.secondOf(System.nanoTime());
        task.run();
        return new Span(name, startSecond, load.putLatencies.secondOf(System.nanoTime()) + 1);
    }

    /** Measures the CPU time and memory of members without clients. */
    static void measureIdle(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            Sleep.millis(options.warmUp().toMillis());
            long cpuNanos = cluster.cpuNanos();
            Sleep.millis(options.duration().toMillis());
            double millis = (cluster.cpuNanos() - cpuNanos) / 1e6 / options.members();
            String loadLabel = "each of " + LoadProfile.pluralize(options.members(), "member");
            report.add(
                    server.name(),
                    "idle",
                    loadLabel,
                    Report.Metric.CPU_UTILIZATION,
                    millis / options.duration().toSeconds());
            report.add(
                    server.name(),
                    "idle",
                    loadLabel,
                    Report.Metric.RSS,
                    mebibytesPerMember(cluster, options));
        }
    }

    private static double mebibytesPerMember(ServerCluster cluster, BenchmarkOptions options)
            throws IOException {
        return cluster.residentBytes() / 1048576.0 / options.members();
    }

    private static String loadLabel(BenchmarkOptions options, LoadProfile profile) {
        return LoadProfile.pluralize(profile.members(), "member")
                + ", "
                + LoadProfile.pluralize(profile.rate(), "put")
                + "/s"
                + (options.busyLoops() == 0
                        ? ""
                        : ", " + LoadProfile.pluralize(options.busyLoops(), "busy loop"));
    }
}
