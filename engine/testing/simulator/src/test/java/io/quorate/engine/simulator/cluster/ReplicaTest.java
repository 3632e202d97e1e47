package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Tests read replicas (ADR 47). All times are simulated. {@code -Dsimulator.replicaSeeds=N} runs
 * the seeds 1 to N.
 */
class ReplicaTest extends ScriptedClusterTest {
    private static final int SEEDS = Integer.getInteger("simulator.replicaSeeds", 10);

    private final List<Machine> replicas = new ArrayList<>();
    private long maxLogBytes = 1 << 30;

    @Test
    void invariantsHoldWithWorkloadsThroughReplicas() {
        int seedsWithReplicas = 0;
        for (seed = 1; seed <= SEEDS; seed++) {
            cluster = new SimulatedCluster(Scenario.REPLICAS, seed);
            try {
                cluster.run(20_000);
            } catch (AssertionError e) {
                throw new AssertionError(
                        "replay with \"simulate %d 20000 REPLICAS\": %s"
                                .formatted(seed, e.getMessage()),
                        e);
            }
            if (cluster.runningMachines().stream().anyMatch(m -> node(m).cluster().isReplica())) {
                seedsWithReplicas++;
            }
        }
        System.out.printf(
                "simulator: %d of %d seeds end with replicas%n", seedsWithReplicas, SEEDS);
        assertTrue(seedsWithReplicas >= SEEDS / 2, "too few runs have replicas");
    }

    @Test
    void noFaultOfReplicasDelaysTheVotersOrRaisesAnAlarm() {
        for (seed = 1; seed <= SEEDS; seed++) {
            startWithReplicas(3);
            long term = node(leader).cluster().term();
            for (int round = 0; round < 6; round++) {
                replicas.forEach(this::injectRandomFault);
                for (int i = 0; i < 10; i++) {
                    awaitSuccess(100, put(i % 2 == 0 ? leader : followers.getFirst()));
                    run(300);
                }
                assertEquals(List.of(), node(leader).maintenance().alarms(), "seed " + seed);
                cluster.network().heal();
                replicas.stream().filter(replica -> !replica.isUp()).forEach(Machine::start);
            }
            // A simulated flush of the state takes five times as long as a stall of the disk.
            await(30_000, () -> replicas.stream().allMatch(this::hasCaughtUp));
            run(2_000);
            assertEquals(List.of(), node(leader).maintenance().alarms(), "seed " + seed);
            assertEquals(term, node(leader).cluster().term(), "seed " + seed);
        }
    }

    private void injectRandomFault(Machine replica) {
        long nanos = cluster.random().nextLong(500, 5_000) * MILLI;
        switch (cluster.random().nextInt(5)) {
            case 0 -> replica.crash();
            case 1 -> isolate(replica);
            case 2 -> replica.disk().simulateFull(nanos);
            case 3 -> replica.incarnation().pause(nanos);
            default -> GrayFailure.random(cluster.random()).inject(replica, nanos);
        }
    }

    @Test
    void replicasMakeNoQuorum() {
        seed = 1;
        startWithReplicas(3);
        followers.forEach(Machine::crash);
        CompletableFuture<?> write = put(replicas.getFirst());
        CompletableFuture<?> read = node(replicas.getLast()).kv().readBarrier();
        run(10_000);
        assertTrue(write.isCompletedExceptionally() && read.isCompletedExceptionally());
        assertTrue(replicas.stream().noneMatch(replica -> node(replica).cluster().expectsLeader()));
    }

    @Test
    void cutOffReplicaForgetsTheLeaderAndReportsItsLag() {
        for (seed = 1; seed <= SEEDS; seed++) {
            startWithReplicas(1);
            Machine replica = replicas.getFirst();
            isolate(replica);
            awaitSuccess(100, put(leader));
            await(2_300, () -> !node(replica).cluster().expectsLeader());
            run(3_000);
            assertEquals(1, gauge("quorate_replica_lag_entries"), "seed " + seed);
            assertTrue(gauge("quorate_replica_lag_seconds") > 4, "seed " + seed);

            cluster.network().heal();
            run(1_000);
            awaitSuccess(200, put(replica));
            run(1_000);
            assertEquals(0, gauge("quorate_replica_lag_seconds"), "seed " + seed);

            awaitSuccess(
                    200,
                    node(leader).cluster().reconfigure(new Command.MemberRemove(replica.id())));
            run(300);
            assertEquals(-1, gauge("quorate_replica_lag_seconds"), "seed " + seed);
        }
    }

