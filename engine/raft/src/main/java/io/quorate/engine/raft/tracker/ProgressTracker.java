package io.quorate.engine.raft.tracker;

import io.quorate.engine.raft.quorum.JointConfig;
import io.quorate.engine.raft.quorum.MajorityConfig;
import io.quorate.engine.raft.quorum.VoteResult;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the applied configuration, the replication progress of each member, and the votes of the
 * current election.
 */
public final class ProgressTracker {
    private final int maxInflightMessages;
    private final long maxInflightBytes;

    private ActiveConfig membership = ActiveConfig.EMPTY;
    // Sorted by ID, so that messages are always sent in the same order.
    private Progress[] members = new Progress[0];
    private final Map<Long, Boolean> votes = new HashMap<>();
    private final MajorityConfig.AckedIndexes ackedIndexes = this::match;

    /** Replaces the voters in all decisions while this member acts alone. */
    private @Nullable JointConfig soleQuorum;

    public ProgressTracker(int maxInflightMessages, long maxInflightBytes) {
        this.maxInflightMessages = maxInflightMessages;
        this.maxInflightBytes = maxInflightBytes;
    }

    public ActiveConfig membership() {
        return membership;
    }

    /** Returns all members, sorted by ID. The caller must not modify the array. */
    public Progress[] members() {
        return members;
    }

    /** Returns the progress of a member, or null if it is not in the configuration. */
    public @Nullable Progress get(long id) {
        for (var member : members) if (member.id == id) return member;
        return null;
    }

    /** Switches to the result of a configuration change. */
    public void switchTo(ConfigUpdate update) {
        membership = update.membership();
        members = update.members().toArray(Progress[]::new);
        Arrays.sort(members, (a, b) -> Long.compareUnsigned(a.id, b.id));
    }

    public Inflights newInflights() {
        return new Inflights(maxInflightMessages, maxInflightBytes);
    }

    /**
     * Makes one member a quorum by itself, or restores the majority of the voters.
     *
     * @param id 0 for the majority
     */
    public void setSoleQuorum(long id) {
        soleQuorum = id == 0 ? null : JointConfig.of(id);
    }

    public boolean hasSoleQuorum() {
        return soleQuorum != null;
    }

    /** Returns the members whose majority decides elections, commits and reads. */
    public JointConfig quorum() {
        return soleQuorum != null ? soleQuorum : membership.voters();
    }

    /** Returns whether one member decides alone. */
    public boolean isSingleton() {
        var voters = quorum();
        return voters.incoming().ids().size() == 1 && !voters.isJoint();
    }

    /** Returns the highest index that a quorum has on stable storage. */
    public long committedIndex() {
        return quorum().committedIndex(ackedIndexes);
    }

    private long match(long voter) {
        var member = get(voter);
        return member == null ? 0 : member.match();
    }

    /** Returns whether a quorum has been active in the current check-quorum period. */
    public boolean isQuorumActive() {
        var activeByVoter = new HashMap<Long, Boolean>();
        for (var member : members) {
            if (!member.isLearner()) activeByVoter.put(member.id, member.isRecentlyActive());
        }
        return quorum().voteResult(activeByVoter) == VoteResult.WON;
    }

    public void resetVotes() {
        votes.clear();
    }

    /** Records a vote. Only the first vote of each member counts. */
    public void recordVote(long id, boolean granted) {
        votes.putIfAbsent(id, granted);
    }

    public VoteResult voteResult() {
        return quorum().voteResult(votes);
    }

    /** Returns whether all voters other than the given one have answered. */
    public boolean hasAllVotesExcept(long id) {
        return votes.keySet().containsAll(membership.voters().ids().without(id).toList());
    }

    /** Returns the number of granted or rejected votes, for logging. */
    public int countVotes(boolean granted) {
        int n = 0;
        for (var member : members) {
            Boolean vote = votes.get(member.id);
            if (!member.isLearner() && vote != null && vote == granted) n++;
        }
        return n;
    }
}
