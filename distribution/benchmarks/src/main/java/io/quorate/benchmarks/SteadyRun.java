package io.quorate.benchmarks;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Clusters of which little is asked: a {@link SteadyLoad} after starts and restarts, or nothing.
 */
final class SteadyRun {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long BETWEEN_RESTARTS_MILLIS = 2_000;

    private static final int REVISIONS_OF_A_KEY = 10;

    private SteadyRun() {}

    /** Starts a cluster for each rate. The warm-up counts from the start of its first process. */
    static void fromTheStart(Options options, Options.Server server, Report report)
            throws IOException {
        for (Setup setup : options.setups()) {
            long begin = System.nanoTime();
            try (Cluster cluster = new Cluster(options, server);
                    SteadyLoad load = new SteadyLoad(setup, cluster.ports(options), begin)) {
                Pause.until(begin + options.warmUp().toNanos());
                long cpu = cluster.cpuNanos();
                Pause.millis(options.duration().toMillis());
                cpu = cluster.cpuNanos() - cpu;
                load.end();
                if (load.repeated() > 0) {
                    throw new IOException(
                            server.name() + " failed " + Setup.count(load.repeated(), "call"));
                }
                int first = (int) options.warmUp().toSeconds();
                String name = server.name();
                String title = title(options, setup);
                Histogram puts = load.puts.from(first);
                report.addQuantiles(name, "put", title, puts);
                report.addQuantiles(name, "range", title, load.reads.from(first));
                report.addQuantiles(name, "event", title, load.events.from(first));
                report.add(
                        name,
                        "members",
                        title,
                        Report.Metric.CPU,
                        cpu / 2e3 / Math.max(1, puts.count()));
                report.add(
                        name, "members", title, Report.Metric.RSS, mebibytesEach(cluster, options));
                report.addCourse(name, title, load.puts.moments());
            }
        }
    }

    /** Stops and starts one member after the other, and counts from the first stop on. */
    static void rollingRestart(Options options, Options.Server server, Report report)
            throws IOException {
        long begin = System.nanoTime();
        try (Cluster cluster = new Cluster(options, server);
                SteadyLoad load = new SteadyLoad(options.setup(), cluster.ports(options), begin)) {
            Pause.until(begin + options.warmUp().toNanos());
            int firstStop = load.puts.second(System.nanoTime());
            for (int member = 0; member < options.members(); member++) {
                if (member > 0) Pause.millis(BETWEEN_RESTARTS_MILLIS);
                cluster.process(member).close();
                cluster.restart(member);
                load.connect(member);
            }
            int allBack = load.puts.second(System.nanoTime()) + 1;
            Pause.millis(options.duration().toMillis());
            load.end();
            String title = title(options, options.setup());
            addSlowCalls(report, server, "calls from the first stop on", title, load, firstStop);
            addSlowCalls(report, server, "calls after the last start", title, load, allBack);
            report.addCourse(server.name(), "rolling restart, " + title, load.puts.moments());
        }
    }

    private static void addSlowCalls(
            Report report,
            Options.Server server,
            String work,
            String title,
            SteadyLoad load,
            int second) {
        Histogram calls = load.puts.from(second);
        calls.add(load.reads.from(second));
        report.add(
                server.name(), work, title, Report.Metric.SLOW_CALLS, calls.countAbove(SLOW_NANOS));
        report.add(server.name(), work, title, Report.Metric.MAX, calls.max() / 1e3);
    }

    /**
     * Fetches a snapshot from the leader after a third of the time, and compacts after two. In an
     * open loop no gap between answers is longer than the longest call, but for the pause between
     * two calls.
     */
    static void underUpkeep(Options options, Options.Server server, Report report)
            throws IOException {
        int revisions = options.setup().keys();
        Setup setup = options.setup().withKeys(Math.max(1, revisions / REVISIONS_OF_A_KEY));
        String title = Setup.count(revisions, "revision") + ", " + title(options, setup);
        long third = options.duration().toNanos() / 3;
        try (Cluster cluster = new Cluster(options, server);
                Connections leader =
                        new Connections(cluster.member(cluster.leader()).clientPort(), 1)) {
            Calls.fill(leader, setup, revisions);
            long counted = System.nanoTime() + options.warmUp().toNanos();
            try (SteadyLoad load =
                    new SteadyLoad(setup, cluster.ports(options), System.nanoTime())) {
                Span snapshot =
                        during(
                                "the snapshot",
                                load,
                                counted + third,
                                () -> SnapshotRun.fetch(leader));
                Span compaction =
                        during(
                                "the compaction",
                                load,
                                counted + 2 * third,
                                () -> UpkeepRun.COMPACTION.run(leader));
                Pause.until(counted + 3 * third);
                load.end();
                Span all = new Span("all", (int) options.warmUp().toSeconds(), Integer.MAX_VALUE);
                for (Span span : List.of(all, snapshot, compaction)) {
                    Histogram calls = load.puts.between(span.first, span.end);
                    calls.add(load.reads.between(span.first, span.end));
                    report.addQuantiles(server.name(), "calls in " + span.name, title, calls);
                }
                report.addCourse(server.name(), title, load.puts.moments());
            }
        }
    }

    /** Seconds of a timeline, without the one called end. */
    private record Span(String name, int first, int end) {}

    private static Span during(String name, SteadyLoad load, long dueNanos, Runnable work) {
        Pause.until(dueNanos);
        int first = load.puts.second(System.nanoTime());
        work.run();
        return new Span(name, first, load.puts.second(System.nanoTime()) + 1);
    }

    /** Measures what members take that nobody calls. */
    static void idle(Options options, Options.Server server, Report report) throws IOException {
        try (Cluster cluster = new Cluster(options, server)) {
            Pause.millis(options.warmUp().toMillis());
            long cpu = cluster.cpuNanos();
            Pause.millis(options.duration().toMillis());
            double millis = (cluster.cpuNanos() - cpu) / 1e6 / options.members();
            String title = "each of " + Setup.count(options.members(), "member");
            report.add(
                    server.name(),
                    "idle",
                    title,
                    Report.Metric.CPU_SHARE,
                    millis / options.duration().toSeconds());
            report.add(
                    server.name(),
                    "idle",
                    title,
                    Report.Metric.RSS,
                    mebibytesEach(cluster, options));
        }
    }

    private static double mebibytesEach(Cluster cluster, Options options) throws IOException {
        return cluster.residentBytes() / 1048576.0 / options.members();
    }

    private static String title(Options options, Setup setup) {
        return Setup.count(setup.members(), "member")
                + ", "
                + Setup.count(setup.rate(), "put")
                + "/s"
                + (options.busyLoops() == 0
                        ? ""
                        : ", " + Setup.count(options.busyLoops(), "busy loop"));
    }
}
