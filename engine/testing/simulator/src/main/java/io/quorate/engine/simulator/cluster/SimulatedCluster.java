package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.node.runtime.FlowLimits;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.simulator.scenario.SimulationResult;
import io.quorate.engine.simulator.storage.MemoryStableStorage;
import io.quorate.engine.simulator.storage.StableStorage;
import io.quorate.engine.simulator.trace.EventTrace;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** A simulated cluster with its workloads, faults and invariant checks. */
public final class SimulatedCluster {
    private static final long SECOND = 1_000_000_000;
    private static final long RECOVERY_TIMEOUT_NANOS = 120 * SECOND;
    // Limits recovery by event count as well, because members could exchange messages forever.
    // Recovery normally takes a few thousand events.
    private static final long MAX_RECOVERY_EVENTS = 200_000;

    private final long seed;
    private final StableStorage.Factory storageFactory;
    private final RandomGenerator random;
    private final EventTrace trace = new EventTrace();
    private final EventScheduler scheduler;
    private final SimulationSettings settings;
    private final InvariantChecker checker = new InvariantChecker();
    private final SimulatedNetwork network;
    private final RegisterWorkload registerWorkload;
    private final Nemesis nemesis;
    private final CrashInjector crashInjector;
    private final AuthWorkload authWorkload;
    private final WatchWorkload watchWorkload;
    private final LeaseWorkload leaseWorkload;
    private final V2Workload v2Workload;
    private final Optional<SimulatedWitness> witness;
    private final Optional<Deployment> deployment;
    private final List<Machine> machines = new ArrayList<>();
    private final Set<Long> retiredIds = new HashSet<>();
    private long totalClockJumpNanos;
    private boolean finalWriteDone;
    private boolean runsCopies;

    /** A scripted test keeps the defaults. */
    FlowLimits limits = FlowLimits.DEFAULTS;

    /** Whether the members that join run with {@code --replica}. */
    boolean hasReplicas;

    /** Whether the assumptions of the witness may be broken, and with them those of Raft. */
    boolean mayDiverge;

    private @Nullable InvariantViolationError firstViolation;

    public SimulatedCluster(Scenario scenario, long seed) {
        this(scenario, seed, (machine, random) -> new MemoryStableStorage(random));
    }

    /**
     * Creates a cluster.
     *
     * @param storageFactory creates the stable storage for each machine's log
     */
    SimulatedCluster(Scenario scenario, long seed, StableStorage.Factory storageFactory) {
        this(
                random -> settingsOf(scenario, seed, random),
                seed,
                storageFactory,
                scenario == Scenario.WITNESS
                        || scenario == Scenario.AUTOMATION_WITH_WITNESS
                        || scenario == Scenario.DIVERGENCE
                        || (scenario == Scenario.COPY && CopyRun.Layout.of(seed).hasWitness));
        if (scenario != Scenario.RELIABLE) limits = SimulationSettings.limitsOf(seed);
        runsCopies = scenario == Scenario.COPY;
        mayDiverge = scenario == Scenario.DIVERGENCE;
        hasReplicas =
                scenario == Scenario.REPLICAS || (scenario == Scenario.WITNESS && seed % 5 == 0);
        if (hasReplicas) {
            machines.forEach(machine -> machine.leaderPriority = 50 * random.nextInt(3));
        }
    }

    /** Creates a cluster of the given size for scripted faults. */
    SimulatedCluster(int members, long seed) {
        this(members, seed, false);
    }

    /** Returns a cluster of two members with a witness, for scripted faults. */
    static SimulatedCluster withWitness(long seed) {
        return new SimulatedCluster(2, seed, true);
    }

    private SimulatedCluster(int members, long seed, boolean hasWitness) {
        this(
                random ->
                        SimulationSettings.generate(Scenario.GENERAL, random)
                                .withReliableNetwork(members),
                seed,
                (machine, random) -> new MemoryStableStorage(random),
                hasWitness);
    }

    private SimulatedCluster(
            Function<RandomGenerator, SimulationSettings> settingsGenerator,
            long seed,
            StableStorage.Factory storageFactory,
            boolean hasWitness) {
        this.seed = seed;
        this.storageFactory = storageFactory;
        this.random = new SplittableRandom(seed);
        this.scheduler = new EventScheduler(trace);
        this.settings = settingsGenerator.apply(random);
        this.crashInjector = new CrashInjector(this, seed);
        this.network = new SimulatedNetwork(this);
        this.registerWorkload = new RegisterWorkload(this);
        this.nemesis = new Nemesis(this);
        this.authWorkload = new AuthWorkload(this);
        this.watchWorkload = new WatchWorkload(this);
        this.leaseWorkload = new LeaseWorkload(this);
        this.v2Workload = new V2Workload(this);
        this.witness = hasWitness ? Optional.of(new SimulatedWitness(this)) : Optional.empty();
        for (Map.Entry<String, List<String>> initialMember : settings.initialCluster().entrySet()) {
            long id = MemberIds.memberId(initialMember.getValue(), "simulation");
            machines.add(new Machine(this, initialMember.getKey(), id, Optional.empty()));
        }
        this.deployment =
                machines.isEmpty() ? Optional.of(new Deployment(this, seed)) : Optional.empty();
    }

