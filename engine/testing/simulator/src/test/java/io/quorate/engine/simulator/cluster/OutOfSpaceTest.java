package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Tests that a member without disk space or memory stops only itself. All times are simulated. */
class OutOfSpaceTest extends ScriptedClusterTest {
    private static final int SEEDS = 5;
    private static final long FOREVER = 3_600_000 * MILLI;
    private static final long SMALL_HEAP_BYTES = 4 << 20;

    @ParameterizedTest(name = "{0} voters, leader: {1}")
    @CsvSource({"2,false", "2,true", "3,false", "3,true", "5,true"})
    void othersContinueAndTheFullMemberRecovers(int voters, boolean isLeader) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(
                    voters == 2
                            ? SimulatedCluster.withWitness(seed)
                            : new SimulatedCluster(voters, seed));
            run(5_000);
            Machine full = isLeader ? leader : followers.getFirst();
            Machine healthy = followers.getLast() == full ? leader : followers.getLast();
            full.disk().simulateFull(FOREVER);
            assertFails(EtcdError.OUT_OF_SPACE, put(full));
            for (int i = 0; i < 20; i++) {
                succeed(put(healthy));
                run(500);
                assertFails(EtcdError.REFUSED, put(full));
                assertFails(EtcdError.REFUSED, node(full).kv().readBarrier());
            }
            full.disk().simulateFull(0);
            awaitRecovery(full);
        }
    }

    @Test
    void leaderCompactsItsLogAndIsNotReplacedByTheFullMember() {
        seed = 1;
        var bounded = new SimulatedCluster(3, seed);
        bounded.machines().forEach(machine -> machine.maxLogBytes = 16 << 10);
        start(bounded);
        Machine full = followers.getFirst();
        full.disk().simulateFull(FOREVER);
        long lastIndex = node(leader).cluster().committedIndex();
        for (int i = 0; i < 2000; i++) succeed(put(leader));
        assertTrue(leader.incarnation().log().baseIndex() > lastIndex + 1000);
        node(leader).cluster().moveLeader(full.id());
        run(3_000);
        assertEquals(leader, cluster.leader());
        full.disk().simulateFull(0);
        awaitRecovery(full);
    }

    @Test
    void fullMemberLeavesTheWitnessToItsPeer() {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(SimulatedCluster.withWitness(seed));
            run(5_000);
            Machine full = followers.getFirst();
            full.disk().simulateFull(FOREVER);
            put(leader);
            run(250);
            leader.crash();
            cluster.network().reportDown(leader.id());
            run(5_000);
            leader.start();
            await(10_000, () -> cluster.leader() == leader);
            succeed(put(leader));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void leaderServesReadsWhileAllDisksAreFull(int voters) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(voters);
            cluster.machines().forEach(machine -> machine.disk().simulateFull(FOREVER));
            put(leader);
            run(20_000);
            succeed(node(leader).kv().readBarrier());
            assertFails(voters == 1 ? EtcdError.NO_SPACE : EtcdError.REFUSED, put(leader));
            cluster.machines().forEach(machine -> machine.disk().simulateFull(0));
            cluster.machines().forEach(this::awaitRecovery);
        }
    }

    @Test
    void alarmOfAnEarlierBuildStaysDisarmedAcrossARestartOnAFullDisk() {
        seed = 1;
        start(3);
        Machine full = followers.getFirst();
        var alarm = new Alarm(full.id(), Alarm.NOSPACE);
        succeed(node(full).kv().propose(new Command.RaiseAlarm(alarm)));
        full.disk().simulateFull(FOREVER);
        succeed(node(leader).kv().propose(new Command.ClearAlarm(alarm)));
        full.crash();
        full.start();
        run(10_000);
        succeed(put(leader));
        full.disk().simulateFull(0);
        awaitRecovery(full);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void memberWithLessMemoryThanAQuorumRaisesNoAlarm(boolean isLeader) {
        startWithSmallMembers(1);
        Machine small = cluster.machines().getFirst();
        Machine large = cluster.machines().getLast();
        succeed(node(leader).cluster().moveLeader((isLeader ? small : large).id()));
        for (int i = 0; i < 60; i++) succeed(putLargeKey(large, i));
        assertNotEquals(small, cluster.leader());
        assertFails(EtcdError.REFUSED, put(small));
        assertTrue(node(small).state().storage().memoryBytes() < SMALL_HEAP_BYTES / 2);

        small.crash();
        small.start();
        run(10_000);
        succeed(put(large));

        small.crash();
        small.heapBytes = 0;
        small.start();
        awaitRecovery(small);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void alarmKeepsDeletionPossibleIfNoQuorumHasMoreMemory(int smallMembers) {
        startWithSmallMembers(smallMembers);
        for (int i = 0; i < 60; i++) putLargeKey(cluster.machines().getLast(), i);
        for (Machine machine : cluster.machines()) {
            assertFails(EtcdError.NO_SPACE, put(machine));
            assertFalse(node(machine).cluster().isOutOfSpace());
            succeed(node(machine).kv().propose(new Command.DeleteRange(new byte[1], new byte[1])));
        }
    }

    private void startWithSmallMembers(int count) {
        seed = 1;
        var mixed = new SimulatedCluster(3, seed);
        mixed.machines().subList(0, count).forEach(machine -> machine.heapBytes = SMALL_HEAP_BYTES);
        start(mixed);
    }

    private CompletableFuture<?> putLargeKey(Machine machine, int index) {
        byte[] key = RegisterWorkload.bytes(index + "k".repeat(40_000));
        var result = node(machine).kv().propose(RegisterWorkload.putCommand(key, ""));
        awaitDone(result);
        run(100);
        return result;
    }

    private void awaitRecovery(Machine machine) {
        run(4_000);
        assertFalse(node(machine).cluster().isOutOfSpace(), "seed " + seed);
        succeed(put(machine));
        succeed(node(machine).kv().readBarrier());
        cluster.checkNoAlarm();
        assertEquals(List.of(), node(machine).maintenance().alarms(), "seed " + seed);
    }

    private void succeed(CompletableFuture<?> request) {
        awaitDone(request);
        assertFalse(request.isCompletedExceptionally(), () -> "seed " + seed + ": " + request);
    }

    private void assertFails(EtcdError error, CompletableFuture<?> request) {
        awaitDone(request);
        assertTrue(request.isCompletedExceptionally(), "seed " + seed);
        assertEquals(error, ((EtcdException) request.exceptionNow()).error(), "seed " + seed);
    }

    private void awaitDone(CompletableFuture<?> request) {
        cluster.runningMachines().forEach(machine -> machine.incarnation().scheduleReadyLoops());
        await(3_000, request::isDone);
    }
}
