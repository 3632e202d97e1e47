package io.quorate.engine.raft.confchange;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.quorum.IdSet;
import io.quorate.engine.raft.quorum.JointConfig;
import io.quorate.engine.raft.quorum.MajorityConfig;
import io.quorate.engine.raft.tracker.ActiveConfig;
import io.quorate.engine.raft.tracker.ConfigUpdate;
import io.quorate.engine.raft.tracker.Progress;
import io.quorate.engine.raft.tracker.ProgressTracker;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Computes the configuration that results from a change, and rejects invalid changes. It works on
 * copies, so a rejected change has no effect.
 *
 * <pre>
 * operation   from                         to
 * simple      voters (1 2 3)               voters (1 2 3 4); at most one voter differs
 * enterJoint  voters (1 2 3)               incoming (1 2 4), outgoing (1 2 3)
 * leaveJoint  incoming (1 2 4), outgoing   voters (1 2 4)
 * </pre>
 *
 * Simple changes are safe because any two majorities of configurations that differ by one voter
 * overlap (dissertation §4.1). All other changes use joint consensus (§4.3).
 */
public final class ConfChanger {

    /** The change is not valid in the current configuration. */
    public static final class InvalidChangeException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidChangeException(String message) {
            super(message, null, false, false);
        }
    }

    private final ProgressTracker tracker;
    private final long lastIndex;

    private IdSet incoming;
    private IdSet outgoing;
    private IdSet learners;
    private IdSet learnersNext;
    private boolean autoLeave;
    private final TreeMap<Long, Progress> members = new TreeMap<>(Long::compareUnsigned);

    /**
     * Prepares one change.
     *
     * @param tracker the current configuration; not modified
     * @param lastIndex the last log index, at which new members are first probed
     */
    ConfChanger(ProgressTracker tracker, long lastIndex) {
        this.tracker = tracker;
        this.lastIndex = lastIndex;
        var currentConfig = tracker.membership();
        incoming = currentConfig.voters().incoming().ids();
        outgoing = currentConfig.voters().outgoing().ids();
        learners = currentConfig.learners();
        learnersNext = currentConfig.learnersNext();
        autoLeave = currentConfig.autoLeave();
        for (var member : tracker.members()) members.put(member.id, new Progress(member));
    }

    /** Computes the result of a committed change. */
    public static ConfigUpdate apply(ProgressTracker tracker, long lastIndex, ConfChange change)
            throws InvalidChangeException {
        var changer = new ConfChanger(tracker, lastIndex);
        if (change.leavesJoint()) return changer.leaveJoint();
        if (change.entersJoint()) return changer.enterJoint(change.autoLeave(), change.steps());
        return changer.simple(change.steps());
    }

    /**
     * Restores a stored configuration into an empty tracker. It replays equivalent changes, so the
     * result satisfies the same invariants as any other configuration.
     */
    public static void restore(ProgressTracker tracker, long lastIndex, ConfState conf)
            throws InvalidChangeException {
        for (long id : conf.votersOutgoing()) {
            step(tracker, lastIndex, ConfChange.Kind.ADD_NODE, id);
        }
        if (conf.votersOutgoing().isEmpty()) {
            for (long id : conf.voters()) step(tracker, lastIndex, ConfChange.Kind.ADD_NODE, id);
            for (long id : conf.learners()) {
                step(tracker, lastIndex, ConfChange.Kind.ADD_LEARNER_NODE, id);
            }
            return;
        }
        var steps = new ArrayList<ConfChange.Step>();
        conf.votersOutgoing().forEach(id -> steps.add(step(ConfChange.Kind.REMOVE_NODE, id)));
        conf.voters().forEach(id -> steps.add(step(ConfChange.Kind.ADD_NODE, id)));
        conf.learners().forEach(id -> steps.add(step(ConfChange.Kind.ADD_LEARNER_NODE, id)));
        conf.learnersNext().forEach(id -> steps.add(step(ConfChange.Kind.ADD_LEARNER_NODE, id)));
        tracker.switchTo(new ConfChanger(tracker, lastIndex).enterJoint(conf.autoLeave(), steps));
    }

    private static ConfChange.Step step(ConfChange.Kind kind, long id) {
        return new ConfChange.Step(kind, id);
    }

    private static void step(ProgressTracker tracker, long lastIndex, ConfChange.Kind kind, long id)
            throws InvalidChangeException {
        tracker.switchTo(new ConfChanger(tracker, lastIndex).simple(List.of(step(kind, id))));
    }

    /** Applies steps that change at most one voter. */
    ConfigUpdate simple(List<ConfChange.Step> steps) throws InvalidChangeException {
        if (isJoint()) {
            throw new InvalidChangeException("can't apply simple config change in joint config");
        }
        var previousVoters = incoming;
        applySteps(steps);
        if (previousVoters.symmetricDifferenceSize(incoming) > 1) {
            throw new InvalidChangeException(
                    "more than one voter changed without entering joint config");
        }
        return buildUpdate();
    }

    /**
     * Enters a joint configuration: the current voters become the outgoing ones, and the steps
     * apply to the incoming ones.
     */
    ConfigUpdate enterJoint(boolean leaveAutomatically, List<ConfChange.Step> steps)
            throws InvalidChangeException {
        if (isJoint()) throw new InvalidChangeException("config is already joint");
        if (incoming.isEmpty()) {
            throw new InvalidChangeException("can't make a zero-voter config joint");
        }
        outgoing = incoming;
        applySteps(steps);
        autoLeave = leaveAutomatically;
        return buildUpdate();
    }

    /**
     * Leaves the joint configuration: drops the outgoing voters and completes pending demotions to
     * learner.
     */
    ConfigUpdate leaveJoint() throws InvalidChangeException {
        if (!isJoint()) throw new InvalidChangeException("can't leave a non-joint config");
        for (int i = 0; i < learnersNext.size(); i++) {
            requireNonNull(members.get(learnersNext.get(i))).setLearner(true);
        }
        learners = learners.union(learnersNext);
        learnersNext = IdSet.EMPTY;
        members.keySet().removeIf(id -> !incoming.contains(id) && !learners.contains(id));
        outgoing = IdSet.EMPTY;
        autoLeave = false;
        return buildUpdate();
    }

    private boolean isJoint() {
        return !outgoing.isEmpty();
    }

    private void applySteps(List<ConfChange.Step> steps) throws InvalidChangeException {
        for (var step : steps) {
            // The application sets the ID to 0 when it rejects a change at apply time.
            if (step.id() == 0) continue;
            switch (step.kind()) {
                case ADD_NODE -> makeVoter(step.id());
                case ADD_LEARNER_NODE -> makeLearner(step.id());
                case REMOVE_NODE -> remove(step.id());
                case UPDATE_NODE -> {}
            }
        }
        if (incoming.isEmpty()) throw new InvalidChangeException("removed all voters");
    }

    private void makeVoter(long id) {
        var member = members.get(id);
        if (member == null) {
            members.put(id, newMember(id, false));
        } else {
            member.setLearner(false);
        }
        learners = learners.without(id);
        learnersNext = learnersNext.without(id);
        incoming = incoming.with(id);
    }

    private void makeLearner(long id) {
        var member = members.get(id);
        if (member == null) {
            members.put(id, newMember(id, true));
            learners = learners.with(id);
            return;
        }
        if (member.isLearner()) return;
        incoming = incoming.without(id);
        if (outgoing.contains(id)) {
            // The member is still an outgoing voter and cannot also be a learner, so it is demoted
            // when the joint configuration is left.
            learnersNext = learnersNext.with(id);
        } else {
            member.setLearner(true);
            learners = learners.with(id);
        }
    }

    private void remove(long id) {
        if (!members.containsKey(id)) return;
        incoming = incoming.without(id);
        learners = learners.without(id);
        learnersNext = learnersNext.without(id);
        if (!outgoing.contains(id)) members.remove(id);
    }

    private Progress newMember(long id, boolean learner) {
        var member = new Progress(id, Math.max(lastIndex, 1), tracker.newInflights(), learner);
        // A new member has had no chance to respond yet, so check-quorum must not count it as
        // inactive.
        member.setRecentlyActive(true);
        return member;
    }

    private ConfigUpdate buildUpdate() {
        var voters = new JointConfig(new MajorityConfig(incoming), new MajorityConfig(outgoing));
        var membership = new ActiveConfig(voters, learners, learnersNext, autoLeave);
        assert isConsistent(membership) : membership + " " + members;
        return new ConfigUpdate(membership, List.copyOf(members.values()));
    }

    private boolean isConsistent(ActiveConfig membership) {
        for (long id : members.keySet()) {
            boolean voter = membership.voters().contains(id);
            boolean learner = learners.contains(id);
            if (voter == learner || learner != requireNonNull(members.get(id)).isLearner()) {
                return false;
            }
        }
        int expectedMemberCount = membership.voters().ids().size() + learners.size();
        if (expectedMemberCount != members.size()) return false;
        for (int i = 0; i < learnersNext.size(); i++) {
            if (!outgoing.contains(learnersNext.get(i))) return false;
        }
        return isJoint() || (learnersNext.isEmpty() && !autoLeave);
    }
}
