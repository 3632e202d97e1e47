package io.quorate.engine.simulator;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.ConfChange;
import io.quorate.engine.raft.ConfChangeCodec;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.EntryType;
import io.quorate.engine.simulator.CrashPoint.Operation;
import io.quorate.engine.simulator.CrashPoint.Role;
import io.quorate.engine.simulator.CrashPoint.Step;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.MemberJson;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Crashes members at {@link CrashPoint}s. After each event it derives from every member's log,
 * state and disk which steps the member has just completed, so the engine needs no hooks. A point
 * is counted when the crashed member has started again.
 */
final class CrashInjector {
    private static final int TARGET_CRASHES = 3;

    private final World world;
    private final CrashPoint target;
    private final Map<Machine, Progress> progress = new HashMap<>();
    private final Map<Machine, CrashPoint> crashed = new HashMap<>();
    private final Map<CrashPoint, Integer> counts = new HashMap<>();
    private final List<Reached> reached = new ArrayList<>();
    private boolean enabled;
    private int targetCrashes;

    private record Reached(Life life, CrashPoint point) {}

    /** A membership change in a log, and the last step seen for it. */
    private static final class Change {
        private final Operation operation;
        private final long subject;
        private final long term;
        private Step step;

        private Change(Operation operation, long subject, long term) {
            this.operation = operation;
            this.subject = subject;
            this.term = term;
        }
    }

    /** The operations in progress on a member since its last start. */
    private static final class Progress {
        private final TreeMap<Long, Change> changes = new TreeMap<>();
        private Step startStep;
        private long appliedSeen;
        private boolean listsItself;
        // 0 while no snapshot is being installed.
        private long snapshotIndex;
        private Step snapshotStep;
    }

    CrashInjector(World world, long seed) {
        this.world = world;
        this.target = target(seed);
        this.enabled = world.settings().crashPointPercent() > 0;
    }

    /** Returns the point at which a seed crashes members the first few times that it is reached. */
    static CrashPoint target(long seed) {
        List<CrashPoint> all = CrashPoint.all();
        return all.get(Math.floorMod(seed, all.size()));
    }

    void stop() {
        enabled = false;
    }

    /** Returns how often a member has restarted after a crash at each point. */
    Map<CrashPoint, Integer> counts() {
        return Map.copyOf(counts);
    }

    void started(Life life) {
        progress.put(life.machine(), new Progress());
        CrashPoint point = crashed.remove(life.machine());
        // The crash may have lost the state that it was aimed at.
        if (point != null
                && (point.step() != Step.EARLIER_STATE_FLUSHED || precedesOwnAddition(life))) {
            counts.merge(point, 1, Integer::sum);
        }
    }

    void appended(Life life, LogEntry entry) {
        if (!enabled) return;
        TreeMap<Long, Change> changes = progress.get(life.machine()).changes;
        changes.tailMap(entry.index()).clear();
        EntryType type = EntryType.values()[entry.type()];
        if (type == EntryType.NORMAL) return;
        ConfChange change =
                ConfChangeCodec.decode(new Entry(entry.term(), entry.index(), type, entry.data()));
        // The entries of the initial members have no request ID.
        if (change.id() == 0) return;
        ConfChange.Step step = change.steps().getFirst();
        Operation operation =
                step.kind() == ConfChange.Kind.REMOVE_NODE
                        ? Operation.REMOVE
                        : MemberJson.isPromotion(change.context())
                                ? Operation.PROMOTE
                                : Operation.ADD;
        changes.put(entry.index(), new Change(operation, step.id(), entry.term()));
    }

    void sendsSnapshot(Life sender) {
        reach(sender, Operation.SNAPSHOT, Role.LEADER, Step.SENDING);
    }

    void receivesSnapshot(Life sender, Life receiver, long index) {
        if (receiver.installs > 0 || index <= receiver.node().committedIndex()) return;
        reach(sender, Operation.SNAPSHOT, Role.LEADER, Step.RECEIVED);
        Progress of = progress.get(receiver.machine());
        of.snapshotIndex = index;
        of.snapshotStep = null;
    }

