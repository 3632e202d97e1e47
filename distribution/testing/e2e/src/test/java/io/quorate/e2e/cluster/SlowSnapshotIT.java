package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Link;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * A follower that has fallen behind the log's retention receives a snapshot over a throttled link
 * while clients write to the leader. The writes must be unaffected. All members have a small heap,
 * so that with a large enough data set neither side can buffer the snapshot.
 */
@Tag("nightly")
@Tag("timing")
final class SlowSnapshotIT {
    private static final int MEGABYTES = Integer.getInteger("quorate.snapshot.megabytes", 48);
    private static final String STORAGE = System.getProperty("quorate.snapshot.storage", "file");
    private static final String TRANSPORT = System.getProperty("quorate.snapshot.transport", "tcp");

    /** The transfer takes 16 seconds at the default size, and 100 seconds for very large ones. */
    private static final long BYTES_PER_SECOND = (long) Math.max(3, MEGABYTES / 100) << 20;

    private static final long TRANSFER_SECONDS = ((long) MEGABYTES << 20) / BYTES_PER_SECOND;
    private static final int VALUE_BYTES = 64 << 10;
    private static final int VALUES = (int) (((long) MEGABYTES << 20) / VALUE_BYTES);
    private static final int WRITERS = 8;

    private static final Executor VIRTUAL_THREADS = task -> Thread.ofVirtual().start(task);

    @RegisterExtension final Members members = Members.perTest();

    private final AtomicBoolean stopped = new AtomicBoolean();

    /** A completed put. */
    private record PutTiming(long startNanos, long latencyNanos) {}

    @Test
    @Tag("T17")
    @Tag("T24")
    void slowSnapshotTransferDoesNotStallWrites() {
        List<String> storage = List.of(STORAGE, STORAGE, STORAGE);
        String[] flags = {
            "--quota-backend-bytes=8589934592",
            // Keeps CPU starvation by other processes from causing an election.
            "--election-timeout=10000",
            "--snapshot-count=100",
            "--snapshot-catchup-entries=10"
        };
        try (FaultInjectingCluster cluster =
                new FaultInjectingCluster(
                        members,
                        TRANSPORT,
                        storage,
                        member ->
                                member.withEnv("QUORATE_JAVA_OPTS", "-Xmx256m").addFlags(flags))) {
            Member initialLeader = Wait.value(cluster::leader, () -> "");
            Member follower =
                    cluster.members().stream()
                            .filter(member -> member != initialLeader)
                            .findAny()
                            .get();
            follower.kill();
            long start = System.nanoTime();
            loadData(initialLeader);
            System.out.printf(
                    "slow snapshot: wrote %d MiB in 64 KiB values in %.1f s%n",
                    MEGABYTES, toSeconds(System.nanoTime() - start));
            // Look up the leader again, because an election may have occurred while the data was
            // loaded.
            verifyThrottledCatchUp(cluster, Wait.value(cluster::leader, () -> ""), follower);
        } finally {
            stopped.set(true);
        }
    }

    private void verifyThrottledCatchUp(
            FaultInjectingCluster cluster, Member leader, Member follower) {
        Link link = cluster.network().link(leader, follower);
        link.throttle(BYTES_PER_SECOND);
        long bytesBefore = link.transferredBytes();
        final StatusResponse statusBefore = status(leader);
        final double leaderChangesBefore = leader.metric("etcd_server_leader_changes_seen_total");
        final double snapshotsSentBefore = leader.metric("etcd_network_snapshot_send_success");
        List<PutTiming> puts = Collections.synchronizedList(new ArrayList<>());
        CompletableFuture<Void> writer =
                CompletableFuture.runAsync(() -> putUntilStopped(leader, puts), VIRTUAL_THREADS);
        Wait.until(() -> puts.size() > 100 || writer.isDone());

        follower.launch();
        Wait.until(() -> leader.metric("etcd_network_snapshot_send_inflights_total") == 1);
        long transferStart = System.nanoTime();
        PeakMemory peakMemory = new PeakMemory();
        assertTrue(
                Wait.holdsWithin(
                        Duration.ofSeconds(60 + 4 * TRANSFER_SECONDS),
                        () -> {
                            peakMemory.sample(leader, follower);
                            return writer.isDone()
                                    || leader.metric("etcd_network_snapshot_send_success")
                                            > snapshotsSentBefore;
                        }),
                "the transfer did not end");
        long transferEnd = System.nanoTime();
        stopped.set(true);
        writer.join();
        double transferSeconds = toSeconds(transferEnd - transferStart);
        long bytes = link.transferredBytes() - bytesBefore;
        System.out.printf(
                "slow snapshot: %.1f MiB in %.1f s; peak RSS: leader %d MiB, follower %d MiB%n",
                bytes / 1048576.0,
                transferSeconds,
                peakMemory.leaderBytes >> 20,
                peakMemory.followerBytes >> 20);
        double longestBefore = maxLatencySeconds("before", puts, Long.MIN_VALUE, transferStart);
        double longestDuring = maxLatencySeconds("during", puts, transferStart, transferEnd);

        assertEquals(statusBefore.getRaftTerm(), status(leader).getRaftTerm());
        assertEquals(statusBefore.getLeader(), status(leader).getLeader());
        assertEquals(leaderChangesBefore, leader.metric("etcd_server_leader_changes_seen_total"));
        assertEquals(0, leader.metric("etcd_network_snapshot_send_failures"));
        assertTrue(
                bytes >= (long) VALUES * VALUE_BYTES, "less than the whole state was transferred");
        assertTrue(transferSeconds > TRANSFER_SECONDS / 2.0, "the transfer was not throttled");
        // A put that is blocked by the follower would take most of the transfer time.
        assertTrue(
                longestDuring < transferSeconds / 2,
                "a put took "
                        + longestDuring
                        + " s during the transfer, and at most "
                        + longestBefore
                        + " s before it");

        assertSameState(leader, follower);
        assertEquals(
                snapshotsSentBefore + 1,
                leader.metric("etcd_network_snapshot_send_success"),
                "the log must be retained so that one snapshot suffices");
    }

