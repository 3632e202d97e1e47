package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.ChannelPool;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.JsonConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.workload.KeepAliveGenerator;
import io.quorate.benchmarks.workload.UnaryLoadGenerator;
import io.quorate.benchmarks.workload.V2LoadGenerator;
import io.quorate.benchmarks.workload.WatchLoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;
import java.time.Duration;

/**
 * Throughput and latency scenarios. Each starts a cluster on fresh data directories and puts load
 * on it.
 */
final class LoadScenarios {
    /** Duration of a run that is limited by {@code --total} instead of time. */
    private static final Duration UNLIMITED = Duration.ofDays(1);

    private LoadScenarios() {}

    /** Measures every workload with every load profile, sequentially against the same cluster. */
    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                try (GrpcConnections connections =
                        cluster.connect(options, profile.connections())) {
                    // Populate first, so that reads find their keys regardless of the order of the
                    // workloads.
                    Rpcs.populate(connections, profile, profile.keys());
                    for (Workload.Kind kind : options.workloads()) {
                        measure(options, kind, kind.label(), profile, cluster, connections)
                                .addTo(report, server.name(), kind.label(), profile.displayName());
                    }
                }
                if (options.mode() == BenchmarkOptions.Mode.JSON) {
                    measureJson(options, server, report, profile, cluster);
                }
            }
            double peakMebibytes = cluster.peakResidentBytes() / 1048576.0;
            report.add(server.name(), "all", "", Report.Metric.PEAK_RSS, peakMebibytes);
        }
    }

    /**
     * Measures the same workloads through the JSON gateway, with one HTTP/1.1 connection per
     * client.
     */
    private static void measureJson(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            Report report,
            LoadProfile profile,
            ServerCluster cluster)
            throws IOException {
        try (JsonConnections connections = cluster.connectJson(options, profile.clients())) {
            for (Workload.Kind kind : options.workloads()) {
                String operation = kind.label() + " as JSON";
                measure(options, kind, operation, profile, cluster, connections)
                        .addTo(report, server.name(), operation, profile.displayName());
            }
        }
    }

    private static Measurement measure(
            BenchmarkOptions options,
            Workload.Kind kind,
            String operation,
            LoadProfile profile,
            ServerCluster cluster,
            ChannelPool channels)
            throws IOException {
        UnaryLoadGenerator load =
                new UnaryLoadGenerator(
                        kind.create(profile), operation, profile, channels, options.requestLimit());
        Duration duration = options.requestLimit() > 0 ? UNLIMITED : options.duration();
        return Measurement.measure(load, options.warmUp(), duration, cluster);
    }

    /** Measures puts and reports only throughput and fsync counts. */
    static void measureFsyncs(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                try (GrpcConnections connections =
                        cluster.connect(options, profile.connections())) {
                    Measurement measurement =
                            measure(
                                    options,
                                    Workload.Kind.PUT,
                                    "put",
                                    profile,
                                    cluster,
                                    connections);
                    measurement.addThroughputAndSyncs(
                            report, server.name(), "put", profile.displayName());
                }
            }
        }
    }

    /** Measures watch fan-out for each watcher count, on new connections. */
    static void measureWatch(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (int watchers : options.watchers()) {
                LoadProfile profile = options.profile();
                int connectionCount = Math.min(watchers, profile.connections());
                try (GrpcConnections connections = cluster.connect(options, connectionCount)) {
                    WatchLoadGenerator load =
                            new WatchLoadGenerator(watchers, profile.valueBytes(), connections);
                    Measurement.measure(load, options.warmUp(), options.duration(), cluster)
                            .addTo(
                                    report,
                                    server.name(),
                                    "watch",
                                    LoadProfile.pluralize(watchers, "watcher"));
                }
            }
        }
    }

    /** Measures v2 API puts and gets, with one connection per client. */
    static void measureV2(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                V2LoadGenerator.populate(profile, cluster.targetPorts(options).getFirst());
                for (V2LoadGenerator.Kind kind : V2LoadGenerator.Kind.values()) {
                    V2LoadGenerator load =
                            new V2LoadGenerator(kind, profile, cluster.targetPorts(options));
                    Measurement.measure(load, options.warmUp(), options.duration(), cluster)
                            .addTo(report, server.name(), kind.label(), profile.displayName());
                }
            }
        }
    }

    static void measureKeepAlive(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections connections = cluster.connect(options, profile.connections())) {
            KeepAliveGenerator load =
                    new KeepAliveGenerator(options.leases(), profile.clients(), connections);
            Measurement.measure(load, options.warmUp(), options.duration(), cluster)
                    .addTo(report, server.name(), "keepalive", profile.displayName());
        }
    }
}
