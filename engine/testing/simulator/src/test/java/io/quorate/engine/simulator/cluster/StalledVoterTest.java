package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.simulator.cluster.SimulatedVolume.Image;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/**
 * Tests restarts with automatic membership while the voter with the longest log is stalled (ADR
 * 45).
 */
class StalledVoterTest extends ScriptedClusterTest {
    private static final long FAULT_MILLIS = 60_000;

    private List<ManagedHost> others;

    /** Forms a cluster without random faults, with the first seed that gives the size. */
    private void form(int size) {
        do {
            cluster = new SimulatedCluster(Scenario.AUTOMATION, ++seed);
        } while (cluster.deployment().desired().size() != size);
        System.out.println("seed " + seed);
        cluster.deployment().nemesis().stop();
        cluster.crashInjector().stop();
        cluster.network().stopFaults();
        List<ManagedHost> hosts = cluster.deployment().hosts().subList(0, size);
        hosts.forEach(ManagedHost::start);
        await(
                60_000,
                () ->
                        hosts.stream()
                                .allMatch(host -> host.progress().activity() == Activity.STABLE));
        run(2_000);
        awaitLeader();
        others = hosts.stream().filter(host -> !host.isLeader()).toList();
    }

    /** Stops the followers, and leaves the leader with an entry that it cannot store. */
    private void failLeaderDisk(boolean full) {
        others.forEach(ManagedHost::crash);
        if (full) leader.disk().simulateFull(FAULT_MILLIS * MILLI);
        else leader.disk().stall(FAULT_MILLIS * MILLI);
        put(leader);
        run(5_000);
        assertNull(cluster.leader());
    }

    private void assertOthersWaitForTheDisk() {
        others.forEach(ManagedHost::start);
        run(FAULT_MILLIS - 10_000);
        assertNull(cluster.leader());
        String reason = others.getFirst().progress().description();
        assertTrue(reason.contains("stalled or full"), reason);
        await(60_000, () -> cluster.leader() != null);
        assertEquals(leader, cluster.leader());
    }

    private void write(Machine machine) {
        var result = put(machine);
        await(5_000, result::isDone);
        result.join();
    }

    @ParameterizedTest(name = "{0} voters, full: {1}, copy: {2}")
    @CsvSource({"3, false, false", "3, true, false", "5, false, false", "5, false, true"})
    void restartedMajorityElectsALeader(int size, boolean full, boolean withCopy) {
        form(size);
        failLeaderDisk(full);
        SimulatedVolume volume = others.getFirst().volume();
        volume.mount(new Image(volume.data(), volume.joinState(), withCopy));
        others.forEach(ManagedHost::start);
        await(25_000, () -> others.stream().anyMatch(ManagedHost::isLeader));
        write(cluster.leader());

        run(FAULT_MILLIS);
        write(leader);
    }

    @Test
    void copyWaitsForTheStalledVoter() {
        form(3);
        failLeaderDisk(false);
        SimulatedVolume volume = others.getFirst().volume();
        volume.mount(new Image(volume.data(), volume.joinState(), true));
        assertOthersWaitForTheDisk();
    }

    @Test
    void unrecognizedRollbackLosesNothingThatTheStalledVoterHasApplied() {
        form(3);
        SimulatedVolume volume = others.getFirst().volume();
        Image old = volume.snapshot();
        others.getLast().crash();
        write(leader);
        failLeaderDisk(false);
        cluster.deployment().checker().onRollBack(old);
        volume.mount(new Image(old.data(), old.joinState(), false));
        assertOthersWaitForTheDisk();
    }
}