    private static SimulationSettings settingsOf(
            Scenario scenario, long seed, RandomGenerator random) {
        SimulationSettings settings = SimulationSettings.generate(scenario, random);
        return scenario == Scenario.COPY
                ? settings.withReliableNetwork(CopyRun.Layout.of(seed).initialMembers)
                : settings;
    }

    /** Returns the hosts of the {@link Scenario#AUTOMATION} scenario. */
    Deployment deployment() {
        return deployment.orElseThrow();
    }

    Optional<SimulatedWitness> witness() {
        return witness;
    }

    StableStorage.Factory storageFactory() {
        return storageFactory;
    }

    RandomGenerator random() {
        return random;
    }

    EventScheduler scheduler() {
        return scheduler;
    }

    public EventTrace trace() {
        return trace;
    }

    public SimulationSettings settings() {
        return settings;
    }

    InvariantChecker checker() {
        return checker;
    }

    SimulatedNetwork network() {
        return network;
    }

    RegisterWorkload registerWorkload() {
        return registerWorkload;
    }

    AuthWorkload authWorkload() {
        return authWorkload;
    }

    Nemesis nemesis() {
        return nemesis;
    }

    CrashInjector crashInjector() {
        return crashInjector;
    }

    WatchWorkload watchWorkload() {
        return watchWorkload;
    }

    LeaseWorkload leaseWorkload() {
        return leaseWorkload;
    }

    /** Records that a member's monotonic clock jumped forward. */
    void recordClockJump(long nanos) {
        totalClockJumpNanos += nanos;
    }

    /** Returns the sum of all clock jumps, in nanoseconds. */
    long totalClockJumpNanos() {
        return totalClockJumpNanos;
    }

    /** Returns the machines of all members that have not been removed. */
    List<Machine> machines() {
        return machines;
    }

    /** Returns those of the {@link #machines} that are up. */
    List<Machine> runningMachines() {
        return machines.stream().filter(Machine::isUp).toList();
    }

    /** Returns the process of a random running machine, or null if all are down. */
    @Nullable NodeIncarnation randomIncarnation() {
        List<Machine> running = runningMachines();
        return running.isEmpty() ? null : running.get(random.nextInt(running.size())).incarnation();
    }

    /** Returns the running leader with the highest term, or null if there is none. */
    @Nullable Machine leader() {
        Machine newestLeader = null;
        for (Machine machine : machines) {
            if (machine.isUp() && machine.incarnation().node().cluster().leader() == machine.id()) {
                boolean newer =
                        newestLeader == null
                                || machine.incarnation().node().cluster().term()
                                        > newestLeader.incarnation().node().cluster().term();
                newestLeader = newer ? machine : newestLeader;
            }
        }
        return newestLeader;
    }

    /** Starts a machine for an added member, if a running member has applied the addition. */
    void startJoinerIfAdded(String name, long id) {
        if (findMachine(id) != null || retiredIds.contains(id)) {
            return;
        }
        for (Machine machine : machines) {
            if (!machine.isUp()) {
                continue;
            }
            Node node = machine.incarnation().node();
            List<Member> members = node.state().membership().members();
            if (members.stream().anyMatch(member -> member.id() == id)) {
                ExistingCluster existingCluster =
                        new ExistingCluster(node.cluster().clusterId(), members);
                Machine newMachine = new Machine(this, name, id, Optional.of(existingCluster));
                newMachine.replica = hasReplicas;
                machines.add(newMachine);
                newMachine.start();
                return;
            }
        }
    }

    void retire(Machine machine) {
        scheduler.schedule(0, new Retirement(this, machine));
    }

    private record Retirement(SimulatedCluster cluster, Machine machine)
            implements EventScheduler.Action {
        @Override
        public void run() {
            machine.retire();
            cluster.machines.remove(machine);
            cluster.retiredIds.add(machine.id());
        }

        @Override
        public String toString() {
            return machine + ": stops after its removal";
        }
    }

