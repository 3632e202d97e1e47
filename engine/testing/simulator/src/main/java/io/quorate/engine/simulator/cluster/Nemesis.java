package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNullElse;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Injects random faults and membership changes. */
public final class Nemesis {
    private static final long MILLI = 1_000_000;
    private static final int MAX_MACHINES = 12;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private boolean stopped;
    private int joinerCount;
    private int wrongVolumeExitCount;

    Nemesis(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    /**
     * The fault types, with their average weights. The order of the constants affects every run.
     */
    public enum Fault {
        CRASH(10),
        CRASH_ALL(2),
        CRASH_LEADER(8),
        CRASH_IN_WRITE(10),
        PAUSE(8),
        PAUSE_LEADER(6),
        PAUSE_LEADER_IN_READ_ROUND(16),
        PARTITION(10),
        ISOLATE_LEADER(8),
        ISOLATE_STARVED_LEADER(8),
        ONE_WAY_PARTITION(4),
        CLOCK_JUMP(4),
        WALL_CLOCK_STEP(4),
        DISK_STALL(6),
        GRAY_FAILURE(6),
        DISK_FULL(6),
        SLOW_LOOPS(6),
        TRANSFER(6),
        ADD_MEMBER(3),
        ADD_LEARNER(3),
        PROMOTE(6),
        REMOVE_MEMBER(4),
        CHANGE_MANY(4),
        COMPACT(4),
        CHANGE_PROTOCOL(0),
        LOSE_VOLUME(0),
        REJECT_LEADER(8),
        FALSE_DOWN_REPORTS(8);

        private final int weight;

        Fault(int weight) {
            this.weight = weight;
        }

        int weight() {
            return weight;
        }
    }

    void start() {
        scheduleNext();
    }

    void stop() {
        stopped = true;
    }

    private void scheduleNext() {
        long delayNanos = 1 + random.nextLong(2 * cluster.settings().faultIntervalNanos());
        Fault fault = randomFault();
        cluster.scheduler().schedule(delayNanos, new InjectFault(this, fault));
    }

    private Fault randomFault() {
        Map<Fault, Integer> weights = cluster.settings().faultWeights();
        int roll = random.nextInt(weights.values().stream().mapToInt(w -> w).sum());
        for (Map.Entry<Fault, Integer> weight : weights.entrySet()) {
            roll -= weight.getValue();
            if (roll < 0) {
                return weight.getKey();
            }
        }
        throw new AssertionError("weights do not add up");
    }

    private record InjectFault(Nemesis nemesis, Fault fault) implements EventScheduler.Action {
        @Override
        public void run() {
            if (!nemesis.stopped) {
                nemesis.inject(fault);
                nemesis.scheduleNext();
            }
        }

        @Override
        public String toString() {
            return "---- " + fault;
        }
    }

    private long randomDurationNanos() {
        return (10 + random.nextInt(random.nextBoolean() ? 500 : 6000)) * MILLI;
    }

    /** Returns a duration that is usually long enough to elect a new leader. */
    private long randomLongDurationNanos() {
        return (2500 + random.nextInt(3500)) * MILLI;
    }

    private void inject(Fault fault) {
        List<Machine> runningMachines = cluster.runningMachines();
        if (runningMachines.isEmpty()) {
            return;
        }
        Machine victim = runningMachines.get(random.nextInt(runningMachines.size()));
        Machine leader = requireNonNullElse(cluster.leader(), victim);
        switch (fault) {
            case CRASH -> crash(victim);
            case CRASH_LEADER -> crash(leader);
            case CRASH_IN_WRITE -> victim.disk().onNextWrite(new PowerFailure(this, victim));
            case CRASH_ALL -> runningMachines.forEach(this::crash);
            case PAUSE -> victim.incarnation().stutter(randomDurationNanos());
            case PAUSE_LEADER -> leader.incarnation().pause(randomDurationNanos());
            case PAUSE_LEADER_IN_READ_ROUND -> {
                // The leader should resume and find responses that predate the election of a new
                // leader. That election requires that no other member is paused.
                if (runningMachines.stream()
                        .noneMatch(machine -> machine.incarnation().isPaused())) {
                    leader.incarnation().pauseInNextReadRound(randomLongDurationNanos());
                }
            }
            case PARTITION -> partitionRandomly();
            case ISOLATE_LEADER -> isolate(leader);
            case ISOLATE_STARVED_LEADER -> {
                // The leader keeps serving, but barely ticks and so does not notice the partition.
                leader.incarnation().starveTicks(randomDurationNanos());
                isolate(leader);
            }
            case ONE_WAY_PARTITION ->
                    cutTemporarily(
                            victim,
                            runningMachines.get(random.nextInt(runningMachines.size())),
                            false);
            case CLOCK_JUMP ->
                    victim.incarnation()
                            .jumpClock(randomDurationNanos() * (1 + random.nextInt(20)));
            case WALL_CLOCK_STEP ->
                    victim.incarnation().stepWallClock(random.nextInt(-86_400, 86_400));
            case DISK_STALL -> victim.disk().stall(randomDurationNanos());
            case GRAY_FAILURE ->
                    GrayFailure.random(random)
                            .inject(random.nextBoolean() ? leader : victim, randomDurationNanos());
            case DISK_FULL -> victim.disk().simulateFull(randomDurationNanos());
            case SLOW_LOOPS -> victim.incarnation().slowDown(randomDurationNanos());
            case TRANSFER -> leader.incarnation().node().cluster().moveLeader(victim.id());
            case ADD_MEMBER -> addMember(victim, false);
            case ADD_LEARNER -> addMember(victim, true);
            case PROMOTE -> promoteLearner(random.nextBoolean() ? leader : victim);
            case REMOVE_MEMBER -> removeMember(victim);
            case CHANGE_MANY -> {
                for (int i = random.nextInt(4); i >= 0; i--) {
                    if (random.nextBoolean()) {
                        addMember(leader, false);
                    } else {
                        removeMember(leader);
                    }
                }
            }
            case COMPACT -> compact(victim);
            case CHANGE_PROTOCOL -> changeRequestedProtocol(victim);
            case LOSE_VOLUME -> loseVolume(victim);
            case REJECT_LEADER -> {
                isolate(leader);
                cluster.network().reportDown(leader.id());
            }
            case FALSE_DOWN_REPORTS -> {
                for (Machine observer : runningMachines) {
                    if (random.nextInt(4) > 0) {
                        cluster.network().reportDown(observer.id(), leader.id());
                    }
                }
            }
        }
    }

    /**
     * Sometimes stalls the followers' disks after an election, so that the new leader cannot commit
     * for a while.
     */
    void onElected(Machine leader) {
        if (stopped || random.nextInt(100) >= cluster.settings().stallAfterElectionPercent()) {
            return;
        }
        for (Machine other : cluster.machines()) {
            if (other != leader && other.isUp()) {
                other.disk().stall((50 + random.nextInt(800)) * MILLI);
            }
        }
    }

    /**
     * Sometimes stalls or fills a new member's disk, so that it contacts its peers before its first
     * log record is durable.
     */
    void delayFirstWrite(Machine machine) {
        switch (random.nextInt(4)) {
            case 0 -> machine.disk().stall(randomDurationNanos());
            case 1 -> machine.disk().simulateFull(randomLongDurationNanos());
            default -> {}
        }
    }

    /** Crashes a member and starts it again later. Half of the crashes are silent. */
    void crash(Machine machine) {
        if (machine instanceof ManagedMachine managed) {
            managed.host().fail();
            return;
        }
        machine.crash();
        if (random.nextBoolean()) cluster.network().reportDown(machine.id());
        cluster.scheduler().schedule(randomDurationNanos(), new Restart(machine));
    }

    private record PowerFailure(Nemesis nemesis, Machine machine) implements EventScheduler.Action {
        @Override
        public void run() {
            if (!nemesis.stopped) {
                nemesis.crash(machine);
            }
        }

        @Override
        public String toString() {
            return machine.name() + ": power failure during a write";
        }
    }

    private record Restart(Machine machine) implements EventScheduler.Action {
        @Override
        public void run() {
            if (!machine.isUp() && !machine.isRetired()) {
                machine.start();
            }
        }

        @Override
        public String toString() {
            return machine.name() + ": starts";
        }
    }

    private void partitionRandomly() {
        cluster.network().heal();
        List<Machine> machines = cluster.machines();
        boolean[] side = new boolean[machines.size()];
        for (int i = 0; i < side.length; i++) {
            side[i] = random.nextBoolean();
        }
        for (int i = 0; i < side.length; i++) {
            for (int j = 0; j < side.length; j++) {
                if (side[i] != side[j]) {
                    cluster.network().cut(machines.get(i).id(), machines.get(j).id());
                }
            }
        }
        healLater();
    }

    void isolate(Machine victim) {
        for (Machine other : cluster.machines()) {
            if (other != victim) {
                cluster.network().cut(victim.id(), other.id());
                cluster.network().cut(other.id(), victim.id());
            }
        }
        healLater();
    }

    private void cutTemporarily(Machine from, Machine to, boolean bidirectional) {
        if (from != to) {
            cluster.network().cut(from.id(), to.id());
            if (bidirectional) {
                cluster.network().cut(to.id(), from.id());
            }
            healLater();
        }
    }

    private void healLater() {
        cluster.scheduler().schedule(randomDurationNanos(), new HealNetwork(cluster));
    }

    private record HealNetwork(SimulatedCluster cluster) implements EventScheduler.Action {
        @Override
        public void run() {
            cluster.network().heal();
        }

        @Override
        public String toString() {
            return "---- heal the network";
        }
    }

    void addMember(Machine machine, boolean learner) {
        if (cluster.machines().size() >= MAX_MACHINES) {
            return;
        }
        String name = "j" + ++joinerCount;
        List<String> urls = List.of(Machine.peerUrl(name));
        long id = MemberIds.joiningMemberId(urls, joinerCount);
        Node node = machine.incarnation().node();
        node.cluster()
                .reconfigure(new Command.MemberAdd(new Member(id, "", urls, List.of(), learner)));
        cluster.scheduler().schedule(randomDurationNanos(), new Join(cluster, name, id));
    }

    /** Starts the new member if the cluster has applied its addition. */
    private record Join(SimulatedCluster cluster, String name, long id)
            implements EventScheduler.Action {
        @Override
        public void run() {
            cluster.startJoinerIfAdded(name, id);
        }

        @Override
        public String toString() {
            return name + ": joins if it was added";
        }
    }

    void promoteLearner(Machine machine) {
        Node node = machine.incarnation().node();
        List<Member> learners =
                node.state().membership().members().stream().filter(Member::learner).toList();
        if (!learners.isEmpty()) {
            long learnerId = learners.get(random.nextInt(learners.size())).id();
            node.cluster().reconfigure(new Command.MemberPromote(learnerId));
        }
    }

    private void removeMember(Machine machine) {
        Node node = machine.incarnation().node();
        List<Member> members = node.state().membership().members();
        if (members.size() > 1) {
            long memberId = members.get(random.nextInt(members.size())).id();
            node.cluster().reconfigure(new Command.MemberRemove(memberId));
        }
    }

    /** Restarts a member with another transport, so that the cluster enters or leaves version 0. */
    private void changeRequestedProtocol(Machine victim) {
        Machine machine =
                cluster.machines().stream()
                        .filter(other -> other.isUp() && other.requestsEtcdProtocol)
                        .findFirst()
                        .orElse(victim);
        machine.requestsEtcdProtocol = !machine.requestsEtcdProtocol;
        crash(machine);
    }

    /**
     * Restarts a member on an empty disk, within the guarantee of ADR 41: the others have their
     * data and have seen it start.
     */
    private void loseVolume(Machine victim) {
        if (cluster.settings().initialCluster().size() == 1
                || victim.incarnation().node().state().membership().members().stream()
                                .filter(member -> !member.learner())
                                .count()
                        < (cluster.witness().isPresent() ? 2 : 3)
                || !cluster.machines().stream().allMatch(other -> hasSeenStart(other, victim))) {
            return;
        }
        crash(victim);
        victim.loseVolume();
    }

    private static boolean hasSeenStart(Machine observer, Machine subject) {
        return observer.isUp()
                && !observer.hasLostVolume()
                && observer.incarnation().node().state().membership().members().stream()
                        .anyMatch(m -> m.id() == subject.id() && !m.clientUrls().isEmpty());
    }

    /**
     * Handles the exit of a member that runs on an empty disk. The operator mounts the right
     * volume, removes the member, or lets it restart.
     */
    void onWrongVolume(Machine machine) {
        wrongVolumeExitCount++;
        crash(machine);
        Machine leader = cluster.leader();
        if (stopped || random.nextBoolean()) {
            machine.remountVolume();
        } else if (leader != null && random.nextBoolean()) {
            leader.incarnation()
                    .node()
                    .cluster()
                    .reconfigure(new Command.MemberRemove(machine.id()));
            leader.incarnation().scheduleReadyLoops();
        }
    }

    /** Returns how often a member has exited because it ran on an empty disk. */
    int wrongVolumeExitCount() {
        return wrongVolumeExitCount;
    }

    private void compact(Machine machine) {
        Node node = machine.incarnation().node();
        long revision = node.state().revision() - random.nextInt(20);
        if (revision > 0) {
            node.kv().propose(new Command.Compact(revision, false));
        }
    }
}
