package io.quorate.benchmarks.scenario;

import com.google.protobuf.ByteString;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.workload.PrecomputedWorkload;
import io.quorate.benchmarks.workload.UnaryLoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Measures puts with and without a noisy neighbour that sends requests at ten times its rate limit.
 * The limit is set through an environment variable, so a server without rate limits only logs a
 * warning.
 */
final class NoisyNeighbourScenario {
    private static final String PREFIX = "/neighbour/";
    private static final int RATE_LIMIT = 1_000;
    private static final int OVERLOAD_FACTOR = 10;
    private static final int NEIGHBOUR_CLIENTS = 200;
    private static final int WINDOWS = 5;
    private static final List<String> RATE_LIMIT_COMMAND_PREFIX =
            List.of("env", "ETCD_LIMITS=prefix:" + PREFIX + " requests=" + RATE_LIMIT);

    private NoisyNeighbourScenario() {}

    /**
     * Alternates short windows, so that background activity on the machine affects both cases
     * equally.
     */
    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        try (ServerCluster cluster =
                        new ServerCluster(
                                options,
                                server,
                                RATE_LIMIT_COMMAND_PREFIX,
                                options.members(),
                                options.members());
                GrpcConnections connections = cluster.connect(options, profile.connections());
                GrpcConnections neighbourConnections =
                        cluster.connect(options, profile.connections())) {
            measurePuts(profile, connections, options.warmUp());
            Histogram withoutNeighbour = new Histogram();
            Histogram withNeighbour = new Histogram();
            for (int window = 0; window < WINDOWS; window++) {
                withoutNeighbour.add(measurePuts(profile, connections, options.duration()));
                UnaryLoadGenerator neighbourLoad = startNeighbour(profile, neighbourConnections);
                withNeighbour.add(measurePuts(profile, connections, options.duration()));
                neighbourLoad.stopMeasuring();
                neighbourLoad.drain();
            }
            double seconds = WINDOWS * options.duration().toSeconds();
            String serverName = server.name();
            for (var entry :
                    Map.of("without", withoutNeighbour, "with", withNeighbour).entrySet()) {
                String operation = "put " + entry.getKey() + " a neighbour";
                double rate = entry.getValue().count() / seconds;
                report.add(
                        serverName,
                        operation,
                        profile.displayName(),
                        Report.Metric.REQUESTS_PER_SECOND,
                        rate);
                report.addLatencies(serverName, operation, profile.displayName(), entry.getValue());
            }
            double relativeThroughput = withNeighbour.count() / (double) withoutNeighbour.count();
            report.add(
                    serverName,
                    "put with a neighbour",
                    profile.displayName(),
                    Report.Metric.RELATIVE_THROUGHPUT,
                    relativeThroughput);
        }
    }

    private static Histogram measurePuts(
            LoadProfile profile, GrpcConnections connections, Duration duration)
            throws IOException {
        UnaryLoadGenerator putLoad =
                new UnaryLoadGenerator(
                        Workload.Kind.PUT.create(profile), "put", profile, connections, 0);
        putLoad.startMeasuring();
        Measurement.runFor(putLoad, duration);
        Histogram latencies = putLoad.stopMeasuring();
        putLoad.drain();
        return latencies;
    }

    private static UnaryLoadGenerator startNeighbour(
            LoadProfile profile, GrpcConnections connections) {
        LoadProfile neighbourProfile =
                new LoadProfile(
                        profile.connections(),
                        NEIGHBOUR_CLIENTS,
                        profile.keyBytes(),
                        profile.valueBytes(),
                        profile.keys(),
                        OVERLOAD_FACTOR * RATE_LIMIT,
                        profile.members());
        Workload workload =
                PrecomputedWorkload.put(neighbourProfile, ByteString.copyFromUtf8(PREFIX));
        return new UnaryLoadGenerator(workload, "neighbour", neighbourProfile, connections, 0);
    }
}
