package io.quorate.engine.raft.tracker;

import io.quorate.engine.raft.confchange.ConfChanger;
import io.quorate.engine.raft.quorum.MajorityConfig;
import io.quorate.engine.raft.quorum.VoteResult;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The membership this member has applied, with the replication progress of everybody in it and the
 * votes of the current election.
 */
public final class ProgressTracker {
    private final int maxInflightMessages;
    private final long maxInflightBytes;

    private ActiveConfig membership = ActiveConfig.EMPTY;
    // Ascending by id, so that each round of messages goes out in the same order.
    private Progress[] members = new Progress[0];
    private final Map<Long, Boolean> votes = new HashMap<>();
    private final MajorityConfig.AckedIndexes ackedIndexes = this::match;

    public ProgressTracker(int maxInflightMessages, long maxInflightBytes) {
        this.maxInflightMessages = maxInflightMessages;
        this.maxInflightBytes = maxInflightBytes;
    }

    public ActiveConfig membership() {
        return membership;
    }

    /** Everybody, ascending by id; not to be changed. */
    public Progress[] members() {
        return members;
    }

    /** Progress of this member, or null when it does not belong to the group. */
    public Progress get(long id) {
        for (var member : members) if (member.id == id) return member;
        return null;
    }

    /** Takes the outcome of a membership change. */
    public void switchTo(ConfChanger.Result result) {
        membership = result.membership();
        members = result.members().toArray(Progress[]::new);
        Arrays.sort(members, (a, b) -> Long.compareUnsigned(a.id, b.id));
    }

    public Inflights newInflights() {
        return new Inflights(maxInflightMessages, maxInflightBytes);
    }

    /** Whether a single voter decides alone. */
    public boolean isSingleton() {
        var voters = membership.voters();
        return voters.incoming().ids().size() == 1 && !voters.isJoint();
    }

    /** The highest index that the voters have on stable storage by majority. */
    public long committedIndex() {
        return membership.voters().committedIndex(ackedIndexes);
    }

    private long match(long voter) {
        var member = get(voter);
        return member == null ? 0 : member.match();
    }

    /** Whether a majority was heard of in this check-quorum round. */
    public boolean isQuorumActive() {
        var active = new HashMap<Long, Boolean>();
        for (var member : members) {
            if (!member.isLearner()) active.put(member.id, member.isRecentlyActive());
        }
        return membership.voters().voteResult(active) == VoteResult.WON;
    }

    public void resetVotes() {
        votes.clear();
    }

    /** Notes a vote; the first of a member counts. */
    public void recordVote(long id, boolean granted) {
        votes.putIfAbsent(id, granted);
    }

    public VoteResult voteResult() {
        return membership.voters().voteResult(votes);
    }

    /** How many members voted this way, for the trace. */
    public int countVotes(boolean granted) {
        int n = 0;
        for (var member : members) {
            Boolean vote = votes.get(member.id);
            if (!member.isLearner() && vote != null && vote == granted) n++;
        }
        return n;
    }
}
