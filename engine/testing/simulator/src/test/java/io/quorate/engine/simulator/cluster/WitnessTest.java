package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.node.witness.WitnessStatus.State.ALONE;
import static io.quorate.engine.node.witness.WitnessStatus.State.DIVERGED;
import static io.quorate.engine.node.witness.WitnessStatus.State.INACTIVE;
import static io.quorate.engine.node.witness.WitnessStatus.State.PROTECTED;
import static io.quorate.engine.node.witness.WitnessStatus.State.UNPROTECTED;
import static io.quorate.engine.node.witness.WitnessStatus.State.WAITING;
import static io.quorate.engine.simulator.cluster.SimulatedWitness.stateOf;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.witness.WitnessStatus;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Tests the failure table of a witness (ADR 48). The election timeout is one second. {@code
 * -Dsimulator.witnessSeeds=N} sets the number of seeds with random faults.
 */
class WitnessTest extends ScriptedClusterTest {
    private static final int SEEDS = Integer.getInteger("simulator.witnessSeeds", 15);

    private SimulatedWitness witness;
    private Machine follower;

    private void startProtected(long newSeed) {
        seed = newSeed;
        start(SimulatedCluster.withWitness(seed));
        witness = cluster.witness().orElseThrow();
        awaitProtected();
    }

    private void awaitProtected() {
        await(10_000, () -> cluster.machines().stream().allMatch(m -> stateOf(m) == PROTECTED));
        awaitLeader();
        follower = followers.getFirst();
    }

    private void complete(long timeoutMillis, CompletableFuture<?> request) {
        await(timeoutMillis, request::isDone);
        request.join();
    }

    private CompletableFuture<?> reconfigure(Machine machine, Command change) {
        var result = node(machine).cluster().reconfigure(change);
        machine.incarnation().scheduleReadyLoops();
        return result;
    }

