package io.quorate.benchmarks.scenario;

import com.google.protobuf.ByteString;

import io.grpc.Channel;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.SelfSignedCertificate;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Measures failover time as seen by clients of the surviving members: from killing the leader to
 * the first acknowledged put and the first linearizable read that were sent after the process
 * exited.
 *
 * <p>Each survivor gets one put and one read every 10 ms, on an open connection and without waiting
 * for earlier requests. Failed requests are ignored. No client timeout or backoff is therefore part
 * of the result, and a server is not penalized for the requests that it forwards to the dead
 * leader. One cluster has plaintext peer connections, and another mutual TLS.
 */
public final class FailoverScenario {
    private static final ByteString KEY = ByteString.copyFromUtf8("failover");
    private static final byte[] PUT_REQUEST =
            PutRequest.newBuilder().setKey(KEY).setValue(KEY).build().toByteArray();
    private static final byte[] RANGE_REQUEST =
            RangeRequest.newBuilder().setKey(KEY).build().toByteArray();
    private static final long PROBE_INTERVAL_MILLIS = 10;
    private static final int TIMEOUT_SECONDS = 60;

    private FailoverScenario() {}

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        String loadLabel = LoadProfile.pluralize(options.members(), "member");
        measure(ServerCluster.plaintext(options, server), loadLabel, options, server, report);
        Path directory = Files.createTempDirectory(options.directory(), "certificate-");
        try {
            var tls = SelfSignedCertificate.generate(directory);
            measure(
                    ServerCluster.withPeerTls(options, server, tls),
                    loadLabel + ", peer mTLS",
                    options,
                    server,
                    report);
        } finally {
            ServerProcess.deleteRecursively(directory);
        }
    }

    /** Kills the leaders of a cluster, and closes it. */
    private static void measure(
            ServerCluster cluster,
            String loadLabel,
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            Report report)
            throws IOException {
        try (cluster) {
            for (int kill = 0; kill < options.kills(); kill++) {
                int leaderIndex = cluster.awaitLeader();
                // Lets all members learn the leader, and the previously killed member catch up.
                Sleep.millis(options.warmUp().toMillis());
                Outage outage = killLeaderAndMeasureOutage(cluster, leaderIndex, options.members());
                report.resultsOf(server.name(), "failover, first put", loadLabel)
                        .add(Report.Metric.MILLIS, outage.putNanos / 1e6);
                report.resultsOf(server.name(), "failover, first read", loadLabel)
                        .add(Report.Metric.MILLIS, outage.readNanos / 1e6);
                cluster.restart(leaderIndex);
            }
        }
    }

    /** Time from the kill to the first successful put and read. */
    private record Outage(long putNanos, long readNanos) {}

    private static Outage killLeaderAndMeasureOutage(
            ServerCluster cluster, int leaderIndex, int memberCount) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < memberCount; i++) {
            if (i != leaderIndex) ports.add(cluster.member(i).clientPort());
        }
        try (GrpcConnections survivorConnections = new GrpcConnections(ports, ports.size())) {
            for (int i = 0; i < ports.size(); i++) {
                Rpcs.call(survivorConnections.channelFor(i), Rpcs.PUT, PUT_REQUEST);
            }
            long start = System.nanoTime();
            cluster.process(leaderIndex).kill();
            CompletableFuture<Long> firstPutNanos = new CompletableFuture<>();
            CompletableFuture<Long> firstReadNanos = new CompletableFuture<>();
            for (long probe = 0; !firstPutNanos.isDone() || !firstReadNanos.isDone(); probe++) {
                if (probe * PROBE_INTERVAL_MILLIS > TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS)) {
                    throw new IOException("no leader was elected within " + TIMEOUT_SECONDS + " s");
                }
                for (int i = 0; i < ports.size(); i++) {
                    Channel channel = survivorConnections.channelFor(i);
                    Rpcs.callAsync(channel, Rpcs.PUT, PUT_REQUEST)
                            .thenRun(() -> firstPutNanos.complete(System.nanoTime() - start));
                    Rpcs.callAsync(channel, Rpcs.RANGE, RANGE_REQUEST)
                            .thenRun(() -> firstReadNanos.complete(System.nanoTime() - start));
                }
                Sleep.millis(PROBE_INTERVAL_MILLIS);
            }
            return new Outage(firstPutNanos.join(), firstReadNanos.join());
        }
    }
}
