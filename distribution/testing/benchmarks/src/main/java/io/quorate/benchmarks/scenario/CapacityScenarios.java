package io.quorate.benchmarks.scenario;

import io.grpc.StatusRuntimeException;
import io.quorate.benchmarks.client.DiscardingCall;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.RequestLoop;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.MemorySampler;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Sleep;
import io.quorate.benchmarks.workload.PrefixData;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Measures how much data, and how many clients, fit into a member's memory limit. */
final class CapacityScenarios {

    private static final int LIST_TIMEOUT_MILLIS = 300_000;
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    private static final int PUTS_PER_SECOND = 500;

    private CapacityScenarios() {}

    /** Lists all keys in one request from each client at the same time. */
    static void measureLists(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        PrefixData data = dataOf(profile);
        String label = (data.bytes() >> 20) + " MiB, " + profile.displayName();
        try (ServerCluster cluster = new ServerCluster(options, server);
                MemorySampler memory = new MemorySampler(cluster);
                GrpcConnections connections = cluster.connect(options, 1)) {
            data.write(connections);
            int port = cluster.process(0).clientPort();
            AtomicInteger completed = new AtomicInteger();
            long start = System.nanoTime();
            try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
                for (int i = 0; i < profile.clients(); i++) {
                    clients.execute(() -> {
                        if (list(port, data)) completed.incrementAndGet();
                    });
                }
            }
            report.add(
                    server.name(),
                    "list",
                    label,
                    Report.Metric.MILLIS,
                    (System.nanoTime() - start) / 1e6);
            report.add(
                    server.name(),
                    "list",
                    label,
                    Report.Metric.FAILED,
                    profile.clients() - completed.get());
            memory.addTo(report, server.name(), "list", label);
        }
    }

    private static boolean list(int port, PrefixData data) {
        byte[] request = data.listRequest(0).toByteArray();
        try (var call = new DiscardingCall(port, Rpcs.RANGE, request, LIST_TIMEOUT_MILLIS)) {
            return call.skipMessage() > data.bytes();
        } catch (IOException e) {
            System.err.println("list failed: " + e);
            return false;
        }
    }

    /** Writes keys until the member rejects a write or exits, and then restarts the member. */
    static void measureKeys(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        PrefixData data = dataOf(options.profile());
        String label = "values of " + data.valueBytes() + " B";
        try (ServerCluster cluster = new ServerCluster(options, server);
                MemorySampler memory = new MemorySampler(cluster);
                GrpcConnections connections = cluster.connect(options, 1)) {
            long keys = 0;
            try {
                for (long group = 0; keys < data.keys(); group++) {
                    Rpcs.call(connections.channelFor(0), Rpcs.TXN, data.writeRequest(group));
                    keys = Math.min(data.keys(), keys + data.keysPerTxn());
                }
            } catch (StatusRuntimeException e) {
                System.err.println(server.name() + " stopped accepting keys: " + e.getMessage());
            }
            report.add(server.name(), "keys", label, Report.Metric.CAPACITY, keys);
            memory.addTo(report, server.name(), "keys", label);
            measureRestart(cluster, memory, server, report, label);
        }
    }

    /** Opens connections with one idle watch each, until the member rejects one or exits. */
    static void measureConnections(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        List<DiscardingCall> watches = new ArrayList<>();
        try (ServerCluster cluster = new ServerCluster(options, server);
                MemorySampler memory = new MemorySampler(cluster)) {
            int port = cluster.process(0).clientPort();
            int created = 0;
            try {
                for (; created < options.watchers().getFirst(); created++) {
                    byte[] request = new PrefixData("/" + created + "/", 0, 1).watchRequest(0);
                    watches.add(
                            new DiscardingCall(port, Rpcs.WATCH, request, CONNECT_TIMEOUT_MILLIS));
                    watches.getLast().skipMessage();
                }
            } catch (IOException e) {
                System.err.println(server.name() + " stopped accepting connections: " + e);
            }
            Sleep.millis(options.idleDuration().toMillis());
            report.add(
                    server.name(), "idle watch connections", "", Report.Metric.CAPACITY, created);
            memory.addTo(report, server.name(), "idle watch connections", "");
        } finally {
            for (DiscardingCall watch : watches) watch.close();
        }
    }

    /** Overwrites existing keys at a fixed rate. */
    static void measureFootprint(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        PrefixData data = dataOf(options.profile());
        String label = (data.bytes() >> 20) + " MiB, " + PUTS_PER_SECOND + " puts/s";
        try (ServerCluster cluster = new ServerCluster(options, server);
                MemorySampler memory = new MemorySampler(cluster);
                GrpcConnections connections = cluster.connect(options, 1)) {
            data.write(connections);
            long start = System.nanoTime();
            int batchesPerSecond = 50;
            int batchSize = PUTS_PER_SECOND / batchesPerSecond;
            long batches = options.duration().toSeconds() * batchesPerSecond;
            for (long batch = 0; batch < batches; batch++) {
                Sleep.until(start + batch * 1_000_000_000 / batchesPerSecond);
                long first = batch * batchSize;
                new RequestLoop(
                                connections,
                                Rpcs.PUT,
                                batchSize,
                                batchSize,
                                i -> data.putRequest((first + i) % data.keys()))
                        .run();
            }
            double rate = batches * batchSize * 1e9 / (System.nanoTime() - start);
            report.add(server.name(), "put", label, Report.Metric.REQUESTS_PER_SECOND, rate);
            memory.addTo(report, server.name(), "put", label);
        }
    }

    /** Kills all members and starts them again. */
    static void measureRestart(
            ServerCluster cluster,
            MemorySampler memory,
            BenchmarkOptions.Server server,
            Report report,
            String label) {
        long start = System.nanoTime();
        try {
            cluster.killAndRestartAll();
            report.add(
                    server.name(),
                    "restart",
                    label,
                    Report.Metric.MILLIS,
                    (System.nanoTime() - start) / 1e6);
        } catch (IOException e) {
            System.err.println(e.getMessage());
        }
        memory.addTo(report, server.name(), "restart", label);
    }

    private static PrefixData dataOf(LoadProfile profile) {
        return new PrefixData("key/", profile.keys(), profile.valueBytes());
    }
}
