package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.runtime.FlowLimits;
import io.quorate.engine.simulator.scenario.CrashPoint;
import io.quorate.engine.simulator.scenario.Scenario;

import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The parameters of one run. They are drawn from its seed, so that a condition that is rare in one
 * run is frequent or absent in another.
 *
 * @param initialCluster the peer URLs of the initial members, by name; empty with automatic
 *     membership
 * @param snapshotCount the entries between checkpoints
 * @param catchUpEntries the entries retained after a checkpoint
 * @param preVote whether elections use pre-vote
 * @param strictReconfigCheck whether membership changes are checked against the quorum
 * @param clients the number of concurrent clients
 * @param keys the number of keys
 * @param thinkTimeNanos the mean time between a client's operations
 * @param lossPercent the share of messages that are lost
 * @param duplicatePercent the share of messages that are duplicated
 * @param latencyNanos the approximate maximum message latency, except for stragglers
 * @param stragglerPercent the share of messages that take much longer
 * @param faultIntervalNanos the mean time between faults
 * @param backlogNanos the maximum time that a resumed member takes to read its pending input
 * @param inlineRunPercent how often a loop that may run inline does so
 * @param stallAfterElectionPercent how often the followers' disks stall after an election
 * @param faultWeights the relative weight of each fault
 * @param authIntervalNanos the mean time between auth changes; 0 for none
 * @param crashPointPercent how often a member that reaches a {@link CrashPoint} crashes there
 * @param maxReadEntries the most entries that one read of a log returns; 0 for no limit. With a
 *     limit, each link delivers in order
 * @param commitsPerFlush the mean number of lazy commits after which a state store flushes without
 *     being requested to
 */
