package io.quorate.engine.raft.quorum;

import java.util.Arrays;
import java.util.Map;

/** A set of voters that decides by simple majority (Raft §5.1). */
public record MajorityConfig(IdSet ids) {
    static final MajorityConfig EMPTY = new MajorityConfig(IdSet.EMPTY);

    /**
     * The commit index of an empty configuration, so that it never limits a joint configuration.
     */
    static final long INFINITE = Long.MAX_VALUE;

    /** Looks up the highest index that each voter has acknowledged. */
    public interface AckedIndexes {
        /** Returns the acknowledged index, or 0 if it is unknown. */
        long index(long voter);
    }

    /** Returns the highest index that a majority has acknowledged. */
    long committedIndex(AckedIndexes ackedIndexes) {
        int n = ids.size();
        if (n == 0) return INFINITE;
        if (n == 1) return ackedIndexes.index(ids.get(0));
        var indexes = new long[n];
        for (int i = 0; i < n; i++) indexes[i] = ackedIndexes.index(ids.get(i));
        Arrays.sort(indexes);
        // A majority of the voters has acknowledged at least the index at this position.
        return indexes[n - (n / 2 + 1)];
    }

    VoteResult voteResult(Map<Long, Boolean> votes) {
        // An empty half of a joint configuration must not affect the result.
        if (ids.isEmpty()) return VoteResult.WON;
        int grantedCount = 0;
        int missingCount = 0;
        for (int i = 0; i < ids.size(); i++) {
            Boolean vote = votes.get(ids.get(i));
            if (vote == null) missingCount++;
            else if (vote) grantedCount++;
        }
        int majority = ids.size() / 2 + 1;
        if (grantedCount >= majority) return VoteResult.WON;
        return grantedCount + missingCount >= majority ? VoteResult.PENDING : VoteResult.LOST;
    }

    @Override
    public String toString() {
        return ids.toString();
    }
}
