package io.quorate.engine.raft.quorum;

/** What a set of votes amounts to. */
public enum VoteResult {
    /** Votes that are still out decide. */
    PENDING,
    /** No majority of yes is possible any more. */
    LOST,
    /** A majority said yes. */
    WON
}
