package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects random faults. {@code -Dbackup.seed=N} sets the first seed, and {@code -Dbackup.seeds=K}
 * their number.
 */
class UploaderSimulationTest {
    private static final Duration RETENTION = Duration.ofMinutes(2);
    private static final int FAULTS = 50;

    /** Longer than the longest backoff. */
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(8);

    @Test
    void historyHasNoGapWhileTheLogCanBeRetained() {
        forEachSeed(simulation -> {
            SimulatedCluster cluster = simulation.addCluster(3);
            cluster.members.forEach(member -> member.catchUpEntries = 500);
            simulation.runUntil(cluster::hasNoLag, Duration.ofSeconds(10));
            Instant start = simulation.now();
            for (int i = 0; i < FAULTS; i++) {
                injectTransientFault(simulation, cluster);
                pause(simulation);
            }
            BackupChecker backup = recover(simulation);
            assertEquals(1, backup.histories.size());
            assertEquals(0, backup.gaps());
            assertEquals(0, cluster.gapsReported());
            Instant cutoff = simulation.now().minus(RETENTION);
            backup.assertRestorableSince(cluster, cutoff.isAfter(start) ? cutoff : start);
        });
    }

    @Test
    void clustersWithACommonPastNeverMixAndAllRecover() {
        forEachSeed(simulation -> {
            simulation.addCluster(3);
            for (int i = 0; i < FAULTS; i++) {
                SimulatedCluster cluster = pick(simulation, simulation.clusters);
                if (simulation.chance(0.6)) injectTransientFault(simulation, cluster);
                else injectDestructiveFault(simulation, cluster);
                pause(simulation);
                if (i % 10 == 9) simulation.check();
            }
            recover(simulation);
        });
    }

    @Test
    void latestStateBecomesRestorableAfterObjectsAreDeleted() {
        forEachSeed(simulation -> {
            simulation.policy = new BackupPolicy(Duration.ofHours(1), Duration.ofDays(1));
            SimulatedCluster cluster = simulation.addCluster(3);
            simulation.runUntil(cluster::hasNoLag, Duration.ofSeconds(10));
            for (int i = 0; i < FAULTS / 2; i++) {
                injectTransientFault(simulation, cluster);
                pause(simulation);
                List<String> names = List.copyOf(simulation.store.objects.keySet());
                if (!names.isEmpty() && simulation.chance(0.3)) {
                    simulation.store.objects.remove(pick(simulation, names));
                }
            }
            recover(simulation);
        });
    }

    private static void injectTransientFault(Simulation simulation, SimulatedCluster cluster) {
        SimulatedMember member = pick(simulation, cluster.members);
        switch (simulation.random.nextInt(9)) {
            case 0, 1 -> {
                member.partitioned = false;
                member.down = false;
                cluster.elect(member);
            }
            case 2 -> {
                member.kill();
                member.down = simulation.chance(0.3);
            }
            case 3 -> member.partitioned = !member.partitioned;
            case 4 -> member.rejectsPuts = !member.rejectsPuts;
            case 5 -> simulation.outage = simulation.chance(0.4);
            case 6 -> simulation.failureProbability = pick(simulation, List.of(0.0, 0.02, 0.2));
            case 7 -> simulation.slowProbability = pick(simulation, List.of(0.0, 0.02, 0.3));
            default -> cluster.writeProbability = pick(simulation, List.of(0.0, 0.02, 1.0));
        }
    }

    private static void injectDestructiveFault(Simulation simulation, SimulatedCluster cluster) {
        SimulatedMember member = pick(simulation, cluster.members);
        switch (simulation.random.nextInt(7)) {
            case 0 -> member.installSnapshot();
            case 1 -> cluster.members.forEach(each -> each.maxLogEntries = 30);
            case 2 -> {
                member.kill();
                member.encrypted = !member.encrypted;
            }
            case 3 -> {
                if (simulation.chance(0.3)) simulation.store.objects.clear();
            }
            case 4 -> {
                // All disks are rolled back, possibly to before the first start.
                cluster.members.forEach(SimulatedMember::kill);
                simulation.clusters.remove(cluster);
                cluster.copyAt(simulation.random.nextLong(cluster.lastIndex()));
            }
            default -> {
                if (simulation.clusters.size() < 3) {
                    cluster.copyAt(cluster.lastIndex()).writeProbability = cluster.writeProbability;
                }
            }
        }
    }

    private static void pause(Simulation simulation) {
        simulation.run(Duration.ofMillis(simulation.random.nextLong(10_000)));
    }

    /** Ends all faults, and asserts that the latest state of each cluster becomes restorable. */
    private static BackupChecker recover(Simulation simulation) {
        simulation.outage = false;
        simulation.failureProbability = 0;
        simulation.slowProbability = 0;
        for (SimulatedCluster cluster : simulation.clusters) {
            cluster.writeProbability = 0;
            for (SimulatedMember member : cluster.members) {
                member.down = false;
                member.partitioned = false;
                member.rejectsPuts = false;
                member.maxLogEntries = Long.MAX_VALUE;
            }
            // A follower that has lost its last request reports lag until the next one.
            cluster.write();
        }
        // The store must have been scanned since the last fault, or the reports are stale.
        simulation.run(Duration.ofSeconds(75));
        simulation.runUntil(
                () ->
                        simulation.openSnapshots == 0
                                && simulation.clusters.stream()
                                        .allMatch(SimulatedCluster::hasNoLag),
                RECOVERY_LIMIT);
        BackupChecker backup = simulation.check();
        for (SimulatedCluster cluster : simulation.clusters) {
            assertTrue(
                    backup.canRestore(cluster.state()),
                    () ->
                            "no lag is reported, but index %d is missing from %s"
                                    .formatted(cluster.lastIndex(), backup.generations));
        }
        return backup;
    }

    private static <T> T pick(Simulation simulation, List<T> choices) {
        return choices.get(simulation.random.nextInt(choices.size()));
    }

    private static void forEachSeed(Consumer<Simulation> test) {
        long first = Long.getLong("backup.seed", 0);
        int count =
                Integer.getInteger(
                        "backup.seeds", System.getProperty("backup.seed") == null ? 10 : 1);
        System.out.println("seeds: " + count + " from " + first);
        for (long seed = first; seed < first + count; seed++) {
            var simulation = new Simulation(seed);
            simulation.policy = new BackupPolicy(Duration.ofSeconds(30), RETENTION);
            try {
                test.accept(simulation);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("replay with -Dbackup.seed=" + seed + ": " + e, e);
            }
        }
    }
}
