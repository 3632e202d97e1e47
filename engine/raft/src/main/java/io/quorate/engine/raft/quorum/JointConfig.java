package io.quorate.engine.raft.quorum;

import java.util.Map;

/**
 * The voters of a possibly joint configuration. In joint consensus every decision needs a majority
 * of both sets (Raft §6, dissertation §4.3).
 *
 * @param incoming the new voters, or the only ones
 * @param outgoing the old voters; empty outside a joint configuration
 */
public record JointConfig(MajorityConfig incoming, MajorityConfig outgoing) {
    public static final JointConfig EMPTY =
            new JointConfig(MajorityConfig.EMPTY, MajorityConfig.EMPTY);

    /** Returns the configuration with one voter. */
    public static JointConfig of(long id) {
        return new JointConfig(new MajorityConfig(IdSet.of(id)), MajorityConfig.EMPTY);
    }

    public boolean isJoint() {
        return !outgoing.ids().isEmpty();
    }

    /** Returns the union of the incoming and outgoing voters. */
    public IdSet ids() {
        return isJoint() ? incoming.ids().union(outgoing.ids()) : incoming.ids();
    }

    public boolean contains(long id) {
        return incoming.ids().contains(id) || outgoing.ids().contains(id);
    }

    public long committedIndex(MajorityConfig.AckedIndexes acknowledged) {
        return Math.min(
                incoming.committedIndex(acknowledged), outgoing.committedIndex(acknowledged));
    }

    public VoteResult voteResult(Map<Long, Boolean> votes) {
        var incomingResult = incoming.voteResult(votes);
        var outgoingResult = outgoing.voteResult(votes);
        if (incomingResult == outgoingResult) return incomingResult;
        if (incomingResult == VoteResult.LOST || outgoingResult == VoteResult.LOST) {
            return VoteResult.LOST;
        }
        return VoteResult.PENDING;
    }

    @Override
    public String toString() {
        return isJoint() ? incoming + "&&" + outgoing : incoming.toString();
    }
}
