package io.quorate.engine.simulator;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.MessageType;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * A new cluster serves without waiting for the request timeout of 7 s. All times are simulated, and
 * the number of the repetition is the seed.
 */
class LostRequestTest {
    private static final int SEEDS = 10;
    private static final long MILLI = 1_000_000;
    private static final long ELECTION_MILLIS_MAX = 30_000;

    // Kept, or the level would be collected with it.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    private World world;

    @BeforeAll
    static void silence() {
        LOGGER.setLevel(Level.OFF);
    }

    @RepeatedTest(SEEDS)
    void requestsWaitForTheConnectionToTheLeader(RepetitionInfo repetition) {
        start(repetition);
        Machine follower = world.machines().getFirst();
        // It started first, so its own connections are still in their reconnect backoff.
        world.machines().forEach(peer -> world.network().cut(follower.id(), peer.id()));
        Node node = follower.life().node();
        await(ELECTION_MILLIS_MAX, () -> node.leader() != 0);
        List<CompletableFuture<?>> requests =
                List.of(
                        node.ready(),
                        node.propose(Clients.put(Clients.bytes("key"), "value")),
                        node.linearizablePoint());
        follower.life().wake();
        long connected = world.timeline().now() + 50 * MILLI;
        await(ELECTION_MILLIS_MAX, () -> world.timeline().now() >= connected);
        world.network().mend();
        await(250, () -> requests.stream().allMatch(CompletableFuture::isDone));
        requests.forEach(CompletableFuture::join);
    }

    @RepeatedTest(SEEDS)
    void publicationIsRepeatedWhenTheNetworkDropsIt(RepetitionInfo repetition) {
        start(repetition);
        world.network().drop(message -> message.type() == MessageType.PROP);
        await(ELECTION_MILLIS_MAX, () -> world.leader() != null);
        long restored = world.timeline().now() + 300 * MILLI;
        await(ELECTION_MILLIS_MAX, () -> world.timeline().now() >= restored);
        assertFalse(allReady());
        world.network().drop(message -> false);
        await(1_300, this::allReady);
    }

    @RepeatedTest(SEEDS)
    void publicationIsRepeatedWhenANewLeaderOverwritesIt(RepetitionInfo repetition) {
        start(repetition);
        await(ELECTION_MILLIS_MAX, () -> world.leader() != null);
        Machine first = world.leader();
        world.network().drop(message -> message.from() == first.id() || message.to() == first.id());
        await(ELECTION_MILLIS_MAX, () -> world.leader() != null && world.leader() != first);
        world.network().drop(message -> false);
        await(1_300, this::allReady);
    }

    private void start(RepetitionInfo repetition) {
        world = new World(Scenario.RELIABLE, repetition.getCurrentRepetition());
        world.machines().forEach(Machine::start);
    }

    private boolean allReady() {
        return world.machines().stream().allMatch(each -> each.life().node().ready().isDone());
    }

    private void await(long millis, BooleanSupplier condition) {
        long deadline = world.timeline().now() + millis * MILLI;
        while (!condition.getAsBoolean()) {
            assertTrue(world.timeline().now() <= deadline, "not within " + millis + " ms");
            world.step();
        }
    }
}