    @ParameterizedTest
    @EnumSource(names = {"WITNESS", "AUTOMATION_WITH_WITNESS"})
    void invariantsHoldUnderRandomFaults(Scenario scenario) {
        int claims = 0;
        int lateWrites = 0;
        for (seed = 1; seed <= SEEDS; seed++) {
            cluster = new SimulatedCluster(scenario, seed);
            try {
                cluster.run(scenario == Scenario.WITNESS ? 20_000 : 5_000);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            claims += cluster.witness().orElseThrow().claimCount();
            lateWrites += cluster.witness().orElseThrow().lateWriteCount();
        }
        System.out.printf(
                "%s: %d seeds, %d claims, %d late writes%n", scenario, SEEDS, claims, lateWrites);
        assertTrue(claims >= SEEDS / 3, "too few claims: " + claims);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void writesResumeWithinTwoElectionTimeoutsOfASilentFailure(long newSeed) {
        startProtected(newSeed);
        for (int round = 0; round < 4; round++) {
            Machine victim = round % 2 == 0 ? leader : follower;
            Machine survivor = round % 2 == 0 ? follower : leader;
            victim.crash();
            await(1_400, () -> cluster.leader() == survivor);
            complete(survivor == leader ? 1_000 : 200, put(survivor));
            assertEquals(ALONE, stateOf(survivor));
            victim.start();
            awaitProtected();
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void exitOfAProcessIsNotWaitedOut(long newSeed) {
        startProtected(newSeed);
        leader.crash();
        cluster.network().reportDown(leader.id());
        await(300, () -> cluster.leader() == follower);
        complete(200, put(follower));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void leaderKeepsLeadingWhenTheLinkFails(long newSeed) {
        startProtected(newSeed);
        long term = node(leader).cluster().term();
        cluster.network().cut(leader.id(), follower.id());
        cluster.network().cut(follower.id(), leader.id());
        complete(1_000, put(leader));
        run(5_000);
        assertEquals(List.of(ALONE, WAITING), List.of(stateOf(leader), stateOf(follower)));
        assertEquals(0, node(follower).cluster().leader());
        cluster.network().heal();
        awaitProtected();
        assertEquals(term, node(leader).cluster().term());
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void stalledDiskOfEitherMemberCountsAsItsFailure(long newSeed) {
        startProtected(newSeed);
        follower.disk().stall(3_000 * MILLI);
        complete(1_000, put(leader));
        run(3_000);
        awaitProtected();
        leader.disk().stall(60_000 * MILLI);
        put(leader);
        await(10_000, () -> cluster.leader() == follower);
        complete(200, put(follower));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void leaderWithAFullDiskHandsOverSoThatWritesContinue(long newSeed) {
        startProtected(newSeed);
        leader.disk().simulateFull(60_000 * MILLI);
        complete(4_000, put(follower));
        assertEquals(ALONE, stateOf(follower));
        complete(200, node(follower).kv().readBarrier());
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void memberThatLacksWritesWaitsForTheOneThatRanAlone(long newSeed) {
        startProtected(newSeed);
        follower.crash();
        complete(2_000, put(leader));
        leader.crash();
        follower.start();
        run(10_000);
        WitnessStatus status = statusOf(follower);
        assertEquals(WAITING, status.state());
        assertTrue(status.description().contains(Long.toHexString(leader.id())));
        assertNull(cluster.leader());

        follower.crash();
        leader.start();
        await(2_000, () -> cluster.leader() == leader);
        complete(200, put(leader));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void eitherMemberStartsAloneAfterBothHaveLostPower(long newSeed) {
        startProtected(newSeed);
        complete(200, put(leader));
        Machine survivor = seed % 2 == 0 ? leader : follower;
        cluster.machines().forEach(Machine::crash);
        survivor.start();
        await(2_000, () -> cluster.leader() == survivor);
        complete(200, put(survivor));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void witnessIsNeededOnlyToFailOver(long newSeed) {
        startProtected(newSeed);
        witness.cutOff(10_000 * MILLI);
        for (int i = 0; i < 30; i++) {
            complete(100, put(follower));
            run(100);
        }
        assertEquals(UNPROTECTED, stateOf(leader));
        follower.crash();
        run(3_000);
        assertEquals(WAITING, stateOf(leader));
        await(6_000, () -> cluster.leader() == leader);
        complete(200, put(leader));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void holderContinuesWithoutTheWitness(long newSeed) {
        startProtected(newSeed);
        follower.crash();
        complete(2_000, put(leader));
        witness.cutOff(60_000 * MILLI);
        run(3_000);
        follower.start();
        await(5_000, () -> stateOf(leader) == UNPROTECTED);
        follower.crash();
        complete(1_000, put(leader));
    }

    @Test
    void brokenAssumptionsAreDetectedUnderRandomFaults() {
        int divergences = 0;
        for (seed = 1; seed <= SEEDS; seed++) {
            cluster = new SimulatedCluster(Scenario.DIVERGENCE, seed);
            assertDoesNotThrow(() -> cluster.run(0), "seed " + seed);
            if (stateOf(cluster.machines().getFirst()) == DIVERGED) divergences++;
        }
        System.out.printf("DIVERGENCE: %d seeds, %d diverged%n", SEEDS, divergences);
        assertTrue(divergences > 0 && divergences < SEEDS, "diverged: " + divergences);
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void stutteringLeaderDoesNotTakeTheWitness(long newSeed) {
        startProtected(newSeed);
        for (int i = 0; i < 5; i++) {
            leader.incarnation().stutter(700 * MILLI);
            run(900);
        }
        assertEquals(0, witness.claimCount());
    }

    @Test
    void memberWithoutSpaceForAForkLeavesTheWitnessToItsPeer() {
        startProtected(1);
        leader.disk().rejectsNewFiles = true;
        cluster.network().cut(leader.id(), follower.id());
        cluster.network().cut(follower.id(), leader.id());
        await(2_000, () -> cluster.leader() == follower);
        complete(200, put(follower));
    }

    @Test
    void diskThatFillsDuringAClaimDoesNotKeepThePeerOut() {
        startProtected(1);
        leader.crash();
        await(2_000, () -> witness.claimCount() == 1);
        follower.disk().rejectsNewFiles = true;
        run(3_000);
        assertEquals(WAITING, stateOf(follower));
        leader.start();
        await(10_000, () -> stateOf(leader) == PROTECTED && stateOf(follower) == UNPROTECTED);
        complete(200, put(leader));
    }

    @ParameterizedTest(name = "leader: {0}")
    @ValueSource(booleans = {false, true})
    void memberIsUnprotectedWhileItHasNoSpaceForAFork(boolean leads) {
        startProtected(1);
        Machine full = leads ? leader : follower;
        Machine peer = leads ? follower : leader;
        full.disk().rejectsNewFiles = true;
        await(1_300, () -> stateOf(full) == UNPROTECTED);
        assertTrue(statusOf(full).description().contains("disk is full"));
        assertEquals(PROTECTED, stateOf(peer));
        complete(200, put(full));

        full.disk().rejectsNewFiles = false;
        await(1_300, () -> stateOf(full) == PROTECTED);
        peer.crash();
        await(2_000, () -> stateOf(full) == ALONE);
    }

    @Test
    void membersWhoseLogsAreStalledAreUnprotected() {
        startProtected(1);
        cluster.machines().forEach(machine -> machine.disk().stall(4_000 * MILLI));
        put(leader);
        await(2_000, () -> stateOf(leader) == UNPROTECTED && stateOf(follower) == UNPROTECTED);
        awaitProtected();
    }

    @Test
    void copyFromBeforeTheLastRefreshWaitsForItsPeer() {
        startProtected(1);
        VirtualDisk snapshot = follower.snapshotDisk();
        complete(200, put(leader));
        long writes = witness.writeCount();
        run(1_000_000);
        assertEquals(writes + 1, witness.writeCount());

        startOnlyFrom(follower, snapshot);
        assertEquals(WAITING, stateOf(follower));
        assertTrue(statusOf(follower).description().contains("older copy"));
        leader.start();
        awaitProtected();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void newerCopyIsDetectedByThePeerThatHasOneMoreWrite(long newSeed) {
        startProtected(newSeed);
        Machine reverted = seed % 2 == 0 ? leader : follower;
        Machine intact = seed % 2 == 0 ? follower : leader;
        VirtualDisk snapshot = reverted.snapshotDisk();
        complete(200, put(leader));
        run(250);

        startOnlyFrom(reverted, snapshot);
        assertEquals(ALONE, stateOf(reverted));
        intact.start();
        await(1_000, () -> stateOf(reverted) == DIVERGED && stateOf(intact) == DIVERGED);
        assertEquals(node(reverted).state().revision() + 1, node(intact).state().revision());

        run(100);
        intact.crash();
        reverted.crash();
        reverted.start();
        run(5_000);
        assertEquals(DIVERGED, stateOf(reverted));
        assertNull(cluster.leader());
    }

    @Test
    void copyFromBeforeAThirdVoterDoesNotFollowIt() {
        startProtected(1);
        Machine reverted = follower;
        VirtualDisk snapshot = reverted.snapshotDisk();
        run(5_000);
        cluster.nemesis().addMember(leader, false);
        leader.incarnation().scheduleReadyLoops();
        await(10_000, () -> cluster.runningMachines().size() == 3);
        run(3_000);
        Machine third = cluster.machines().getLast();

        startOnlyFrom(reverted, snapshot);
        assertEquals(ALONE, stateOf(reverted));
        cluster.network().cut(leader.id(), reverted.id());
        cluster.network().cut(reverted.id(), leader.id());
        leader.start();
        leader.incarnation().starveTicks(5_000 * MILLI);
        third.start();
        await(10_000, () -> stateOf(reverted) == DIVERGED);
        cluster.network().heal();
        run(3_000);
        complete(1_000, put(leader));
    }

    @Test
    void membersThatAreRevertedTogetherAreProtectedAgain() {
        startProtected(1);
        VirtualDisk leaderSnapshot = leader.snapshotDisk();
        VirtualDisk followerSnapshot = follower.snapshotDisk();
        follower.crash();
        for (int i = 0; i < 20; i++) complete(2_000, put(leader));

        startOnlyFrom(follower, followerSnapshot);
        leader.revertDisk(leaderSnapshot);
        leader.start();
        awaitProtected();
    }

    @Test
    void memberWhoseClaimIsOverwrittenReportsTheStore() {
        startProtected(1);
        Runnable restore = witness.backUp();
        follower.crash();
        complete(2_000, put(leader));
        cluster.mayDiverge = true;
        restore.run();
        run(2_000);
        follower.start();
        run(5_000);
        assertEquals(UNPROTECTED, stateOf(leader));
        assertTrue(statusOf(leader).error().contains("overwritten a confirmed claim"));
    }

    /** Cuts the power of all machines, and starts one from a snapshot of its disk. */
    private void startOnlyFrom(Machine machine, VirtualDisk snapshot) {
        cluster.machines().forEach(Machine::crash);
        run(1_000);
        cluster.mayDiverge = true;
        machine.revertDisk(snapshot);
        machine.start();
        run(5_000);
    }

    private static WitnessStatus statusOf(Machine machine) {
        return node(machine).cluster().witnessStatus().orElseThrow();
    }

    @Test
    void loneMemberChangesTheVotersOnlyByRemovingItsPeer() {
        startProtected(1);
        follower.crash();
        complete(2_000, put(leader));
        var third = new Member(3, "", List.of(Machine.peerUrl("c")), List.of(), false);
        for (Command change :
                List.of(new Command.MemberAdd(third), new Command.MemberRemove(leader.id()))) {
            Throwable rejection = reconfigure(leader, change).exceptionNow();
            assertEquals(
                    EtcdError.UNHEALTHY_CLUSTER,
                    assertInstanceOf(EtcdException.class, rejection).error());
        }
        // As if it had been validated before the failure, or by another member.
        CompletableFuture<?> unchecked = node(leader).kv().propose(new Command.MemberAdd(third));
        complete(200, put(leader));
        assertFalse(unchecked.isDone());

        complete(200, reconfigure(leader, new Command.MemberRemove(follower.id())));
        run(200);
        assertEquals(INACTIVE, stateOf(leader));
        complete(200, put(leader));
    }

    @Test
    void witnessIsInactiveWhileEtcdCanBeAMember() {
        startProtected(1);
        follower.crash();
        follower.requestsEtcdProtocol = true;
        follower.start();
        await(10_000, () -> stateOf(leader) == INACTIVE && stateOf(follower) == INACTIVE);
        follower.crash();
        run(5_000);
        assertNull(cluster.leader());
    }
}
