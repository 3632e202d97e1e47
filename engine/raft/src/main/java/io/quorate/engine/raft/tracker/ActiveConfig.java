package io.quorate.engine.raft.tracker;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.quorum.IdSet;
import io.quorate.engine.raft.quorum.JointConfig;

/**
 * The members of the group, as this member has applied them. A member is either a voter (in one or
 * both halves) or a learner, never both; a voter that is to become a learner waits in {@code
 * learnersNext} until the half that still counts its vote is gone.
 *
 * @param voters ids of the members that vote
 * @param learners ids of the members that replicate only
 * @param learnersNext outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration by itself
 */
public record ActiveConfig(
        JointConfig voters, IdSet learners, IdSet learnersNext, boolean autoLeave) {
    static final ActiveConfig EMPTY =
            new ActiveConfig(JointConfig.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false);

    public ConfState toConfState() {
        return new ConfState(
                voters.incoming().ids().toList(),
                learners.toList(),
                voters.outgoing().ids().toList(),
                learnersNext.toList(),
                autoLeave);
    }

    @Override
    public String toString() {
        var text = new StringBuilder("voters=").append(voters);
        if (!learners.isEmpty()) text.append(" learners=").append(learners);
        if (!learnersNext.isEmpty()) text.append(" learners_next=").append(learnersNext);
        if (autoLeave) text.append(" autoleave");
        return text.toString();
    }
}
