package io.quorate.benchmarks.scenario;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long an empty member takes to catch up with a single-member cluster that holds many
 * keys: from process start until it serves the latest revision. Then verifies that both members
 * have the same KV hash.
 */
final class CatchUpScenario {
    private static final long POLL_MILLIS = 5;
    private static final int TIMEOUT_MINUTES = 10;

    private CatchUpScenario() {}

    static void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        LoadProfile profile = options.profile();
        String loadLabel = LoadProfile.pluralize(profile.keys(), "key");
        try (ServerCluster cluster = new ServerCluster(options, server, List.of(), 2, 1);
                GrpcConnections leaderConnections =
                        cluster.connect(options, profile.connections())) {
            Rpcs.populate(leaderConnections, profile, profile.keys());
            long revision = Rpcs.revision(leaderConnections.channelFor(0), false);
            byte[] addRequest =
                    MemberAddRequest.newBuilder()
                            .addPeerURLs(cluster.member(1).peerUrl())
                            .build()
                            .toByteArray();
            Rpcs.call(leaderConnections.channelFor(0), Rpcs.MEMBER_ADD, addRequest);
            ServerProcess follower = cluster.startAddedMember();
            awaitRevision(follower, revision);
            double millis = (System.nanoTime() - follower.startedNanos()) / 1e6;
            report.add(server.name(), "catch-up", loadLabel, Report.Metric.MILLIS, millis);
            report.add(
                    server.name(),
                    "catch-up",
                    loadLabel,
                    Report.Metric.RSS,
                    follower.residentBytes() / 1048576.0);
            verifyHashesMatch(leaderConnections, follower, revision);
        }
    }

    private static void awaitRevision(ServerProcess follower, long revision) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(TIMEOUT_MINUTES);
        while (System.nanoTime() - deadline < 0) {
            if (!follower.isAlive()) {
                follower.awaitReady(); // Throws an exception that includes the tail of the member's
                // log.
            }
            try (GrpcConnections connections = new GrpcConnections(follower.clientPort(), 1)) {
                while (Rpcs.revision(connections.channelFor(0), true) < revision) {
                    Sleep.millis(POLL_MILLIS);
                }
                return;
            } catch (ConnectException | StatusRuntimeException notListeningYet) {
                Sleep.millis(POLL_MILLIS);
            }
        }
        throw new IOException(
                "the follower did not catch up within " + TIMEOUT_MINUTES + " minutes");
    }

    private static void verifyHashesMatch(
            GrpcConnections leaderConnections, ServerProcess follower, long revision)
            throws IOException {
        try (GrpcConnections followerConnections = new GrpcConnections(follower.clientPort(), 1)) {
            long leaderHash = hashKv(leaderConnections, revision);
            long followerHash = hashKv(followerConnections, revision);
            if (leaderHash != followerHash) {
                throw new IOException(
                        "hash mismatch: the follower has "
                                + followerHash
                                + ", the leader "
                                + leaderHash);
            }
        }
    }

    private static long hashKv(GrpcConnections connections, long revision) {
        byte[] request = HashKVRequest.newBuilder().setRevision(revision).build().toByteArray();
        try {
            byte[] response = Rpcs.call(connections.channelFor(0), Rpcs.HASH_KV, request);
            return Integer.toUnsignedLong(HashKVResponse.parseFrom(response).getHash());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }
}
