package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.LocalMember;
import io.quorate.engine.node.automation.MembershipController;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.StatusRequest;
import io.quorate.engine.simulator.cluster.StepFault.Operation;
import io.quorate.spi.discovery.DesiredMembership;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A host whose process runs a real {@link MembershipController}, in rounds as the server does. Each
 * peer responds at another time during a round, so the statuses are stale and inconsistent.
 */
final class ManagedHost {
    private static final long MILLI = 1_000_000;

    private final Deployment deployment;
    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final int ordinal;
    private final SimulatedVolume volume;

    /** Null while the process is down. */
    private @Nullable MembershipController controller;

    private Progress progress = Activity.STARTING.because("never started");

    /** A process does not respond while its member starts. */
    private long silentUntil;

    /** The configuration that has reached this host. */
    DesiredMembership desired;

    boolean configurationUnreadable;

    /** Abandons the step of a process that has crashed. */
    private static final class CrashException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    ManagedHost(Deployment deployment, SimulatedCluster cluster, int ordinal) {
        this.deployment = deployment;
        this.cluster = cluster;
        this.random = cluster.random();
        this.ordinal = ordinal;
        this.volume = new SimulatedVolume(this, deployment.checker());
        this.desired = deployment.desired();
    }

    static String name(int ordinal) {
        return Character.toString('a' + ordinal);
    }

    String name() {
        return name(ordinal);
    }

    int ordinal() {
        return ordinal;
    }

    String peerUrl() {
        return Machine.peerUrl(name());
    }

    SimulatedVolume volume() {
        return volume;
    }

    Progress progress() {
        return progress;
    }

    boolean isUp() {
        return controller != null;
    }

    boolean isLeader() {
        return member().filter(m -> m.incarnation().node().cluster().leader() == m.id())
                .isPresent();
    }

    /** Returns the running member, if any. */
    Optional<ManagedMachine> member() {
        return volume.data().filter(Machine::isUp);
    }

    /** Starts the process if it is down. */
    void start() {
        if (isUp()) return;
        controller =
                new MembershipController(
                        name(),
                        peerUrl(),
                        volume,
                        deployment.backup().accessFrom(this),
                        this::startMember,
                        random,
                        cluster.scheduler()::now,
                        this::report);
        scheduleRound(controller);
    }

    /** Cuts the power. */
    void crash() {
        controller = null;
        stopMember();
        volume.discardStagedData();
    }

    /** Crashes the host, and sometimes loses its volume. */
    void fail() {
        deployment.nemesis().fail(this);
    }

    /**
     * Marks the data as corrupt and restarts, as the server does if it finds that while it runs.
     */
    void exitCorrupt(ManagedMachine data) {
        data.corrupt = true;
        deployment.checker().onDataLost(data);
        deployment.nemesis().crash(this);
    }

    /** Performs an operation, before and after which a fault may strike. */
    void perform(Operation operation, Runnable action) {
        reach(operation, false);
        action.run();
        reach(operation, true);
    }

    private void reach(Operation operation, boolean after) {
        if (after) cluster.scheduler().note(this + ": " + operation + " done");
        deployment.nemesis().onStep(this, operation, after);
        if (!isUp()) throw new CrashException();
    }

    private Optional<LocalMember> startMember(Optional<Origin> origin) {
        ManagedMachine machine = volume.data().orElseThrow();
        if (machine.hasMovedWithoutData()) {
            machine.corrupt = true;
            deployment.checker().onDataLost(machine);
        }
        if (machine.corrupt) return Optional.empty();
        reach(Operation.START, false);
        deployment.checker().onStart(machine);
        cluster.network().place(machine.id(), ordinal);
        LocalMember member = machine.start(() -> perform(Operation.STOP, this::stopMember));
        silentUntil = cluster.scheduler().now() + deployment.nemesis().randomDelay();
        reach(Operation.START, true);
        return Optional.of(member);
    }

    /** Even a graceful stop may lose what is not durable. */
    private void stopMember() {
        member().ifPresent(machine -> {
            machine.crash();
            if (random.nextBoolean()) cluster.network().reportDown(machine.id());
        });
    }

    private void report(Progress next) {
        if (next.equals(progress)) return;
        progress = next;
        cluster.scheduler().note(this + ": " + next.description());
        deployment.nemesis().onProgress(next.activity());
    }

    private void scheduleRound(MembershipController process) {
        long pause = (progress.activity() == Activity.STABLE ? 1000 : 200) * MILLI;
        schedule(process, pause + random.nextLong(10 * MILLI), "round", () -> askPeers(process));
    }

    private void askPeers(MembershipController process) {
        Optional<DesiredMembership> read =
                Optional.of(desired).filter(_ -> !configurationUnreadable);
        StatusRequest request = process.request();
        long duration = deployment.nemesis().randomDelay();
        Map<String, PeerStatus> statuses = new HashMap<>();
        for (String url : process.peersToAsk(read)) {
            if (!desired.peerUrls().contains(url)) continue;
            ManagedHost peer = deployment.hostAt(url);
            schedule(
                    process,
                    random.nextLong(duration),
                    "asks " + peer,
                    () -> peer.respond(this, request).ifPresent(s -> statuses.put(url, s)));
        }
        Runnable decision =
                () ->
                        read.ifPresentOrElse(
                                known -> decide(process, known, statuses),
                                () -> process.stepWithoutConfiguration(statuses));
        schedule(process, duration, "step", () -> step(process, decision));
    }

    private void decide(
            MembershipController process, DesiredMembership read, Map<String, PeerStatus> others) {
        Map<String, PeerStatus> all = new HashMap<>(others);
        process.status().ifPresent(own -> all.put(peerUrl(), own));
        if (all.containsKey(peerUrl()) && deployment.checker().overlooksSurplusHost(read, all)) {
            return;
        }
        member().ifPresent(machine -> deployment.checker().onStep(machine, read));
        process.step(read, others, Map.of());
    }

    private Optional<PeerStatus> respond(ManagedHost asker, StatusRequest request) {
        if (controller == null
                || cluster.scheduler().now() < silentUntil
                || cluster.network().isCut(asker.ordinal, ordinal)
                || cluster.network().isCut(ordinal, asker.ordinal)
                || deployment.nemesis().losesStatus()) {
            return Optional.empty();
        }
        return controller.respond(request);
    }

    private void step(MembershipController process, Runnable step) {
        try {
            step.run();
        } catch (CrashException _) {
            return;
        }
        member().ifPresent(machine -> machine.incarnation().scheduleReadyLoops());
        scheduleRound(process);
    }

    /** Schedules a task that is dropped if the process has crashed. */
    private void schedule(MembershipController process, long nanos, String name, Runnable task) {
        cluster.scheduler()
                .schedule(
                        nanos,
                        this + ": " + name,
                        () -> {
                            if (controller == process) task.run();
                        });
    }

    @Override
    public String toString() {
        return "host " + name();
    }
}
