package io.quorate.engine.raft;

/** The Raft role of a member. */
public enum RaftRole {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
}