    /** The highest observed resident memory of the two processes. */
    private static final class PeakMemory {
        private long leaderBytes;
        private long followerBytes;

        void sample(Member leaderMember, Member followerMember) {
            leaderBytes = Math.max(leaderBytes, leaderMember.residentBytes());
            followerBytes = Math.max(followerBytes, followerMember.residentBytes());
        }
    }

    // ---- writers

    private static void loadData(Member leader) {
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        try (Client client = clientWithoutTimeout(leader)) {
            for (int i = 0; i < WRITERS; i++) {
                int writerIndex = i;
                writers.add(
                        CompletableFuture.runAsync(
                                () -> loadData(client, writerIndex), VIRTUAL_THREADS));
            }
            writers.forEach(CompletableFuture::join);
        }
    }

    private static void loadData(Client client, int writerIndex) {
        Random random = new Random(writerIndex);
        for (int i = writerIndex; i < VALUES; i += WRITERS) {
            PutRequest put = putRequest("large/%08d".formatted(i), random, VALUE_BYTES);
            boolean done = false;
            while (!done) done = tryPut(client, put);
        }
    }

    /** Returns false if the put timed out, as it may on a busy disk. */
    private static boolean tryPut(Client client, PutRequest put) {
        try {
            return client.kv().put(put).hasHeader();
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) throw e;
            return false;
        }
    }

    /** Puts sequentially until stopped, and throws on the first failure. */
    private void putUntilStopped(Member leader, List<PutTiming> puts) {
        Random random = new Random(WRITERS);
        try (Client client = clientWithoutTimeout(leader)) {
            for (int i = 0; !stopped.get(); i++) {
                PutRequest put = putRequest("during/" + i, random, 4 << 10);
                long start = System.nanoTime();
                client.kv().put(put);
                puts.add(new PutTiming(start, System.nanoTime() - start));
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            }
        }
    }

    private static PutRequest putRequest(String key, Random random, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value))
                .build();
    }

    /**
     * Returns the maximum latency in seconds of the puts that overlap the interval. There must be
     * at least one.
     */
    private static double maxLatencySeconds(
            String phase, List<PutTiming> puts, long fromNanos, long toNanos) {
        long[] nanos =
                puts.stream()
                        .filter(put -> put.startNanos < toNanos)
                        .filter(put ->
                                fromNanos == Long.MIN_VALUE
                                        || put.startNanos + put.latencyNanos > fromNanos)
                        .mapToLong(PutTiming::latencyNanos)
                        .sorted()
                        .toArray();
        assertTrue(nanos.length > 0, "no put " + phase + " the transfer");
        double longest = toSeconds(nanos[nanos.length - 1]);
        System.out.printf(
                "slow snapshot: %d puts %s the transfer, median %.1f ms, max %.1f ms%n",
                nanos.length, phase, toSeconds(nanos[nanos.length / 2]) * 1000, longest * 1000);
        return longest;
    }

    // ---- member state

    private static void assertSameState(Member leader, Member follower) {
        long revision = status(leader).getHeader().getRevision();
        Wait.until(() ->
                FaultInjectingCluster.status(follower)
                        .filter(status -> status.getHeader().getRevision() >= revision)
                        .isPresent());
        HashKVResponse expected = hash(leader, revision);
        HashKVResponse actual = hash(follower, revision);
        assertEquals(expected.getHash(), actual.getHash());
        assertEquals(expected.getCompactRevision(), actual.getCompactRevision());
    }

    private static HashKVResponse hash(Member member, long revision) {
        try (Client client = clientWithoutTimeout(member)) {
            return client.maintenance().hashKv(revision);
        }
    }

    private static StatusResponse status(Member member) {
        try (Client client = clientWithoutTimeout(member)) {
            return client.maintenance().status();
        }
    }

    /** Returns a client that is limited only by the server's timeouts. */
    private static Client clientWithoutTimeout(Member member) {
        return Client.connect(ClientConfig.of(member.endpoint()));
    }

    private static double toSeconds(long nanos) {
        return nanos / 1e9;
    }
}
