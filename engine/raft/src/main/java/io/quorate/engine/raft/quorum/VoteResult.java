package io.quorate.engine.raft.quorum;

/** The result of a vote. */
public enum VoteResult {
    /** The outcome depends on outstanding votes. */
    PENDING,
    /** A quorum can no longer be reached. */
    LOST,
    /** A quorum has voted yes. */
    WON
}
