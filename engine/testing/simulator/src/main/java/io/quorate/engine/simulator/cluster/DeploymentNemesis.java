package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.automation.Activity;
import io.quorate.engine.simulator.cluster.SimulatedVolume.Image;
import io.quorate.engine.simulator.cluster.StepFault.Kind;
import io.quorate.engine.simulator.cluster.StepFault.Operation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Injects the faults of hosts and volumes into a {@link Deployment}, and changes its settings. */
final class DeploymentNemesis {
    private static final long MILLI = 1_000_000;

    private static final Set<Activity> CHANGES =
            Set.of(
                    Activity.WAITING_FOR_PEERS,
                    Activity.RESTORING,
                    Activity.ADDING_MEMBER,
                    Activity.REMOVING_MEMBER);

    private final Deployment deployment;
    private final EventScheduler scheduler;
    private final SimulatedNetwork network;
    private final RandomGenerator random;
    private final StepFault target;

    // As in SimulationSettings, these are drawn from the seed.
    private final List<Fault> faults = new ArrayList<>();
    private final long faultIntervalNanos;
    private final int stepPercent;
    private final int changePercent;
    private final int slowPercent;
    private final int lossPercent;
    private final boolean sparesQuorum;

    private final List<ManagedMachine> lostData = new ArrayList<>();
    private final Map<ManagedHost, List<Image>> snapshots = new HashMap<>();
    private final Set<StepFault> struck = new HashSet<>();
    private int rollbackCount;
    private int moveCount;
    private boolean stopped;

    private enum Fault {
        CRASH,
        CRASH_ALL,
        PARTITION,
        LOSE_VOLUME,
        CORRUPT,
        DESTROY_ALL,
        REMOUNT_REMOVED,
        ROLL_BACK,
        MOVE,
        RESIZE,
        RESTORE,
        WITHDRAW_RESTORE,
        UNREACHABLE_BACKUP,
        UNREADABLE_CONFIGURATION
    }

    /** Creates a nemesis that aims at one fault, and injects the others at random. */
    DeploymentNemesis(Deployment deployment, SimulatedCluster cluster, StepFault target) {
        this.target = target;
        this.deployment = deployment;
        this.scheduler = cluster.scheduler();
        this.network = cluster.network();
        this.random = cluster.random();
        for (Fault fault : Fault.values()) {
            int weight =
                    random.nextInt(3)
                            * random.nextInt(
                                    fault == Fault.RESIZE || fault == Fault.ROLL_BACK ? 8 : 4);
            for (int i = 0; i < weight; i++) faults.add(fault);
        }
        faults.add(Fault.LOSE_VOLUME);
        if (target.needsRestore()) faults.addAll(Collections.nCopies(5, Fault.RESTORE));
        this.faultIntervalNanos = (1000 + random.nextInt(7000)) * MILLI;
        this.stepPercent = random.nextInt(3) * random.nextInt(5);
        this.changePercent = random.nextInt(3) * random.nextInt(5);
        this.slowPercent = random.nextInt(3) * random.nextInt(20);
        this.lossPercent = random.nextInt(3) * random.nextInt(8);
        this.sparesQuorum = random.nextInt(3) > 0;
    }

    void start() {
        scheduler.schedule(
                random.nextLong(2 * faultIntervalNanos),
                "---- next fault",
                () -> {
                    if (stopped) return;
                    takeSnapshot(randomHost());
                    inject(randomFault(), randomHost());
                    start();
                });
    }

    private Fault randomFault() {
        return faults.get(random.nextInt(faults.size()));
    }

    /** Returns any host, but usually a desired one. */
    private ManagedHost randomHost() {
        int limit = happens(75) ? deployment.desired().size() : deployment.hosts().size();
        return deployment.hosts().get(random.nextInt(limit));
    }

    void stop() {
        stopped = true;
    }

    Set<StepFault> struck() {
        return struck;
    }

    /** Returns how long a round or a start takes: at most the three seconds of a request. */
    long randomDelay() {
        return MILLI + random.nextLong((happens(slowPercent) ? 3000 : 20) * MILLI);
    }

    boolean losesStatus() {
        return happens(lossPercent);
    }

    private boolean happens(int percent) {
        return !stopped && random.nextInt(100) < percent;
    }

