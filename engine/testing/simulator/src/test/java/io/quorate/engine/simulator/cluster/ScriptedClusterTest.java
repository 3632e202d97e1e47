package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.Node;

import org.junit.jupiter.api.BeforeAll;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/** The base of tests that script the faults of a cluster. All times are simulated. */
abstract class ScriptedClusterTest {
    static final long MILLI = 1_000_000;

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    SimulatedCluster cluster;
    long seed;
    Machine leader;
    List<Machine> followers;

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    void start(int members) {
        start(new SimulatedCluster(members, seed));
    }

    void start(SimulatedCluster newCluster) {
        cluster = newCluster;
        cluster.machines().forEach(Machine::start);
        await(
                30_000,
                () ->
                        cluster.machines().stream()
                                .allMatch(machine -> node(machine).ready().isDone()));
        run(2_000);
        awaitLeader();
    }

    void awaitLeader() {
        await(30_000, () -> cluster.leader() != null);
        leader = cluster.leader();
        followers = cluster.machines().stream().filter(machine -> machine != leader).toList();
    }

    static Node node(Machine machine) {
        return machine.incarnation().node();
    }

    static CompletableFuture<?> put(Machine machine) {
        var result =
                node(machine)
                        .kv()
                        .propose(
                                RegisterWorkload.putCommand(
                                        RegisterWorkload.bytes("key"), "value"));
        machine.incarnation().scheduleReadyLoops();
        return result;
    }

    void run(long millis) {
        var elapsed = new CompletableFuture<Void>();
        cluster.scheduler().schedule(millis * MILLI, () -> elapsed.complete(null));
        await(millis, elapsed::isDone);
    }

    void await(long timeoutMillis, BooleanSupplier condition) {
        long deadline = cluster.scheduler().now() + timeoutMillis * MILLI;
        while (!condition.getAsBoolean()) {
            assertTrue(
                    cluster.scheduler().now() <= deadline,
                    () -> "seed %d: not within %d ms".formatted(seed, timeoutMillis));
            cluster.step();
        }
    }
}
