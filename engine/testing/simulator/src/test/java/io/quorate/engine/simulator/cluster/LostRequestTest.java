package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Verifies that a new cluster serves requests without waiting for the request timeout of 7 s. All
 * times are simulated, and the repetition number is the seed.
 */
class LostRequestTest {
    private static final int SEEDS = 10;
    private static final long MILLI = 1_000_000;
    private static final long MAX_ELECTION_MILLIS = 30_000;

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    private SimulatedCluster cluster;

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @RepeatedTest(SEEDS)
    void requestsWaitForTheConnectionToTheLeader(RepetitionInfo repetition) {
        startCluster(repetition);
        Machine follower = cluster.machines().getFirst();
        // The follower started first, so its outbound connections are still in their reconnect
        // backoff.
        cluster.machines().forEach(peer -> cluster.network().cut(follower.id(), peer.id()));
        Node node = follower.incarnation().node();
        await(MAX_ELECTION_MILLIS, () -> node.cluster().leader() != 0);
        List<CompletableFuture<?>> requests =
                List.of(
                        node.ready(),
                        node.kv()
                                .propose(
                                        RegisterWorkload.putCommand(
                                                RegisterWorkload.bytes("key"), "value")),
                        node.kv().readBarrier());
        follower.incarnation().scheduleReadyLoops();
        long reconnectTime = cluster.scheduler().now() + 50 * MILLI;
        await(MAX_ELECTION_MILLIS, () -> cluster.scheduler().now() >= reconnectTime);
        cluster.network().heal();
        await(250, () -> requests.stream().allMatch(CompletableFuture::isDone));
        requests.forEach(CompletableFuture::join);
    }

    @RepeatedTest(SEEDS)
    void memberPublishIsRetriedWhenDropped(RepetitionInfo repetition) {
        startCluster(repetition);
        cluster.network().setDropFilter(message -> message.type() == MessageType.PROP);
        await(MAX_ELECTION_MILLIS, () -> cluster.leader() != null);
        long restoreTime = cluster.scheduler().now() + 300 * MILLI;
        await(MAX_ELECTION_MILLIS, () -> cluster.scheduler().now() >= restoreTime);
        assertFalse(allReady());
        cluster.network().setDropFilter(message -> false);
        await(1_300, this::allReady);
    }

    @RepeatedTest(SEEDS)
    void memberPublishIsRetriedWhenOverwrittenByNewLeader(RepetitionInfo repetition) {
        startCluster(repetition);
        await(MAX_ELECTION_MILLIS, () -> cluster.leader() != null);
        Machine firstLeader = cluster.leader();
        cluster.network()
                .setDropFilter(message ->
                        message.from() == firstLeader.id() || message.to() == firstLeader.id());
        await(
                MAX_ELECTION_MILLIS,
                () -> cluster.leader() != null && cluster.leader() != firstLeader);
        cluster.network().setDropFilter(message -> false);
        await(1_300, this::allReady);
    }

    private void startCluster(RepetitionInfo repetition) {
        cluster = new SimulatedCluster(Scenario.RELIABLE, repetition.getCurrentRepetition());
        cluster.machines().forEach(Machine::start);
    }

    private boolean allReady() {
        return cluster.machines().stream()
                .allMatch(machine -> machine.incarnation().node().ready().isDone());
    }

    private void await(long timeoutMillis, BooleanSupplier condition) {
        long deadline = cluster.scheduler().now() + timeoutMillis * MILLI;
        while (!condition.getAsBoolean()) {
            assertTrue(
                    cluster.scheduler().now() <= deadline, "not within " + timeoutMillis + " ms");
            cluster.step();
        }
    }
}
