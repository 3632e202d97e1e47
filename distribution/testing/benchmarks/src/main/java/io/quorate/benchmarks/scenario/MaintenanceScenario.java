package io.quorate.benchmarks.scenario;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.timing.Sleep;
import io.quorate.benchmarks.workload.UnaryLoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Measures puts before and during a maintenance operation on a large store: throughput, latency,
 * and the longest gap between responses.
 */
final class MaintenanceScenario implements BenchmarkRunner.Scenario {
    /** Compacts a history with ten revisions per key. */
    static final MaintenanceScenario COMPACTION =
            new MaintenanceScenario(
                    "compaction", 10, Rpcs.COMPACT, MaintenanceScenario::compactAllRequest);

    /** Defragments a store with one revision per key. */
    static final MaintenanceScenario DEFRAGMENTATION =
            new MaintenanceScenario(
                    "defragmentation", 1, Rpcs.DEFRAGMENT, connections -> new byte[0]);

    private static final long MIN_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int TIMEOUT_MINUTES = 10;

    private final String name;
    private final int revisionsPerKey;
    private final MethodDescriptor<byte[], byte[]> method;
    private final Function<GrpcConnections, byte[]> requestFactory;

    private MaintenanceScenario(
            String name,
            int revisionsPerKey,
            MethodDescriptor<byte[], byte[]> method,
            Function<GrpcConnections, byte[]> requestFactory) {
        this.name = name;
        this.revisionsPerKey = revisionsPerKey;
        this.method = method;
        this.requestFactory = requestFactory;
    }

    @Override
    public void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile =
                options.profile().withKeys(Math.max(1, options.profile().keys() / revisionsPerKey));
        String loadLabel =
                LoadProfile.pluralize(options.profile().keys(), "revision")
                        + ", "
                        + profile.displayName();
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections connections = cluster.connect(options, profile.connections())) {
            Rpcs.populate(connections, profile, options.profile().keys());
            UnaryLoadGenerator loadBefore = startPutLoad(profile, connections);
            Measurement baseline =
                    Measurement.measure(loadBefore, options.warmUp(), options.duration(), cluster);
            report.addLatencies(
                    server.name(), "put before the " + name, loadLabel, baseline.latencies());
            addGap(
                    report,
                    server.name(),
                    "put before the " + name,
                    loadLabel,
                    loadBefore.longestGapNanos());

            UnaryLoadGenerator loadDuring = startPutLoad(profile, connections);
            Measurement.runFor(loadDuring, options.warmUp());
            long start = System.nanoTime();
            loadDuring.startMeasuring();
            double millis = runOperation(connections);
            Sleep.until(start + MIN_WINDOW_NANOS);
            Histogram latencies = loadDuring.stopMeasuring();
            long longestGapNanos = loadDuring.longestGapNanos();
            double perSecond = latencies.count() * 1e9 / (System.nanoTime() - start);
            loadDuring.drain();
            report.addLatencies(server.name(), "put during the " + name, loadLabel, latencies);
            addGap(report, server.name(), "put during the " + name, loadLabel, longestGapNanos);
            report.add(
                    server.name(),
                    "put during the " + name,
                    loadLabel,
                    Report.Metric.RELATIVE_THROUGHPUT,
                    perSecond / baseline.requestsPerSecond());
            report.add(server.name(), name, loadLabel, Report.Metric.MILLIS, millis);
        }
    }

    private static UnaryLoadGenerator startPutLoad(
            LoadProfile profile, GrpcConnections connections) {
        return new UnaryLoadGenerator(
                Workload.Kind.PUT.create(profile), "put", profile, connections, 0);
    }

    /** Runs the maintenance operation and returns its duration in milliseconds. */
    double runOperation(GrpcConnections connections) {
        byte[] request = requestFactory.apply(connections);
        long start = System.nanoTime();
        CompletableFuture<byte[]> response =
                Rpcs.callAsync(connections.channelFor(0), method, request);
        response.orTimeout(TIMEOUT_MINUTES, TimeUnit.MINUTES).join();
        return (System.nanoTime() - start) / 1e6;
    }

    private static byte[] compactAllRequest(GrpcConnections connections) {
        return CompactionRequest.newBuilder()
                .setRevision(Rpcs.revision(connections.channelFor(0), false))
                .setPhysical(true)
                .build()
                .toByteArray();
    }

    private static void addGap(
            Report report, String server, String operation, String loadLabel, long nanos) {
        report.add(server, operation, loadLabel, Report.Metric.LONGEST_GAP, nanos / 1e6);
    }
}
