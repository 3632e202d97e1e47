package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.simulator.scenario.CrashPoint;
import io.quorate.engine.simulator.scenario.CrashPoint.Operation;
import io.quorate.engine.simulator.scenario.CrashPoint.Role;
import io.quorate.engine.simulator.scenario.CrashPoint.Step;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Crashes members at {@link CrashPoint}s. After each event it derives from every member's log,
 * state store and disk which steps the member has just completed, so the engine needs no hooks. A
 * point is counted when the crashed member has started again.
 */
public final class CrashInjector {
    private static final int TARGET_CRASHES = 3;

    private final SimulatedCluster cluster;
    private final CrashPoint targetPoint;
    private final Map<Machine, MemberProgress> progressByMachine = new HashMap<>();
    private final Map<Machine, CrashPoint> crashPointByMachine = new HashMap<>();
    private final Map<CrashPoint, Integer> crashCounts = new HashMap<>();
    private final List<ReachedPoint> reachedPoints = new ArrayList<>();
    private boolean enabled;
    private int targetReachedCount;

    private record ReachedPoint(NodeIncarnation incarnation, CrashPoint point) {}

    /** A membership change in a log, and the last step seen for it. */
    private static final class TrackedChange {
        private final Operation operation;
        private final long subjectId;
        private final long term;
        private @Nullable Step step;

        private TrackedChange(Operation operation, long subjectId, long term) {
            this.operation = operation;
            this.subjectId = subjectId;
            this.term = term;
        }
    }

    /** The operations in progress on a member since its last start. */
    private static final class MemberProgress {
        private final TreeMap<Long, TrackedChange> changes = new TreeMap<>();
        private @Nullable Step startStep;
        private long lastSeenAppliedIndex;
        private boolean isInOwnMemberList;
        // The index of the snapshot that is being installed, or 0 if there is none.
        private long snapshotIndex;
        private @Nullable Step snapshotStep;
        private @Nullable Step checkpointStep;
    }

    CrashInjector(SimulatedCluster cluster, long seed) {
        this.cluster = cluster;
        this.targetPoint = targetPointForSeed(seed);
        this.enabled = cluster.settings().crashPointPercent() > 0;
    }

    /**
     * Returns the crash point that a seed targets. The first few times that a member reaches this
     * point, it always crashes.
     */
    public static CrashPoint targetPointForSeed(long seed) {
        List<CrashPoint> all = CrashPoint.all();
        return all.get(Math.floorMod(seed, all.size()));
    }

    void stop() {
        enabled = false;
    }

    /** Returns how often a member has restarted after a crash at each point. */
    Map<CrashPoint, Integer> crashCounts() {
        return Map.copyOf(crashCounts);
    }

    void onStart(NodeIncarnation incarnation) {
        progressByMachine.put(incarnation.machine(), new MemberProgress());
        CrashPoint point = crashPointByMachine.remove(incarnation.machine());
        // The crash may have lost the state store flush that this point targets, in which case the
        // point is not counted.
        if (point != null
                && (point.step() != Step.EARLIER_STATE_FLUSHED
                        || precedesOwnAddition(incarnation))) {
            crashCounts.merge(point, 1, Integer::sum);
        }
    }

    void onAppend(NodeIncarnation incarnation, LogEntry entry) {
        if (!enabled) return;
        TreeMap<Long, TrackedChange> changes = progressOf(incarnation.machine()).changes;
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
        changes.put(entry.index(), new TrackedChange(operation, step.id(), entry.term()));
    }

    void onSnapshotSend(NodeIncarnation sender) {
        markReached(sender, Operation.SNAPSHOT, Role.LEADER, Step.SENDING);
    }

    void onSnapshotReceive(NodeIncarnation sender, NodeIncarnation receiver, long index) {
        if (receiver.activeSnapshotInstalls > 0
                || index <= receiver.node().cluster().committedIndex()) {
            return;
        }
        markReached(sender, Operation.SNAPSHOT, Role.LEADER, Step.RECEIVED);
        MemberProgress memberProgress = progressOf(receiver.machine());
        memberProgress.snapshotIndex = index;
        memberProgress.snapshotStep = null;
    }

    /** Crashes some of the members that have completed a step in the last event. */
    void afterEvent() {
        if (!enabled) return;
        for (Machine machine : cluster.machines()) {
            if (!machine.isUp()) continue;
            MemberProgress memberProgress = progressOf(machine);
            observeStart(machine.incarnation(), memberProgress);
            observeChanges(machine.incarnation(), memberProgress);
            observeSnapshot(machine.incarnation(), memberProgress);
            observeCheckpoint(machine.incarnation(), memberProgress);
        }
        for (ReachedPoint reachedPoint : reachedPoints) {
            if (reachedPoint.incarnation.hasCrashed()) continue;
            boolean targeted =
                    reachedPoint.point.equals(targetPoint) && targetReachedCount++ < TARGET_CRASHES;
            // Checkpoints are so frequent that the members would otherwise hardly run.
            int chances = reachedPoint.point.operation() == Operation.INDEX_CHECKPOINT ? 5000 : 100;
            if (targeted
                    || cluster.random().nextInt(chances) < cluster.settings().crashPointPercent()) {
                cluster.trace()
                        .add(
                                cluster.scheduler().now(),
                                "---- "
                                        + reachedPoint.incarnation
                                        + " crashes at "
                                        + reachedPoint.point);
                crashPointByMachine.put(reachedPoint.incarnation.machine(), reachedPoint.point);
                if (reachedPoint.point.step() == Step.WRITING) {
                    reachedPoint.incarnation.machine().disk().checkpoints().truncateNewest();
                }
                cluster.nemesis().crash(reachedPoint.incarnation.machine());
            }
        }
        reachedPoints.clear();
    }

