package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.testing.CapturedLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/** Each test starts with a read on a follower that has been cut off. */
class ReadIndexMetricsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final TestCluster cluster = TestCluster.unstarted(3);
    private Replica leader;
    private Replica follower;
    private CompletableFuture<Void> read;

    @BeforeEach
    void startRead() {
        cluster.nanoTime = nanos::get;
        for (String name : List.of("a", "b", "c")) {
            cluster.start(name, TestCluster.memoryProvider(), null);
        }
        cluster.awaitReady();
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
        cluster.network.isolate(follower.id());
        read = follower.node.kv().readBarrier();
        cluster.awaitTicks(1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void timeoutCountsAsSlow() {
        long failedBefore = failed();
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        assertEquals(EtcdError.TIMEOUT, errorOf(read));
        cluster.awaitTicks(1);
        assertEquals(1, slow());
        assertEquals(failedBefore, failed());
    }

    @Test
    void overdueRequestIsLogged() {
        String message = "waiting for ReadIndex response took too long, retrying";
        try (var log = new CapturedLog("io.quorate.engine.node")) {
            cluster.awaitTicks(5);
            assertNull(log.field(message, "retry-timeout"));
            nanos.addAndGet(Duration.ofMillis(501).toNanos());
            cluster.awaitTicks(5);
            assertEquals(Duration.ofMillis(500), log.field(message, "retry-timeout"));
        }
    }

    @Test
    void lateResponseCountsAsSlow() {
        cluster.network.rejoin(follower.id());
        await(read);
        cluster.awaitTicks(2);
        cluster.stopTicks();
        var delivery = new CountDownLatch(1);
        cluster.network.holdMessages(follower.id(), delivery);
        var lateRead = follower.node.kv().readBarrier();
        await(follower.node.raftStatus());
        await(follower.node.raftStatus());
        nanos.addAndGet(Duration.ofMillis(501).toNanos());
        delivery.countDown();
        await(lateRead);
        cluster.resumeTicks();
        assertEquals(1, slow());
    }

    @Test
    void leaderChangeCountsAsFailed() {
        long failedBefore = failed();
        cluster.network.isolate(leader.id());
        Wait.until(() -> follower.metrics.gauge("etcd_server_has_leader", "").value() == 0);
        cluster.network.rejoin(follower.id());
        await(read);
        assertTrue(failed() > failedBefore);
        assertEquals(0, slow());
    }

    private long slow() {
        return follower.metrics.counter("etcd_server_slow_read_indexes_total", "").value();
    }

    private long failed() {
        return follower.metrics.counter("etcd_server_read_indexes_failed_total", "").value();
    }
}