    /** Runs the given number of events with faults, then requires the cluster to recover. */
    public SimulationResult run(long events) {
        try {
            if (runsCopies) return new CopyRun(this, seed).run();
            if (deployment.isPresent()) return deployment.get().run(events);
            machines.forEach(Machine::start);
            if (mayDiverge) return new DivergenceRun(this).run(seed);
            registerWorkload.start();
            nemesis.start();
            authWorkload.start();
            leaseWorkload.start();
            v2Workload.start();
            Optional<WitnessNemesis> witnessNemesis =
                    witness.map(present -> new WitnessNemesis(this, present));
            witnessNemesis.ifPresent(WitnessNemesis::start);
            while (scheduler.eventCount() < events) {
                step();
            }
            witnessNemesis.ifPresent(WitnessNemesis::stop);
            healAndAwaitRecovery();
            registerWorkload.checkLinearizability();
            return new SimulationResult(
                    seed,
                    scheduler.eventCount(),
                    scheduler.now(),
                    checker.committedIndex(),
                    registerWorkload.completedCount(),
                    registerWorkload.indeterminateCount(),
                    registerWorkload.rejectedCount(),
                    authWorkload.acknowledgedCount(),
                    crashInjector.crashCounts(),
                    trace.digest());
        } catch (InvariantViolationError violation) {
            throw violation;
        } catch (RuntimeException | AssertionError e) {
            throw new InvariantViolationError("the simulation or a member failed: " + e, e);
        }
    }

    private void healAndAwaitRecovery() {
        nemesis.stop();
        crashInjector.stop();
        authWorkload.stop();
        leaseWorkload.stop();
        v2Workload.stop();
        network.stopFaults();
        scheduler.schedule(0, new Recovery(this));
        long deadline = scheduler.now() + RECOVERY_TIMEOUT_NANOS;
        long eventLimit = scheduler.eventCount() + MAX_RECOVERY_EVENTS;
        while (!hasConverged()) {
            boolean timedOut = scheduler.now() > deadline || scheduler.eventCount() > eventLimit;
            if (timedOut && isStuckAfterSelfRemoval()) {
                return;
            }
            if (timedOut) {
                throw new InvariantViolationError(
                        "no progress after all faults stopped:\n" + describeMembers());
            }
            step();
        }
        for (Machine machine : runningMachines()) {
            // The lease workload keeps writing, but not all the time.
            MemoryPool pool = machine.incarnation().node().api().memory().raft();
            runUntil(RECOVERY_TIMEOUT_NANOS, () -> pool.usedBytes() == 0 || !machine.isUp());
            if (machine.isUp()) checkReleased(machine, pool);
        }
        new LivenessChecker(this).checkAfterRecovery(deadline - RECOVERY_TIMEOUT_NANOS);
        for (Machine machine : runningMachines()) {
            NodeApi node = machine.incarnation().node().api();
            node.watches().close();
            checkReleased(machine, node.memory().connections());
            checkReleased(machine, node.memory().responses());
        }
    }

    private static void checkReleased(Machine machine, MemoryPool pool) {
        if (pool.usedBytes() != 0) {
            throw new InvariantViolationError(
                    "memory leak: the pool \"%s\" of %s ends with %d bytes"
                            .formatted(pool.name(), machine, pool.usedBytes()));
        }
    }

    /** Runs the next event. */
    void step() {
        scheduler.step();
        if (firstViolation != null) {
            throw firstViolation;
        }
        if (!mayDiverge) witness.ifPresent(SimulatedWitness::afterEvent);
        crashInjector.afterEvent();
    }

    /** Runs the events of the given time. */
    void runFor(long nanos) {
        var elapsed = new CompletableFuture<Void>();
        scheduler.schedule(nanos, "---- next step", () -> elapsed.complete(null));
        while (!elapsed.isDone()) step();
    }

    /** Runs events until a condition holds or the time is up, and returns whether it holds. */
    boolean runUntil(long timeoutNanos, BooleanSupplier condition) {
        long deadline = scheduler.now() + timeoutNanos;
        while (!condition.getAsBoolean()) {
            if (scheduler.now() >= deadline) return false;
            step();
        }
        return true;
    }

    /**
     * Records a violation so that {@link #step} throws it. Throwing is not enough, because loops
     * run inline inside other loops, which may catch any exception.
     */
    InvariantViolationError recordViolation(InvariantViolationError violation) {
        firstViolation = firstViolation == null ? violation : firstViolation;
        return firstViolation;
    }

    /** Periodically restarts crashed members and attempts a final write, as an operator would. */
    private record Recovery(SimulatedCluster cluster) implements EventScheduler.Action {
        @Override
        public void run() {
            cluster.restartAll();
            cluster.checkNoAlarm();
            cluster.attemptFinalWrite();
            cluster.scheduler.schedule(SECOND, this);
        }

        @Override
        public String toString() {
            return "---- restart all members";
        }
    }