    @Test
    void replicaWithAFullDiskIsSentNoEntriesAgain() {
        seed = 1;
        startWithReplicas(1);
        Machine replica = replicas.getFirst();
        replica.disk().simulateFull(10_000 * MILLI);
        for (int i = 0; i < 10; i++) {
            awaitSuccess(100, put(leader));
            run(100);
        }
        assertTrue(node(replica).kv().isRefusingClients());
        assertEquals(1, node(replica).maintenance().alarms().size());
        List<Long> resent = new ArrayList<>();
        cluster.network()
                .setDropFilter(message -> {
                    if (message.to() == replica.id() && !message.entries().isEmpty()) {
                        resent.add(message.index());
                    }
                    return false;
                });
        run(5_000);
        assertEquals(List.of(), resent);
        await(8_000, () -> hasCaughtUp(replica) && !node(replica).kv().isRefusingClients());
        assertEquals(List.of(), node(replica).maintenance().alarms());
    }

    @Test
    void logStaysBoundedWhileAReplicaIsDownOrItsSnapshotIsStuck() {
        seed = 1;
        maxLogBytes = 16 << 10;
        startWithReplicas(1);
        Machine replica = replicas.getFirst();
        replica.crash();
        writeAndCheckLogSize();

        replica.start();
        await(5_000, () -> gauge("etcd_network_snapshot_send_inflights_total") == 1);
        replica.incarnation().pause(60_000 * MILLI);
        writeAndCheckLogSize();
        assertEquals(1, gauge("etcd_network_snapshot_send_inflights_total"));
        await(70_000, () -> hasCaughtUp(replica));
    }

    /** Allows for the entries of two checkpoints beyond the limit. */
    private void writeAndCheckLogSize() {
        for (int i = 0; i < 1500; i++) awaitSuccess(200, put(leader));
        long bytes = leader.incarnation().log().sizeOnDisk();
        assertTrue(
                bytes <= maxLogBytes + 2 * 64 * cluster.settings().snapshotCount(),
                bytes + " bytes");
    }

    @Test
    void readsCauseNoHeartbeatsToReplicas() {
        seed = 1;
        startWithReplicas(1);
        List<Long> receivers = new ArrayList<>();
        cluster.network()
                .setDropFilter(message -> {
                    if (message.type() == MessageType.HEARTBEAT) receivers.add(message.to());
                    return false;
                });
        long start = cluster.scheduler().now();
        for (int i = 0; i < 50; i++) awaitSuccess(100, node(leader).kv().readBarrier());
        long intervals = (cluster.scheduler().now() - start) / (90 * MILLI) + 1;
        assertTrue(
                receivers.stream().filter(id -> id == replicas.getFirst().id()).count()
                        <= intervals);
    }

    private void startWithReplicas(int count) {
        cluster = new SimulatedCluster(3, seed);
        cluster.hasReplicas = true;
        cluster.machines().forEach(machine -> machine.maxLogBytes = maxLogBytes);
        cluster.machines().forEach(Machine::start);
        run(8_000);
        awaitLeader();
        replicas.clear();
        for (int i = 0; i < count; i++) {
            String name = "r" + i;
            List<String> urls = List.of(Machine.peerUrl(name));
            long id = MemberIds.joiningMemberId(urls, i);
            var add = new Command.MemberAdd(new Member(id, "", urls, List.of(), true));
            awaitSuccess(1_000, node(leader).cluster().reconfigure(add));
            run(100);
            cluster.startJoinerIfAdded(name, id);
            replicas.add(cluster.findMachine(id));
            await(10_000, () -> node(replicas.getLast()).ready().isDone());
        }
        run(500);
    }

    private void awaitSuccess(long millis, CompletableFuture<?> result) {
        cluster.runningMachines().forEach(machine -> machine.incarnation().scheduleReadyLoops());
        await(millis, result::isDone);
        result.join();
    }

    private void isolate(Machine machine) {
        for (Machine other : cluster.machines()) {
            cluster.network().cut(machine.id(), other.id());
            cluster.network().cut(other.id(), machine.id());
        }
    }

    private boolean hasCaughtUp(Machine replica) {
        return node(replica).cluster().appliedIndex() >= node(leader).cluster().committedIndex();
    }

    /** Returns the leader's only series of a metric, or -1 if there is none. */
    private double gauge(String name) {
        var text = new StringBuilder();
        try {
            leader.incarnation().metrics().writeText(name, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findFirst()
                .orElse(-1);
    }
}
