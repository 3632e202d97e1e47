package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Message;

/**
 * The candidate role (Raft §5.2, figure 2), and the pre-candidate role of the pre-vote phase
 * (dissertation §9.6).
 */
final class Candidate implements RoleHandler {
    private final Raft raft;
    private final RaftRole role;

    /** The leader whose failure started this election early, or none. */
    private long downLeader = Raft.NONE;

    /**
     * Creates the role.
     *
     * @param role CANDIDATE or PRE_CANDIDATE
     */
    Candidate(Raft raft, RaftRole role) {
        this.raft = raft;
        this.role = role;
    }

    @Override
    public RaftRole role() {
        return role;
    }

    @Override
    public void tick() {
        raft.tickElection();
    }

    @Override
    public void step(Message m) throws ProposalDroppedException {
        switch (m.type()) {
            case PROP -> {
                raft.logger.info("%x no leader at term %d; dropping proposal", raft.id, raft.term);
                throw new ProposalDroppedException();
            }
            case APP, HEARTBEAT, SNAP -> {
                raft.becomeFollower(m.term(), m.from());
                raft.roleHandler.step(m);
            }
            // Late responses from the preceding pre-vote must not count as votes.
            case VOTE_RESP -> {
                if (role == RaftRole.CANDIDATE) countVote(m);
            }
            case PRE_VOTE_RESP -> {
                if (role == RaftRole.PRE_CANDIDATE) countVote(m);
            }
            case TIMEOUT_NOW ->
                    raft.logger.debug(
                            "%x [term %d state %s] ignored MsgTimeoutNow from %x",
                            raft.id,
                            raft.term,
                            role == RaftRole.CANDIDATE ? "StateCandidate" : "StatePreCandidate",
                            m.from());
            case HUP,
                    BEAT,
                    APP_RESP,
                    VOTE,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    TRANSFER_LEADER,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP,
                    FORGET_LEADER -> {}
        }
    }

    private void countVote(Message m) {
        raft.logger.info(
                m.reject()
                        ? "%x received %s rejection from %x at term %d"
                        : "%x received %s from %x at term %d",
                raft.id,
                m.type().wireName(),
                m.from(),
                raft.term);
        raft.tracker.recordVote(m.from(), !m.reject());
        raft.logger.info(
                "%x has received %d %s votes and %d vote rejections",
                raft.id,
                raft.tracker.countVotes(true),
                m.type().wireName(),
                raft.tracker.countVotes(false));
        switch (raft.tracker.voteResult()) {
            case WON -> onElectionWon();
            // The response may carry the future term of a pre-vote, so step down in the current
            // term.
            case LOST -> raft.becomeFollower(raft.term, Raft.NONE);
            case PENDING -> {
                boolean isSplit =
                        raft.tracker.countVotes(false) > 0
                                && raft.tracker.hasAllVotesExcept(downLeader);
                if (downLeader != Raft.NONE && isSplit) {
                    restartEarlyElection();
                }
            }
        }
    }

    /**
     * Starts over once after a split vote, instead of waiting for the vote of a member that is
     * down. No rival has won, because the rejections are not a majority either.
     */
    private void restartEarlyElection() {
        raft.becomeFollower(raft.term, Raft.NONE);
        var earlyElection = new EarlyElection(raft, Raft.NONE);
        raft.earlyElection = earlyElection;
        earlyElection.campaign();
    }

    private void onElectionWon() {
        if (role == RaftRole.PRE_CANDIDATE) {
            var earlyElection = raft.earlyElection;
            raft.campaign(Raft.Campaign.ELECTION);
            if (earlyElection != null && raft.roleHandler instanceof Candidate candidate) {
                candidate.downLeader = earlyElection.downLeader();
            }
        } else {
            raft.becomeLeader();
        }
    }
}
