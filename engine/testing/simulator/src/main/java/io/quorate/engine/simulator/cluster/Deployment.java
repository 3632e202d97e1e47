package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.simulator.scenario.SimulationResult;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Hosts with automatic membership (ADR 45), with their backup, a client and an operator. */
final class Deployment {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;
    private static final int HOSTS = 5;
    private static final int[] INITIAL_SIZES = {1, 2, 3, 3, 3, 4, 5, 5};

    /** Exceeds the duration of every fault, and the delay of a change of the configuration. */
    private static final long PATIENCE_NANOS = 12 * SECOND;

    private static final long RECOVERY_TIMEOUT_NANOS = 180 * SECOND;

    private final long seed;
    private final SimulatedCluster cluster;
    private final EventScheduler scheduler;
    private final RandomGenerator random;
    private final SimulatedBackup backup;
    private final AutomationChecker checker;
    private final DeploymentNemesis nemesis;
    private final List<ManagedHost> hosts;
    private final boolean uploadsBackups;

    private DesiredMembership desired;
    private long highestRestoreId;

    /** The hosts with lower ordinals are restarted when they crash. The others are off. */
    private int replicas;

    private int interventionCount;
    private long writeCount;
    private long acknowledgedCount;
    private long lastAcknowledgedAt;

    Deployment(SimulatedCluster cluster, long seed) {
        StepFault target = StepFault.all().get(Math.floorMod(seed, StepFault.all().size()));
        this.seed = seed;
        this.cluster = cluster;
        this.scheduler = cluster.scheduler();
        this.random = cluster.random();
        this.backup = new SimulatedBackup(random);
        this.checker = new AutomationChecker(this, cluster);
        this.nemesis = new DeploymentNemesis(this, cluster, target);
        this.uploadsBackups = target.needsRestore() || random.nextBoolean();
        this.replicas = preferPair(INITIAL_SIZES[random.nextInt(INITIAL_SIZES.length)]);
        List<String> urls =
                IntStream.range(0, HOSTS)
                        .mapToObj(ManagedHost::name)
                        .map(Machine::peerUrl)
                        .toList();
        this.desired = new DesiredMembership(urls, replicas, Optional.empty());
        this.hosts =
                IntStream.range(0, HOSTS).mapToObj(i -> new ManagedHost(this, cluster, i)).toList();
    }

    List<ManagedHost> hosts() {
        return hosts;
    }

    ManagedHost hostAt(String peerUrl) {
        return hosts.get(desired.peerUrls().indexOf(peerUrl));
    }

    SimulatedBackup backup() {
        return backup;
    }

    AutomationChecker checker() {
        return checker;
    }

    DeploymentNemesis nemesis() {
        return nemesis;
    }

    /** Returns the operator's latest configuration, which some hosts may not have yet. */
    DesiredMembership desired() {
        return desired;
    }

    long highestRestoreId() {
        return highestRestoreId;
    }

    /** Returns how often the operator had to do more than change the size. */
    int interventionCount() {
        return interventionCount;
    }

    /** Runs the given number of events with faults, then requires the desired cluster. */
    SimulationResult run(long events) {
        setReplicas(replicas);
        nemesis.start();
        cluster.nemesis().start();
        cluster.witness().ifPresent(witness -> witness.setFailurePercent(random.nextInt(30)));
        write();
        while (scheduler.eventCount() < events) {
            runUntil(() -> scheduler.eventCount() >= events);
            // More faults would soon excuse a cluster that is stuck for no reason.
            if (isIdleFor(2 * PATIENCE_NANOS) && !checker.needsOperator()) break;
            interveneIfNeeded();
        }
        nemesis.stop();
        cluster.nemesis().stop();
        cluster.witness().ifPresent(witness -> witness.setFailurePercent(0));
        cluster.crashInjector().stop();
        cluster.network().stopFaults();
        awaitRecovery();
        checker.checkWrites(hosts.subList(0, desired.size()));
        return new SimulationResult(
                seed,
                scheduler.eventCount(),
                scheduler.now(),
                hosts.getFirst().member().orElseThrow().checker().committedIndex(),
                acknowledgedCount,
                writeCount - acknowledgedCount,
                0,
                0,
                cluster.crashInjector().crashCounts(),
                cluster.trace().digest());
    }

    /** Forms the desired cluster, for a scenario that injects its own faults. */
    void formWithoutFaults() {
        nemesis.stop();
        setReplicas(replicas);
        if (!runUntil(this::hasConverged)) {
            throw new InvariantViolationError("no convergence: " + describeHosts());
        }
    }

    // ---- the operator

    /** Changes the size. The surplus hosts are turned off either at once or not at all. */
    void resize(int proposedSize) {
        int size = preferPair(proposedSize);
        configure(size, desired.restore());
        setReplicas(random.nextBoolean() ? size : Math.max(size, replicas));
    }

    private int preferPair(int size) {
        return cluster.witness().isPresent() && size > 3 ? 2 : size;
    }

    void requestRestore() {
        var restore =
                new Restore(
                        ++highestRestoreId,
                        Optional.empty(),
                        OptionalLong.empty(),
                        Optional.empty());
        configure(desired.size(), Optional.of(restore));
    }

    void withdrawRestore() {
        configure(desired.size(), Optional.empty());
    }

    private void configure(int size, Optional<Restore> restore) {
        scheduler.note("---- size " + size + ", restore " + restore.map(Restore::id).orElse(0L));
        desired = new DesiredMembership(desired.peerUrls(), size, restore);
        for (ManagedHost host : hosts) {
            long delay = random.nextLong(random.nextBoolean() ? 10 * MILLI : 5 * SECOND);
            scheduler.schedule(delay, host + " is configured", () -> host.desired = desired);
        }
    }

