package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Result;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Tests the batching of proposals while a replication round cannot commit. */
class ReplicationRoundTest {
    private final TestCluster cluster = TestCluster.unstarted(3);
    private final Map<Replica, SimulatedLog> logs = new HashMap<>();
    private final List<CompletableFuture<Result>> writes = new ArrayList<>();
    private volatile long frozenNanos;
    private volatile boolean frozen;
    private Replica leader;
    private Replica follower;

    /** Leaves one entry that only {@link #follower} has made durable, and stops the clock. */
    @BeforeEach
    void startRoundThatCannotCommit() {
        LongSupplier clock = cluster.nanoTime;
        cluster.nanoTime = () -> frozen ? frozenNanos : clock.getAsLong();
        for (String name : List.of("a", "b", "c")) {
            SimulatedLog log = new SimulatedLog();
            var state = TestCluster.openState(TestCluster.memoryProvider(), null);
            logs.put(cluster.start(name, log, state), log);
        }
        cluster.awaitReady();
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
        Wait.until(() -> leader.node.state().membership().clusterVersion().isPresent());
        cluster.awaitTicks(5);
        cluster.stopTicks();
        TestMember.await(leader.put("key", "value"));
        assertTrue(cluster.hashesMatch());

        frozenNanos = clock.getAsLong();
        frozen = true;
        logs.forEach((replica, log) -> {
            if (replica != follower) log.stall();
        });
        long index = logs.get(leader).lastIndex() + 1;
        writes.add(leader.put("first", "value"));
        Wait.until(() -> logs.get(follower).durableIndex() == index);
    }

    @AfterEach
    void close() {
        logs.values().forEach(SimulatedLog::release);
        cluster.close();
    }

    private void forwardProposal() {
        writes.add(follower.put("forwarded", "value"));
        // Twice, because messages are flushed only after the status has been returned.
        TestMember.await(follower.node.raftStatus());
        TestMember.await(follower.node.raftStatus());
        cluster.network.awaitDelivery(leader.id());
        TestMember.await(leader.node.raftStatus());
    }

    @Test
    void localAndForwardedProposalsShareOneWrite() {
        forwardProposal();
        writes.add(leader.put("second", "value"));
        writes.add(leader.put("third", "value"));
        logs.get(leader).release();
        writes.forEach(TestMember::await);
        assertEquals(3, logs.get(leader).batchSizes().getLast());
        assertEquals(3, logs.get(follower).batchSizes().getLast());
    }

    @Test
    void heldProposalIsReplicatedAtDeadlineWithoutOtherEvents() {
        long index = logs.get(leader).lastIndex();
        forwardProposal();
        assertEquals(index, logs.get(leader).lastIndex());
        frozen = false;
        Wait.until(() -> logs.get(follower).durableIndex() == index + 1);
    }
}
