package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.witness.WitnessStatus.State;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.random.RandomGenerator;

/** Disturbs the witness, and changes the voters so that the cluster keeps returning to two. */
final class WitnessNemesis {
    private static final long MILLI = 1_000_000;

    private final SimulatedCluster cluster;
    private final SimulatedWitness witness;
    private final RandomGenerator random;

    /** How often a pair grows or shrinks; drawn from the seed. */
    private final int changePercent;

    private boolean stopped;

    WitnessNemesis(SimulatedCluster cluster, SimulatedWitness witness) {
        this.cluster = cluster;
        this.witness = witness;
        this.random = cluster.random();
        this.changePercent = random.nextInt(3) * random.nextInt(30);
        witness.setFailurePercent(random.nextInt(3) * random.nextInt(25));
        // A member should need its claim again while its release is in flight.
        witness.onRelease(machine -> {
            if (!stopped && random.nextInt(3) == 0) cluster.nemesis().isolate(machine);
        });
    }

    void start() {
        cluster.scheduler()
                .schedule(
                        random.nextLong(1000 * MILLI),
                        "---- next change",
                        () -> {
                            if (stopped) return;
                            if (random.nextInt(40) == 0) {
                                witness.cutOff(random.nextLong(4000 * MILLI));
                            }
                            Machine leader = cluster.leader();
                            if (leader != null) changeVoters(leader);
                            start();
                        });
    }

    void stop() {
        stopped = true;
        witness.setFailurePercent(0);
        // The peer that would have refused the empty volume may have been removed.
        for (Machine machine : cluster.machines()) {
            if (!machine.hasLostVolume()) continue;
            machine.crash();
            machine.remountVolume();
        }
    }

    private void changeVoters(Machine leader) {
        Node node = leader.incarnation().node();
        List<Member> members = node.state().membership().members();
        List<Member> voters = members.stream().filter(member -> !member.learner()).toList();
        boolean isSettled = SimulatedWitness.stateOf(leader) == State.PROTECTED;
        if (voters.size() == 2 && random.nextInt(isSettled ? 60 : 400) >= changePercent) return;
        if (voters.size() > 2 || (voters.size() == 2 && random.nextInt(3) == 0)) {
            // Removing the newest member brings back an earlier pair.
            List<Member> candidates = voters.size() > 2 ? voters : members;
            Member newest =
                    candidates.stream()
                            .filter(member -> member.peerUrls().getFirst().contains("//j"))
                            .findFirst()
                            .filter(_ -> random.nextInt(4) > 0)
                            .orElse(candidates.get(random.nextInt(candidates.size())));
            node.cluster().reconfigure(new Command.MemberRemove(newest.id()));
        } else if (voters.size() < members.size()) {
            cluster.nemesis().promoteLearner(leader);
        } else {
            cluster.nemesis().addMember(leader, random.nextBoolean());
        }
        leader.incarnation().scheduleReadyLoops();
        // The moment at which the members disagree about the configuration.
        if (random.nextBoolean()) {
            cluster.scheduler()
                    .schedule(
                            random.nextLong(15 * MILLI),
                            "---- isolate a voter",
                            () -> {
                                Machine voter =
                                        cluster.findMachine(
                                                voters.get(random.nextInt(voters.size())).id());
                                if (voter != null && !stopped) cluster.nemesis().isolate(voter);
                            });
        }
    }
}