public record SimulationSettings(
        Map<String, List<String>> initialCluster,
        long snapshotCount,
        long catchUpEntries,
        boolean preVote,
        boolean strictReconfigCheck,
        int clients,
        int keys,
        long thinkTimeNanos,
        int lossPercent,
        int duplicatePercent,
        long latencyNanos,
        int stragglerPercent,
        long faultIntervalNanos,
        long backlogNanos,
        int inlineRunPercent,
        int stallAfterElectionPercent,
        Map<Nemesis.Fault, Integer> faultWeights,
        long authIntervalNanos,
        int crashPointPercent,
        int maxReadEntries,
        int commitsPerFlush) {
    private static final long MILLI = 1_000_000;
    private static final int[] INLINE_RUN_PERCENT = {0, 20, 80, 100, 100};

    static SimulationSettings generate(Scenario scenario, RandomGenerator random) {
        SimulationSettings generalSettings = generate(random);
        return switch (scenario) {
            case GENERAL -> generalSettings;
            case MEMBERSHIP -> generalSettings.withMembershipCrashes(random);
            case PROTOCOL -> {
                generalSettings.faultWeights.put(Nemesis.Fault.CHANGE_PROTOCOL, 200);
                yield generalSettings;
            }
            case LOST_VOLUME -> {
                generalSettings.faultWeights.put(Nemesis.Fault.LOSE_VOLUME, 400);
                yield generalSettings;
            }
            case REPLICAS -> {
                generalSettings.faultWeights.put(Nemesis.Fault.ADD_LEARNER, 1500);
                generalSettings.faultWeights.put(Nemesis.Fault.PROMOTE, 1);
                yield generalSettings;
            }
            case WITNESS, DIVERGENCE -> generalSettings.withTwoVoters(random);
            case AUTOMATION, AUTOMATION_WITH_WITNESS ->
                    generalSettings.withAutomaticMembership(random);
            case RELIABLE, COPY -> generalSettings.withReliableNetwork(3);
        };
    }

    /** Returns limits of which each is the default, or so small that a run reaches it. */
    static FlowLimits limitsOf(long seed) {
        var random = new SplittableRandom(~seed);
        FlowLimits defaults = FlowLimits.DEFAULTS;
        return new FlowLimits(
                random.nextInt(4) == 0 ? random.nextInt(512) : defaults.maxBatchBytes(),
                random.nextInt(4) == 0 ? random.nextInt(512) : defaults.maxMessageBytes(),
                random.nextInt(4) == 0 ? random.nextInt(1, 9) : defaults.maxInflightMessages(),
                random.nextInt(4) == 0 ? random.nextInt(2, 17) : defaults.maxWriteBacklog());
    }

    /** Leaves changes of the voters to the {@link WitnessNemesis}. */
    private SimulationSettings withTwoVoters(RandomGenerator random) {
        Stream.of(
                        Nemesis.Fault.ADD_MEMBER,
                        Nemesis.Fault.ADD_LEARNER,
                        Nemesis.Fault.PROMOTE,
                        Nemesis.Fault.REMOVE_MEMBER,
                        Nemesis.Fault.CHANGE_MANY)
                .forEach(faultWeights::remove);
        faultWeights.put(Nemesis.Fault.LOSE_VOLUME, 60);
        faultWeights.put(Nemesis.Fault.CHANGE_PROTOCOL, 10);
        return new SimulationSettings(
                initialCluster(2),
                snapshotCount,
                catchUpEntries,
                preVote,
                strictReconfigCheck,
                clients,
                keys,
                (20 + random.nextInt(400)) * MILLI,
                lossPercent,
                duplicatePercent,
                latencyNanos,
                stragglerPercent,
                3 * faultIntervalNanos,
                backlogNanos,
                inlineRunPercent,
                stallAfterElectionPercent,
                faultWeights,
                0,
                random.nextInt(2) * random.nextInt(8),
                0,
                commitsPerFlush);
    }

    private SimulationSettings withMembershipCrashes(RandomGenerator random) {
        Map<Nemesis.Fault, Integer> weights = new TreeMap<>();
        for (Nemesis.Fault fault : Nemesis.Fault.values()) {
            weights.put(
                    fault,
                    switch (fault) {
                        case ADD_MEMBER, ADD_LEARNER, REMOVE_MEMBER -> 50;
                        case PROMOTE -> 150;
                        default -> fault.weight();
                    });
        }
        // New members catch up either from snapshots or from the whole log.
        long retainedEntries = random.nextBoolean() ? catchUpEntries : Integer.MAX_VALUE;
        return new SimulationSettings(
                initialCluster,
                snapshotCount,
                retainedEntries,
                preVote,
                strictReconfigCheck,
                clients,
                keys,
                (50 + random.nextInt(300)) * MILLI,
                lossPercent,
                duplicatePercent,
                latencyNanos,
                0,
                (100 + random.nextInt(700)) * MILLI,
                backlogNanos,
                inlineRunPercent,
                stallAfterElectionPercent,
                weights,
                0,
                2 + random.nextInt(10),
                1 + random.nextInt(40),
                1 << random.nextInt(7));
    }

    /** Leaves crashes, partitions and the membership to the {@link Deployment}. */
    private SimulationSettings withAutomaticMembership(RandomGenerator random) {
        Map<Nemesis.Fault, Integer> weights = new TreeMap<>();
        Stream.of(
                        Nemesis.Fault.PAUSE,
                        Nemesis.Fault.DISK_STALL,
                        Nemesis.Fault.GRAY_FAILURE,
                        Nemesis.Fault.TRANSFER,
                        Nemesis.Fault.FALSE_DOWN_REPORTS)
                .forEach(fault -> weights.put(fault, fault.weight()));
        return new SimulationSettings(
                Map.of(),
                snapshotCount,
                catchUpEntries,
                preVote,
                strictReconfigCheck,
                0,
                0,
                0,
                lossPercent,
                duplicatePercent,
                latencyNanos,
                stragglerPercent,
                4 * faultIntervalNanos,
                backlogNanos,
                inlineRunPercent,
                stallAfterElectionPercent,
                weights,
                0,
                random.nextInt(2) * random.nextInt(8),
                0,
                commitsPerFlush);
    }

    /** Returns settings for scripted faults: no message is lost, and no snapshot is needed. */
    SimulationSettings withReliableNetwork(int members) {
        return new SimulationSettings(
                initialCluster(members),
                snapshotCount,
                Integer.MAX_VALUE,
                true,
                strictReconfigCheck,
                clients,
                keys,
                thinkTimeNanos,
                0,
                0,
                latencyNanos,
                0,
                faultIntervalNanos,
                backlogNanos,
                inlineRunPercent,
                0,
                faultWeights,
                0,
                0,
                0,
                commitsPerFlush);
    }

    private static Map<String, List<String>> initialCluster(int count) {
        Map<String, List<String>> initialCluster = new TreeMap<>();
        while (initialCluster.size() < count) {
            String name = Character.toString('a' + initialCluster.size());
            initialCluster.put(name, List.of(Machine.peerUrl(name)));
        }
        return initialCluster;
    }

    private static SimulationSettings generate(RandomGenerator random) {
        int[] clusterSizes = {1, 2, 3, 3, 3, 3, 5};
        Map<String, List<String>> initialCluster =
                initialCluster(clusterSizes[random.nextInt(clusterSizes.length)]);
        Map<Nemesis.Fault, Integer> faultWeights = new TreeMap<>();
        for (Nemesis.Fault fault : Nemesis.Fault.values()) {
            faultWeights.put(fault, fault.weight() * (1 << 2 * random.nextInt(5)) / 4);
        }
        return new SimulationSettings(
                initialCluster,
                10 + random.nextInt(200),
                random.nextInt(30),
                random.nextInt(4) != 0,
                random.nextBoolean(),
                3 + random.nextInt(6),
                1 + random.nextInt(5),
                (1 + random.nextInt(60)) * MILLI,
                random.nextInt(3) * random.nextInt(10),
                random.nextInt(10),
                (1 + random.nextInt(20)) * MILLI / 4,
                random.nextInt(4),
                (100 + random.nextInt(3000)) * MILLI,
                random.nextBoolean() ? MILLI : 10 * MILLI,
                INLINE_RUN_PERCENT[random.nextInt(INLINE_RUN_PERCENT.length)],
                random.nextInt(3) * 40,
                faultWeights,
                random.nextBoolean() ? 0 : (2 + random.nextInt(200)) * MILLI,
                0,
                0,
                64);
    }
}
