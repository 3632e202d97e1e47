package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Message;

/** The behaviour of one role. A new instance is created at each role transition. */
sealed interface RoleHandler permits Follower, Candidate, Leader {
    RaftRole role();

    /** Advances the logical clock by one tick. */
    void tick();

    /** Processes a role-specific message that has the current term or no term. */
    void step(Message message) throws ProposalDroppedException;
}