    /** Sometimes injects a fault just after a host has begun to do something else. */
    void onProgress(Activity activity) {
        if (!CHANGES.contains(activity) || !happens(changePercent)) return;
        scheduler.schedule(
                random.nextLong(100 * MILLI),
                "---- fault during a change",
                () -> {
                    for (int i = random.nextInt(2); i >= 0 && !stopped; i--) {
                        inject(randomFault(), randomHost());
                    }
                });
    }

    /** Sometimes injects a fault in the middle of a host's step. */
    void onStep(ManagedHost host, Operation operation, boolean after) {
        boolean atTarget = operation == target.operation() && after == target.after();
        takeSnapshot(host);
        if (atTarget && !struck.contains(target) && happens(50)) {
            strike(host, target);
        } else if (happens(stepPercent)) {
            Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
            if (kind != Kind.VOLUME_LOSS || mayDestroy(host)) {
                strike(host, new StepFault(kind, operation, after));
            }
        } else if (happens(stepPercent)) {
            inject(randomFault(), host);
        }
    }

    private void strike(ManagedHost host, StepFault fault) {
        struck.add(fault);
        switch (fault.kind()) {
            case CRASH -> crash(host);
            case PARTITION -> partition(1 << host.ordinal());
            case VOLUME_LOSS -> replaceVolume(host, Optional.empty());
        }
    }

    private void inject(Fault fault, ManagedHost victim) {
        List<ManagedHost> hosts = deployment.hosts();
        switch (fault) {
            case CRASH -> crash(victim);
            case CRASH_ALL -> hosts.forEach(this::crash);
            case PARTITION -> partition(random.nextInt(1 << hosts.size()));
            case LOSE_VOLUME -> {
                if (mayDestroy(victim)) replaceVolume(victim, Optional.empty());
            }
            case CORRUPT -> {
                if (mayDestroy(victim)) corrupt(victim);
            }
            case DESTROY_ALL -> {
                for (ManagedHost host : hosts) {
                    if (random.nextInt(4) == 0) corrupt(host);
                    else replaceVolume(host, Optional.empty());
                }
            }
            case REMOUNT_REMOVED -> remountRemoved(victim);
            case ROLL_BACK -> {
                if (random.nextBoolean()) rollBack(victim);
                else rollBackSoleReplica(victim);
            }
            case MOVE -> swapVolumes(victim, randomHost());
            case RESIZE -> deployment.resize(1 + random.nextInt(hosts.size()));
            case RESTORE -> {
                if (deployment.backup().holdsHistory() || happens(10)) deployment.requestRestore();
            }
            case WITHDRAW_RESTORE -> deployment.withdrawRestore();
            case UNREACHABLE_BACKUP -> {
                deployment.backup().unreachable = true;
                later("the backup is reachable", () -> deployment.backup().unreachable = false);
            }
            case UNREADABLE_CONFIGURATION -> {
                victim.configurationUnreadable = true;
                later(victim + " can read again", () -> victim.configurationUnreadable = false);
            }
        }
    }

    private void later(String description, Runnable task) {
        long millis = 10 + random.nextInt(random.nextBoolean() ? 500 : 8000);
        scheduler.schedule(millis * MILLI, "---- " + description, task);
    }

    /** Crashes a host, and sometimes loses its volume. */
    void fail(ManagedHost host) {
        if (happens(20) && mayDestroy(host)) replaceVolume(host, Optional.empty());
        else crash(host);
    }

    void crash(ManagedHost host) {
        scheduler.note("---- " + host + " crashes");
        host.crash();
        later(host + " restarts", () -> deployment.startIfDeployed(host));
    }

    /** Separates the hosts whose bits are set from the others. */
    private void partition(int side) {
        scheduler.note("---- partition " + Integer.toBinaryString(side));
        for (int from = 0; from < deployment.hosts().size(); from++) {
            for (int to = 0; to < deployment.hosts().size(); to++) {
                if ((side >> from & 1) != (side >> to & 1)) network.cut(from, to);
            }
        }
        later("heal the network", network::heal);
    }

    private boolean mayDestroy(ManagedHost host) {
        return !sparesQuorum
                || host.volume().data().stream().allMatch(deployment.checker()::isSpare);
    }

    void loseVolume(ManagedHost host) {
        replaceVolume(host, Optional.empty());
    }