    private MemberProgress progressOf(Machine machine) {
        return requireNonNull(progressByMachine.get(machine));
    }

    private void markReached(
            NodeIncarnation incarnation, Operation operation, Role role, Step step) {
        if (enabled) {
            reachedPoints.add(new ReachedPoint(incarnation, new CrashPoint(operation, role, step)));
        }
    }

    private void observeStart(NodeIncarnation incarnation, MemberProgress memberProgress) {
        Operation operation =
                incarnation.machine().isJoiner() ? Operation.JOIN : Operation.BOOTSTRAP;
        LogImage durableLog = incarnation.machine().disk().durableLog();
        if (durableLog.lastIndex() == 0) {
            Step step =
                    !durableLog.hardState.equals(HardState.EMPTY)
                            ? Step.TERM_STORED
                            : isPublished(incarnation) ? Step.PUBLISHED : Step.IDENTITY_STORED;
            if (step != memberProgress.startStep) {
                markReached(incarnation, operation, Role.SUBJECT, step);
            }
            memberProgress.startStep = step;
        }
        long applied = incarnation.node().cluster().appliedIndex();
        if (operation == Operation.JOIN
                && !memberProgress.isInOwnMemberList
                && applied != memberProgress.lastSeenAppliedIndex) {
            memberProgress.lastSeenAppliedIndex = applied;
            memberProgress.isInOwnMemberList = !precedesOwnAddition(incarnation);
            if (!memberProgress.isInOwnMemberList) {
                markReached(incarnation, operation, Role.SUBJECT, Step.EARLIER_STATE_FLUSHED);
            }
        }
    }

    private boolean isPublished(NodeIncarnation incarnation) {
        Machine leader = cluster.leader();
        return leader != null
                && leader.incarnation().node().state().membership().members().stream()
                        .anyMatch(m ->
                                m.id() == incarnation.machine().id() && !m.clientUrls().isEmpty());
    }

    private static boolean precedesOwnAddition(NodeIncarnation incarnation) {
        long id = incarnation.machine().id();
        List<Member> members = incarnation.node().state().membership().members();
        return !members.isEmpty()
                && members.stream().noneMatch(member -> member.id() == id)
                && !incarnation.node().state().membership().isRemoved(id);
    }

    private void observeChanges(NodeIncarnation incarnation, MemberProgress memberProgress) {
        if (memberProgress.changes.isEmpty()) return;
        Node node = incarnation.node();
        memberProgress.changes.forEach((index, change) -> {
            Step step = currentChangeStep(incarnation, index, change.term);
            if (step == change.step) return;
            change.step = step;
            Role role =
                    change.subjectId == node.cluster().memberId()
                            ? Role.SUBJECT
                            : node.cluster().leader() == node.cluster().memberId()
                                    ? Role.LEADER
                                    : Role.OTHER;
            markReached(incarnation, change.operation, role, step);
        });
        memberProgress.changes.values().removeIf(change -> change.step == Step.FLUSHED);
    }

    private static Step currentChangeStep(NodeIncarnation incarnation, long index, long term) {
        if (index <= incarnation.store().durableApplied().index()) return Step.FLUSHED;
        if (index <= incarnation.node().cluster().appliedIndex()) return Step.APPLIED;
        if (index <= incarnation.node().cluster().committedIndex()) return Step.COMMITTED;
        return incarnation.machine().disk().durableLog().contains(index, term)
                ? Step.DURABLE
                : Step.APPENDED;
    }

    private void observeCheckpoint(NodeIncarnation incarnation, MemberProgress memberProgress) {
        Step step = incarnation.machine().disk().checkpoints().currentStep();
        if (step == memberProgress.checkpointStep) return;
        memberProgress.checkpointStep = step;
        if (step == null || incarnation.activeSnapshotInstalls > 0) return;
        // A checkpoint is written within one event, so a crash during it truncates it afterwards.
        if (step == Step.WRITTEN) {
            markReached(incarnation, Operation.INDEX_CHECKPOINT, Role.SUBJECT, Step.WRITING);
        }
        markReached(incarnation, Operation.INDEX_CHECKPOINT, Role.SUBJECT, step);
    }

    private void observeSnapshot(NodeIncarnation incarnation, MemberProgress memberProgress) {
        long index = memberProgress.snapshotIndex;
        if (index == 0) return;
        Step step = snapshotStep(incarnation, index);
        if (step != null && step != memberProgress.snapshotStep) {
            markReached(incarnation, Operation.SNAPSHOT, Role.SUBJECT, step);
        }
        memberProgress.snapshotStep = step;
        if (incarnation.activeSnapshotInstalls == 0) memberProgress.snapshotIndex = 0;
    }

    /**
     * Returns the current step of a snapshot installation, or null between two steps or if the
     * snapshot was dropped.
     */
    private static @Nullable Step snapshotStep(NodeIncarnation incarnation, long index) {
        if (incarnation.log().baseIndex() == index) return Step.LOG_RESET;
        if (incarnation.activeSnapshotInstalls == 0) return null;
        if (incarnation.store().applied().index() == index) return Step.STATE_REPLACED;
        if (incarnation.node().cluster().committedIndex() < index) return Step.RECEIVED;
        return incarnation.machine().disk().isSynced() ? Step.TERM_STORED : null;
    }
}
