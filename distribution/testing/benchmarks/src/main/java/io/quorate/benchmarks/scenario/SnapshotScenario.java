package io.quorate.benchmarks.scenario;

import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Measures how fast a member streams snapshots to a client. */
final class SnapshotScenario {
    private SnapshotScenario() {}

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        String loadLabel = LoadProfile.pluralize(profile.keys(), "key");
        try (ServerCluster cluster = new ServerCluster(options, server);
                GrpcConnections connections = cluster.connect(options, profile.connections())) {
            Rpcs.populate(connections, profile, profile.keys());
            downloadSnapshot(connections);
            long cpuNanos = cluster.cpuNanos();
            long start = System.nanoTime();
            long deadline = start + options.duration().toNanos();
            long bytes = 0;
            long snapshots = 0;
            do {
                bytes += downloadSnapshot(connections);
                snapshots++;
            } while (System.nanoTime() - deadline < 0);
            double seconds = (System.nanoTime() - start) / 1e9;
            cpuNanos = cluster.cpuNanos() - cpuNanos;
            report.add(
                    server.name(),
                    "snapshot",
                    loadLabel,
                    Report.Metric.MEBIBYTES_PER_SECOND,
                    bytes / 1048576.0 / seconds);
            report.add(
                    server.name(),
                    "snapshot",
                    loadLabel,
                    Report.Metric.MILLIS,
                    seconds * 1e3 / snapshots);
            report.add(
                    server.name(),
                    "snapshot",
                    loadLabel,
                    Report.Metric.CPU_PER_REQUEST,
                    cpuNanos / 1e3 / snapshots);
            report.add(
                    server.name(),
                    "snapshot",
                    loadLabel,
                    Report.Metric.RSS,
                    cluster.residentBytes() / 1048576.0);
        }
    }

    /**
     * Downloads one snapshot and returns the bytes received, including the checksum and protobuf
     * framing.
     */
    static long downloadSnapshot(GrpcConnections connections) {
        CompletableFuture<Long> totalBytes = new CompletableFuture<>();
        ClientCalls.asyncServerStreamingCall(
                connections
                        .channelFor(0)
                        .newCall(
                                GrpcConnections.serverStreamingMethod(
                                        MaintenanceGrpc.getSnapshotMethod().getFullMethodName()),
                                GrpcConnections.ON_READER_THREAD),
                SnapshotRequest.getDefaultInstance().toByteArray(),
                new StreamObserver<>() {
                    private long bytes;

                    @Override
                    public void onNext(byte[] chunk) {
                        bytes += chunk.length;
                    }

                    @Override
                    public void onError(Throwable cause) {
                        totalBytes.completeExceptionally(cause);
                    }

                    @Override
                    public void onCompleted() {
                        totalBytes.complete(bytes);
                    }
                });
        return totalBytes.join();
    }
}