    private void setReplicas(int count) {
        scheduler.note("---- replicas " + count);
        replicas = count;
        for (ManagedHost host : hosts) {
            scheduler.schedule(
                    random.nextLong(SECOND),
                    host + " is scaled",
                    () -> {
                        if (host.ordinal() >= replicas) host.crash();
                        startIfDeployed(host);
                    });
        }
    }

    void startIfDeployed(ManagedHost host) {
        if (host.ordinal() < replicas) host.start();
    }

    /** Waits for the desired cluster, and intervenes only where the documentation requires it. */
    private void awaitRecovery() {
        long deadline = scheduler.now() + RECOVERY_TIMEOUT_NANOS;
        long stoppedAt = scheduler.now();
        while (!runUntil(() -> lastAcknowledgedAt > stoppedAt && hasConverged())) {
            if (scheduler.now() > deadline) {
                throw new InvariantViolationError(
                        "no convergence: after all faults stopped, with size %d and restore %d:%n%s"
                                .formatted(desired.size(), desired.restoreId(), describeHosts()));
            }
            interveneIfNeeded();
        }
    }

    private boolean isIdleFor(long nanos) {
        return scheduler.now() - lastAcknowledgedAt >= nanos;
    }

    /** After two rollbacks, a member may know a directory of which no other has heard (ADR 41). */
    private boolean knowsAnotherDirectory(ManagedHost host) {
        return host.progress().description().endsWith("start this member with an empty volume")
                && host.member()
                        .filter(member -> member.formedCluster().rolledBackIds().size() > 1)
                        .filter(checker::isSpare)
                        .isPresent();
    }

    private boolean isRestoreRefused() {
        return hosts.stream()
                .anyMatch(host ->
                        host.isUp() && host.progress().activity() == Activity.WAITING_FOR_BACKUP);
    }

    private void interveneIfNeeded() {
        cluster.checkNoAlarm();
        hosts.stream().filter(this::knowsAnotherDirectory).forEach(nemesis::loseVolume);
        // A restore that cannot be carried out, or that missed a host, leaves the old cluster
        // serving.
        boolean stuck =
                (isIdleFor(PATIENCE_NANOS / 2)
                                || isRestoreRefused()
                                || checker.isReplacedClusterRunning())
                        && checker.needsOperator();
        if (!stuck && !checker.isSplitByWithdrawal()) return;
        interventionCount++;
        scheduler.note("---- the operator intervenes");
        if (replicas < HOSTS) {
            setReplicas(HOSTS);
        } else if (backup.holdsHistory()) {
            requestRestore();
        } else if (desired.restore().isPresent()) {
            withdrawRestore();
        } else {
            scheduler.note("---- the operator deletes all volumes");
            for (ManagedHost host : hosts) {
                host.crash();
                host.volume().replace(Optional.empty());
                host.start();
            }
        }
    }

    /** Runs events until a condition holds or the operator's patience ends. */
    private boolean runUntil(BooleanSupplier condition) {
        return cluster.runUntil(
                PATIENCE_NANOS,
                () -> {
                    checker.afterEvent();
                    return condition.getAsBoolean();
                });
    }

    /** Tests whether exactly the desired hosts vote in one cluster, and no other has a leader. */
    private boolean hasConverged() {
        for (ManagedHost host : hosts) {
            boolean settled =
                    host.ordinal() < desired.size()
                            ? host.progress().activity() == Activity.STABLE && isVoter(host)
                            : host.member().filter(Deployment::knowsLeader).isEmpty();
            if (!settled || host.desired != desired) return false;
        }
        return true;
    }

    private boolean isVoter(ManagedHost host) {
        Optional<FormedCluster> formed = hosts.getFirst().member().map(m -> m.formedCluster());
        if (formed.isEmpty() || host.member().isEmpty()) return false;
        ManagedMachine machine = host.member().get();
        List<Member> members = formed.get().members();
        return formed.get().restoreId() >= desired.restoreId()
                && formed.get().lists(machine.id())
                && members.size() == desired.size()
                && members.stream().noneMatch(Member::learner)
                && machine.incarnation().node().cluster().appliedIndex()
                        >= machine.checker().committedIndex();
    }

    private static boolean knowsLeader(Machine machine) {
        return machine.incarnation().node().cluster().leader() != 0;
    }

    private String describeHosts() {
        return hosts.stream()
                        .map(host ->
                                "%s, %s, %s: %s%n"
                                        .formatted(
                                                host,
                                                host.isUp() ? "up" : "down",
                                                host.volume()
                                                        .data()
                                                        .map(data -> data.formedCluster() + "")
                                                        .orElse("empty"),
                                                host.progress().description()))
                        .collect(Collectors.joining())
                + cluster.describeMembers();
    }

    // ---- the client

    /** Writes a new key through any member, and goes on doing so. */
    private void write() {
        scheduler.schedule(random.nextLong(600 * MILLI), "client: next write", this::write);
        NodeIncarnation incarnation = cluster.randomIncarnation();
        if (incarnation == null || incarnation.isPaused()) return;
        FormedCluster formed = ((ManagedMachine) incarnation.machine()).formedCluster();
        String key = "k" + ++writeCount;
        Node node = incarnation.node();
        node.kv()
                .propose(
                        RegisterWorkload.putCommand(RegisterWorkload.bytes(key), "v"),
                        node.state().auth().root())
                .thenRun(() -> onAcknowledged(formed, key));
        incarnation.scheduleReadyLoops();
    }

    private void onAcknowledged(FormedCluster formed, String key) {
        acknowledgedCount++;
        lastAcknowledgedAt = scheduler.now();
        checker.onAcknowledged(formed, key);
        if (uploadsBackups) backup.begin(formed.id());
    }
}
