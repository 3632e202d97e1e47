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

/** Starts a server on a fresh data directory, and drives it. */
final class LoadScenarios {
    /** A run that goes by the number of calls has no other end. */
    private static final Duration UNLIMITED = Duration.ofDays(1);

    private LoadScenarios() {}

    /** Every workload in every setup, one after the other against the same processes. */
    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                try (GrpcConnections connections =
                        cluster.connect(options, profile.connections())) {
                    // So that reads find something, whatever is measured before.
                    Rpcs.populate(connections, profile, profile.keys());
                    for (Workload.Kind kind : options.workloads()) {
                        measure(options, kind, kind.title(), profile, cluster, connections)
                                .addTo(report, server.name(), kind.title(), profile.title());
                    }
                }
                if (options.mode() == BenchmarkOptions.Mode.JSON) {
                    measureJson(options, server, report, profile, cluster);
                }
            }
            double peakMebibytes = cluster.peakBytes() / 1048576.0;
            report.add(server.name(), "all", "", Report.Metric.PEAK_RSS, peakMebibytes);
        }
    }

    /** The same calls as JSON, with a connection of HTTP/1.1 for each client. */
    private static void measureJson(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            Report report,
            LoadProfile profile,
            ServerCluster cluster)
            throws IOException {
        try (JsonConnections connections = cluster.connectJson(options, profile.clients())) {
            for (Workload.Kind kind : options.workloads()) {
                String title = kind.title() + " as JSON";
                measure(options, kind, title, profile, cluster, connections)
                        .addTo(report, server.name(), title, profile.title());
            }
        }
    }

    private static Measurement measure(
            BenchmarkOptions options,
            Workload.Kind kind,
            String title,
            LoadProfile profile,
            ServerCluster cluster,
            ChannelPool channels)
            throws IOException {
        UnaryLoadGenerator load =
                new UnaryLoadGenerator(
                        kind.create(profile), title, profile, channels, options.requestLimit());
        Duration duration = options.requestLimit() > 0 ? UNLIMITED : options.duration();
        return Measurement.take(load, options.warmUp(), duration, cluster);
    }

    /** Puts, of which only what is forced to disk is told. */
    static void fsyncs(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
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
                            report, server.name(), "put", profile.title());
                }
            }
        }
    }

    /** Fan-out to each number of watchers, with connections of their own. */
    static void watch(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (int watchers : options.watchers()) {
                LoadProfile profile = options.profile();
                int connectionCount = Math.min(watchers, profile.connections());
                try (GrpcConnections connections = cluster.connect(options, connectionCount)) {
                    WatchLoadGenerator load =
                            new WatchLoadGenerator(watchers, profile.valueBytes(), connections);
                    Measurement.take(load, options.warmUp(), options.duration(), cluster)
                            .addTo(
                                    report,
                                    server.name(),
                                    "watch",
                                    LoadProfile.pluralize(watchers, "watcher"));
                }
            }
        }
    }

    /** Puts and gets of the v2 API; each client has a connection. */
    static void v2(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = new ServerCluster(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                V2LoadGenerator.populate(profile, cluster.targetPorts(options).getFirst());
                for (V2LoadGenerator.Kind kind : V2LoadGenerator.Kind.values()) {
                    V2LoadGenerator load =
                            new V2LoadGenerator(kind, profile, cluster.targetPorts(options));
                    Measurement.take(load, options.warmUp(), options.duration(), cluster)
                            .addTo(report, server.name(), kind.title(), profile.title());
                }
            }
        }
    }

    static void keepAlive(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections connections = cluster.connect(options, profile.connections())) {
            KeepAliveGenerator load =
                    new KeepAliveGenerator(options.leases(), profile.clients(), connections);
            Measurement.take(load, options.warmUp(), options.duration(), cluster)
                    .addTo(report, server.name(), "keepalive", profile.title());
        }
    }
}