    private void replaceVolume(ManagedHost host, Optional<ManagedMachine> newData) {
        crash(host);
        scheduler.note("---- " + host + " loses its volume");
        host.volume().data().ifPresent(lostData::add);
        host.volume().replace(newData);
    }

    private void corrupt(ManagedHost host) {
        crash(host);
        host.volume()
                .data()
                .ifPresent(data -> {
                    scheduler.note("---- " + host + " is corrupt");
                    data.corrupt = true;
                    deployment.checker().onDataLost(data);
                });
    }

    /** Gives a member's host the volume of a predecessor that its cluster has removed. */
    private void remountRemoved(ManagedHost host) {
        host.member()
                .ifPresent(current -> {
                    Optional<ManagedMachine> stale =
                            lostData.stream()
                                    .filter(data -> data.host() == host)
                                    .filter(data -> data.formedCluster() == current.formedCluster())
                                    .filter(data -> !data.formedCluster().lists(data.id()))
                                    .findFirst();
                    if (stale.isEmpty() || !mayDestroy(host)) return;
                    lostData.remove(stale.get());
                    replaceVolume(host, stale);
                });
    }

    private void takeSnapshot(ManagedHost host) {
        if (stopped || !faults.contains(Fault.ROLL_BACK)) return;
        snapshots.computeIfAbsent(host, _ -> new ArrayList<>()).add(host.volume().snapshot());
    }

    /**
     * Gives a host a copy of its volume from any earlier step, even from before the cluster formed.
     * The leader often fails with it, so that the others could elect a member that lacks writes.
     */
    private void rollBack(ManagedHost host) {
        List<Image> images = snapshots.getOrDefault(host, List.of());
        if (images.isEmpty()) return;
        Image image =
                images.get(
                        random.nextBoolean() ? images.size() - 1 : random.nextInt(images.size()));
        if (!deployment.checker().mayRollBack(host, image)) return;
        images.remove(image);
        rollbackCount++;
        if (random.nextBoolean()) {
            deployment.hosts().stream()
                    .filter(other -> other != host && other.isLeader())
                    .forEach(this::crash);
        }
        crash(host);
        scheduler.note("---- " + host + " is rolled back");
        host.volume().replace(Optional.empty());
        deployment.checker().onRollBack(image);
        host.volume().mount(image);
    }

    /**
     * Lets a follower miss some writes, and then rolls back a host that has acknowledged them. The
     * leader crashes, and in half of the cases returns on a copy of its volume.
     */
    private void rollBackSoleReplica(ManagedHost host) {
        ManagedHost lagging = randomHost();
        if (lagging == host || lagging.isLeader() || host.isLeader()) return;
        takeSnapshot(host);
        partition(1 << lagging.ordinal());
        boolean copiesLeader = lagging.ordinal() < host.ordinal();
        scheduler.schedule(
                (500 + random.nextInt(1000)) * MILLI,
                "---- rollback",
                () -> {
                    if (stopped) return;
                    network.heal();
                    List<ManagedHost> leaders =
                            deployment.hosts().stream().filter(ManagedHost::isLeader).toList();
                    rollBack(host);
                    leaders.stream().filter(ManagedHost::isUp).forEach(this::crash);
                    if (copiesLeader) leaders.forEach(this::copyVolume);
                    deployment.startIfDeployed(host);
                });
    }

    /** Gives a stopped host a copy of its volume that lacks nothing, as after a change of disks. */
    private void copyVolume(ManagedHost host) {
        scheduler.note("---- the volume of " + host + " is copied");
        host.volume().mount(new Image(host.volume().data(), host.volume().joinState(), true));
    }

    /** Makes two members, or a member and an empty host, exchange their addresses. */
    private void swapVolumes(ManagedHost first, ManagedHost second) {
        if (first == second || !deployment.checker().maySwap(List.of(first, second))) return;
        moveCount++;
        crash(first);
        crash(second);
        scheduler.note("---- " + first + " and " + second + " swap their volumes");
        Image content = first.volume().content();
        first.volume().mount(second.volume().content());
        second.volume().mount(content);
        for (ManagedHost host : List.of(first, second)) {
            snapshots.remove(host);
            deployment.checker().onMove(host);
        }
    }

    int rollbackCount() {
        return rollbackCount;
    }

    int moveCount() {
        return moveCount;
    }
}