    /** Checks that no fault of a member has raised an alarm, which would stop all of them. */
    void checkNoAlarm() {
        for (Machine machine : runningMachines()) {
            List<Alarm> alarms = machine.incarnation().node().state().alarms();
            if (!alarms.isEmpty()) {
                throw recordViolation(new InvariantViolationError("replicated alarms: " + alarms));
            }
        }
    }

    private void attemptFinalWrite() {
        Machine leader = leader();
        if (leader == null || finalWriteDone) {
            return;
        }
        registerWorkload.stop();
        NodeIncarnation incarnation = leader.incarnation();
        Node node = incarnation.node();
        node.kv()
                .propose(
                        RegisterWorkload.putCommand(RegisterWorkload.bytes("the-end"), "reached"),
                        node.state().auth().root())
                .whenComplete((result, thrown) -> finalWriteDone |= thrown == null);
        incarnation.scheduleReadyLoops();
    }

    private void restartAll() {
        for (Machine machine : List.copyOf(machines)) {
            if (!machine.isUp()) {
                machine.start();
            }
        }
        for (Machine machine : List.copyOf(machines)) {
            for (Member member : machine.incarnation().node().state().membership().members()) {
                String url = member.peerUrls().getFirst();
                startJoinerIfAdded(
                        url.substring("http://".length(), url.lastIndexOf(':')), member.id());
            }
        }
    }

    /**
     * Detects a known liveness gap of Raft membership changes: the leader of two voters removes
     * itself and stops before the other learns that the change is committed.
     */
    private boolean isStuckAfterSelfRemoval() {
        for (Machine machine : machines) {
            List<Member> voters =
                    machine.incarnation().node().state().membership().members().stream()
                            .filter(member -> !member.learner())
                            .toList();
            if (voters.size() == 2
                    && voters.stream().anyMatch(voter -> retiredIds.contains(voter.id()))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the final write has succeeded and all members have caught up. Checks that
     * their states are then equal.
     */
    private boolean hasConverged() {
        Machine leader = leader();
        if (leader == null || !finalWriteDone || !registerWorkload.isIdle()) {
            return false;
        }
        Node node = leader.incarnation().node();
        boolean requestsEtcdProtocol =
                node.state().membership().members().stream()
                        .map(member -> findMachine(member.id()))
                        .anyMatch(machine -> machine != null && machine.requestsEtcdProtocol);
        int protocolVersion = requestsEtcdProtocol ? ClusterProtocol.ETCD : ClusterProtocol.LATEST;
        KvHash hash = null;
        for (Member member : node.state().membership().members()) {
            Machine machine = findMachine(member.id());
            if (machine == null || !machine.isUp()) {
                return false;
            }
            Node other = machine.incarnation().node();
            if (other.cluster().appliedIndex() < node.cluster().committedIndex()
                    || other.state().protocol().version() != protocolVersion
                    || other.state().kv().isCompactionPending()
                    || !other.state().leases().all().isEmpty()
                    || other.state().revision() != node.state().revision()
                    || machine.lastWatchedRevision != node.state().revision()) {
                return false;
            }
        }
        for (Member member : node.state().membership().members()) {
            KvHash other =
                    requireNonNull(findMachine(member.id()))
                            .incarnation()
                            .node()
                            .maintenance()
                            .hashKv(0);
            if (hash != null && !hash.equals(other)) {
                throw new InvariantViolationError(
                        "members differ at the end: " + hash + ", " + other);
            }
            hash = other;
            requireNonNull(findMachine(member.id())).incarnation().checkStateGauges();
        }
        v2Workload.checkHashesMatch(node);
        return true;
    }

    @Nullable Machine findMachine(long id) {
        for (Machine machine : machines) {
            if (machine.id() == id) {
                return machine;
            }
        }
        return null;
    }

    /** Describes the Raft state of each machine, one per line. */
    String describeMembers() {
        StringBuilder text = new StringBuilder();
        for (Machine machine : machines) {
            text.append(machine.name());
            if (machine.isUp()) {
                Node node = machine.incarnation().node();
                text.append(
                        " %x: term %d, leader %x, commit %d, applied %d, log to %d, members %s"
                                .formatted(
                                        machine.id(),
                                        node.cluster().term(),
                                        node.cluster().leader(),
                                        node.cluster().committedIndex(),
                                        node.cluster().appliedIndex(),
                                        machine.incarnation().log().lastIndex(),
                                        node.state().membership().members().stream()
                                                .map(m ->
                                                        Long.toHexString(m.id())
                                                                + (m.learner() ? " learner" : ""))
                                                .toList()));
            } else {
                text.append(" is down");
            }
            text.append('\n');
        }
        return text.toString();
    }
}