    /** Crashes some of the members that have completed a step in the last event. */
    void afterEvent() {
        if (!enabled) return;
        for (Machine machine : world.machines()) {
            if (!machine.isUp()) continue;
            Progress of = progress.get(machine);
            observeStart(machine.life(), of);
            observeChanges(machine.life(), of);
            observeSnapshot(machine.life(), of);
        }
        for (Reached each : reached) {
            if (each.life.isOver()) continue;
            boolean targeted = each.point.equals(target) && targetCrashes++ < TARGET_CRASHES;
            if (targeted || world.random().nextInt(100) < world.settings().crashPointPercent()) {
                world.trace()
                        .add(
                                world.timeline().now(),
                                "---- " + each.life + " crashes at " + each.point);
                crashed.put(each.life.machine(), each.point);
                world.nemesis().crash(each.life.machine());
            }
        }
        reached.clear();
    }

    private void reach(Life life, Operation operation, Role role, Step step) {
        if (enabled) reached.add(new Reached(life, new CrashPoint(operation, role, step)));
    }

    private void observeStart(Life life, Progress of) {
        Operation operation = life.machine().isJoiner() ? Operation.JOIN : Operation.BOOTSTRAP;
        LogImage durable = life.machine().disk().log();
        if (durable.lastIndex() == 0) {
            Step step =
                    !durable.hardState.equals(HardState.EMPTY)
                            ? Step.TERM_STORED
                            : isPublished(life) ? Step.PUBLISHED : Step.IDENTITY_STORED;
            if (step != of.startStep) reach(life, operation, Role.SUBJECT, step);
            of.startStep = step;
        }
        long applied = life.node().appliedIndex();
        if (operation == Operation.JOIN && !of.listsItself && applied != of.appliedSeen) {
            of.appliedSeen = applied;
            of.listsItself = !precedesOwnAddition(life);
            if (!of.listsItself) reach(life, operation, Role.SUBJECT, Step.EARLIER_STATE_FLUSHED);
        }
    }

    private boolean isPublished(Life life) {
        Machine leader = world.leader();
        return leader != null
                && leader.life().node().state().members().stream()
                        .anyMatch(m -> m.id() == life.machine().id() && !m.clientUrls().isEmpty());
    }

    private static boolean precedesOwnAddition(Life life) {
        long id = life.machine().id();
        List<Member> members = life.node().state().members();
        return !members.isEmpty()
                && members.stream().noneMatch(member -> member.id() == id)
                && !life.node().state().isRemovedMember(id);
    }

    private void observeChanges(Life life, Progress of) {
        if (of.changes.isEmpty()) return;
        Node node = life.node();
        of.changes.forEach((index, change) -> {
            Step step = step(life, index, change.term);
            if (step == change.step) return;
            change.step = step;
            Role role =
                    change.subject == node.memberId()
                            ? Role.SUBJECT
                            : node.leader() == node.memberId() ? Role.LEADER : Role.OTHER;
            reach(life, change.operation, role, step);
        });
        of.changes.values().removeIf(change -> change.step == Step.FLUSHED);
    }

    private static Step step(Life life, long index, long term) {
        if (index <= life.store().durableApplied().index()) return Step.FLUSHED;
        if (index <= life.node().appliedIndex()) return Step.APPLIED;
        if (index <= life.node().committedIndex()) return Step.COMMITTED;
        return life.machine().disk().log().holds(index, term) ? Step.DURABLE : Step.APPENDED;
    }

    private void observeSnapshot(Life life, Progress of) {
        long index = of.snapshotIndex;
        if (index == 0) return;
        Step step = snapshotStep(life, index);
        if (step != null && step != of.snapshotStep) {
            reach(life, Operation.SNAPSHOT, Role.SUBJECT, step);
        }
        of.snapshotStep = step;
        if (life.installs == 0) of.snapshotIndex = 0;
    }

    /** Returns null between two steps, and for a snapshot that was dropped. */
    private static Step snapshotStep(Life life, long index) {
        if (life.log().baseIndex() == index) return Step.LOG_RESET;
        if (life.installs == 0) return null;
        if (life.store().applied().index() == index) return Step.STATE_REPLACED;
        if (life.node().committedIndex() < index) return Step.RECEIVED;
        return life.machine().disk().isSynced() ? Step.TERM_STORED : null;
    }
}
