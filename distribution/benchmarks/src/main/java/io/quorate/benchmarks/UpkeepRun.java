package io.quorate.benchmarks;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.CompactionRequest;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Puts without and under the upkeep of a large store: throughput, latencies, and the longest time
 * in which no client had an answer.
 */
final class UpkeepRun implements Rounds.Round {
    /** Compaction of a history that has ten revisions of each key. */
    static final UpkeepRun COMPACTION =
            new UpkeepRun("compaction", 10, Calls.COMPACT, UpkeepRun::allRevisions);

    /** Defragmentation of a store that has one revision of each key. */
    static final UpkeepRun DEFRAGMENTATION =
            new UpkeepRun("defragmentation", 1, Calls.DEFRAGMENT, connections -> new byte[0]);

    private static final long LEAST_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MINUTES_MAX = 10;

    private final String name;
    private final int versions;
    private final MethodDescriptor<byte[], byte[]> method;
    private final Function<Connections, byte[]> request;

    private UpkeepRun(
            String name,
            int versions,
            MethodDescriptor<byte[], byte[]> method,
            Function<Connections, byte[]> request) {
        this.name = name;
        this.versions = versions;
        this.method = method;
        this.request = request;
    }

    @Override
    public void measure(Options options, Options.Server server, Report report) throws IOException {
        Setup setup = options.setup().withKeys(Math.max(1, options.setup().keys() / versions));
        String title = Setup.count(options.setup().keys(), "revision") + ", " + setup.title();
        try (Cluster cluster = new Cluster(options, server);
                Connections connections = cluster.connect(options, setup.connections())) {
            Calls.fill(connections, setup, options.setup().keys());
            Load calm = puts(setup, connections);
            Measurement without =
                    Measurement.of(calm, options.warmUp(), options.duration(), cluster);
            report.addLatencies(
                    server.name(), "put before the " + name, title, without.latencies());
            gap(report, server.name(), "put before the " + name, title, calm.longestGapNanos());

            Load under = puts(setup, connections);
            Measurement.pass(under, options.warmUp());
            long begin = System.nanoTime();
            under.measure();
            double millis = run(connections);
            Pause.until(begin + LEAST_NANOS);
            Histogram latencies = under.end();
            long gap = under.longestGapNanos();
            double perSecond = latencies.count() * 1e9 / (System.nanoTime() - begin);
            under.drain();
            report.addLatencies(server.name(), "put in the " + name, title, latencies);
            gap(report, server.name(), "put in the " + name, title, gap);
            report.add(
                    server.name(),
                    "put in the " + name,
                    title,
                    Report.Metric.SHARE,
                    perSecond / without.perSecond());
            report.add(server.name(), name, title, Report.Metric.MILLIS, millis);
        }
    }

    private static Load puts(Setup setup, Connections connections) {
        return new Load(Workload.Kind.PUT.create(setup), "put", setup, connections, 0);
    }

    /** How long it took, in milliseconds. */
    double run(Connections connections) {
        byte[] asked = request.apply(connections);
        long begin = System.nanoTime();
        CompletableFuture<byte[]> done = Calls.send(connections.of(0), method, asked);
        done.orTimeout(MINUTES_MAX, TimeUnit.MINUTES).join();
        return (System.nanoTime() - begin) / 1e6;
    }

    private static byte[] allRevisions(Connections connections) {
        return CompactionRequest.newBuilder()
                .setRevision(Calls.revision(connections.of(0), false))
                .setPhysical(true)
                .build()
                .toByteArray();
    }

    private static void gap(Report report, String server, String work, String title, long nanos) {
        report.add(server, work, title, Report.Metric.GAP, nanos / 1e6);
    }
}
