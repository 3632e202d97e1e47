package io.quorate.engine.raft.tracker;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.quorum.IdSet;
import io.quorate.engine.raft.quorum.JointConfig;

/**
 * The configuration that this member has applied. A member is a voter (incoming, outgoing or both)
 * or a learner, but never both. A demoted voter stays in {@code learnersNext} until the joint
 * configuration is left.
 *
 * @param voters the voting members
 * @param learners the members that only replicate the log
 * @param learnersNext the outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically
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
