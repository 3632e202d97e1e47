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
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long BETWEEN_RESTARTS_MILLIS = 2_000;

    private static final int REVISIONS_PER_KEY = 10;

    private SteadyLoadScenarios() {}

    /** Starts a new cluster for each rate. The warm-up begins when the first process starts. */
    static void afterStartup(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        for (LoadProfile profile : options.profiles()) {
            long start = System.nanoTime();
            try (ServerCluster cluster = new ServerCluster(options, server);
                    SteadyLoadGenerator load =
                            new SteadyLoadGenerator(profile, cluster.targetPorts(options), start)) {
                Sleep.until(start + options.warmUp().toNanos());
                long cpu = cluster.cpuNanos();
                Sleep.millis(options.duration().toMillis());
                cpu = cluster.cpuNanos() - cpu;
                load.stop();
                if (load.retries() > 0) {
                    throw new IOException(
                            server.name()
                                    + " failed "
                                    + LoadProfile.pluralize(load.retries(), "request"));
                }
                int firstSecond = (int) options.warmUp().toSeconds();
                String name = server.name();
                String title = title(options, profile);
                Histogram puts = load.puts.from(firstSecond);
                report.addQuantiles(name, "put", title, puts);
                report.addQuantiles(name, "range", title, load.reads.from(firstSecond));
                report.addQuantiles(name, "event", title, load.events.from(firstSecond));
                report.add(
                        name,
                        "members",
                        title,
                        Report.Metric.CPU,
                        cpu / 2e3 / Math.max(1, puts.count()));
                report.add(
                        name,
                        "members",
                        title,
                        Report.Metric.RSS,
                        mebibytesPerMember(cluster, options));
                report.addTimeSeries(name, title, load.puts.samples());
            }
        }
    }

    /** Restarts the members one at a time, and measures from the first stop onward. */
    static void rollingRestart(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        long start = System.nanoTime();
        try (ServerCluster cluster = new ServerCluster(options, server);
                SteadyLoadGenerator load =
                        new SteadyLoadGenerator(
                                options.profile(), cluster.targetPorts(options), start)) {
            Sleep.until(start + options.warmUp().toNanos());
            int firstStop = load.puts.secondOf(System.nanoTime());
            for (int member = 0; member < options.members(); member++) {
                if (member > 0) Sleep.millis(BETWEEN_RESTARTS_MILLIS);
                cluster.process(member).close();
                cluster.restart(member);
                load.connect(member);
            }
            int allRestarted = load.puts.secondOf(System.nanoTime()) + 1;
            Sleep.millis(options.duration().toMillis());
            load.stop();
            String title = title(options, options.profile());
            addSlowRequests(
                    report, server, "requests since the first stop", title, load, firstStop);
            addSlowRequests(
                    report, server, "requests after the last start", title, load, allRestarted);
            report.addTimeSeries(server.name(), "rolling restart, " + title, load.puts.samples());
        }
    }

    private static void addSlowRequests(
            Report report,
            BenchmarkOptions.Server server,
            String operation,
            String title,
            SteadyLoadGenerator load,
            int second) {
        Histogram latencies = load.puts.from(second);
        latencies.add(load.reads.from(second));
        report.add(
                server.name(),
                operation,
                title,
                Report.Metric.SLOW_REQUESTS,
                latencies.countAbove(SLOW_NANOS));
        report.add(server.name(), operation, title, Report.Metric.MAX, latencies.max() / 1e3);
    }

    /**
     * Downloads a snapshot from the leader after one third of the duration, and compacts after two
     * thirds. In an open loop, the maximum latency plus the send interval bounds the longest gap
     * between responses.
     */
    static void duringMaintenance(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        int revisions = options.profile().keys();
        LoadProfile profile =
                options.profile().withKeys(Math.max(1, revisions / REVISIONS_PER_KEY));
        String title =
                LoadProfile.pluralize(revisions, "revision") + ", " + title(options, profile);
        long thirdOfDuration = options.duration().toNanos() / 3;
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections leader =
                        new GrpcConnections(
                                cluster.member(cluster.awaitLeader()).clientPort(), 1)) {
            Rpcs.populate(leader, profile, revisions);
            long measureStartNanos = System.nanoTime() + options.warmUp().toNanos();
            try (SteadyLoadGenerator load =
                    new SteadyLoadGenerator(
                            profile, cluster.targetPorts(options), System.nanoTime())) {
                Span snapshot =
                        during(
                                "the snapshot",
                                load,
                                measureStartNanos + thirdOfDuration,
                                () -> SnapshotScenario.download(leader));
                Span compaction =
                        during(
                                "the compaction",
                                load,
                                measureStartNanos + 2 * thirdOfDuration,
                                () -> MaintenanceScenario.COMPACTION.run(leader));
                Sleep.until(measureStartNanos + 3 * thirdOfDuration);
                load.stop();
                Span all =
                        new Span(
                                "the whole run",
                                (int) options.warmUp().toSeconds(),
                                Integer.MAX_VALUE);
                for (Span span : List.of(all, snapshot, compaction)) {
                    Histogram latencies = load.puts.between(span.first, span.end);
                    latencies.add(load.reads.between(span.first, span.end));
                    report.addQuantiles(
                            server.name(), "requests during " + span.name, title, latencies);
                }
                report.addTimeSeries(server.name(), title, load.puts.samples());
            }
        }
    }

    /** A range of seconds in a timeline; {@code end} is exclusive. */
    private record Span(String name, int first, int end) {}

    private static Span during(
            String name, SteadyLoadGenerator load, long dueNanos, Runnable task) {
        Sleep.until(dueNanos);
        int first = load.puts.secondOf(System.nanoTime());
        task.run();
        return new Span(name, first, load.puts.secondOf(System.nanoTime()) + 1);
    }

    /** Measures the CPU time and memory of members without clients. */
    static void idle(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            Sleep.millis(options.warmUp().toMillis());
            long cpu = cluster.cpuNanos();
            Sleep.millis(options.duration().toMillis());
            double millis = (cluster.cpuNanos() - cpu) / 1e6 / options.members();
            String title = "each of " + LoadProfile.pluralize(options.members(), "member");
            report.add(
                    server.name(),
                    "idle",
                    title,
                    Report.Metric.CPU_UTILIZATION,
                    millis / options.duration().toSeconds());
            report.add(
                    server.name(),
                    "idle",
                    title,
                    Report.Metric.RSS,
                    mebibytesPerMember(cluster, options));
        }
    }

    private static double mebibytesPerMember(ServerCluster cluster, BenchmarkOptions options)
            throws IOException {
        return cluster.residentBytes() / 1048576.0 / options.members();
    }

    private static String title(BenchmarkOptions options, LoadProfile profile) {
        return LoadProfile.pluralize(profile.members(), "member")
                + ", "
                + LoadProfile.pluralize(profile.rate(), "put")
                + "/s"
                + (options.busyLoops() == 0
                        ? ""
                        : ", " + LoadProfile.pluralize(options.busyLoops(), "busy loop"));
    }
}
