package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.Message;

/**
 * The state of a follower that was told that its leader is down (ADR 36). It has forgotten the
 * leader, so it grants votes, and it requests pre-votes without waiting for the election timeout.
 * Members that still follow the leader ignore these requests, so a false report starts no election
 * unless a majority gets one.
 *
 * <p>The survivors get the report at almost the same time, and would split the vote. They therefore
 * agree on an order of precedence: the more up-to-date log first, and then the lower ID.
 *
 * <pre>
 * from                  to           when
 * --------------------  -----------  ---------------------------------------------------------
 * WAITING               CAMPAIGNING  its turn has come, or a member that it precedes campaigns
 * CAMPAIGNING           CAMPAIGNING  the same, or a tick; the requests are repeated
 * WAITING, CAMPAIGNING  YIELDED      a member that precedes it campaigns
 * </pre>
 *
 * An early election ends when a leader is heard, the term changes, the pre-vote is lost, or the
 * lease of the forgotten leader would have expired. Until then the member would otherwise have
 * ignored all vote requests. The election timer keeps running, so a regular election follows if the
 * early one fails. If five or more voters split the real vote nevertheless, the candidates start
 * over; see {@link Candidate}.
 */
final class EarlyElection {
    private enum State {
        WAITING,
        CAMPAIGNING,
        YIELDED
    }

    private final Raft raft;
    private final long downLeader;
    private State state = State.WAITING;

    /**
     * Creates the state.
     *
     * @param downLeader the reported leader; none if the election is already the second attempt
     */
    EarlyElection(Raft raft, long downLeader) {
        this.raft = raft;
        this.downLeader = downLeader;
    }

    long downLeader() {
        return downLeader;
    }

    /** Requests pre-votes, unless this member has yielded or cannot become the leader. */
    void campaign() {
        if (state == State.YIELDED || !isEligible()) return;
        state = State.CAMPAIGNING;
        raft.hup(Raft.Campaign.PRE_ELECTION);
    }

    /** Repeats the requests, which a voter ignores until it has lost the leader too. */
    void tick() {
        if (state == State.CAMPAIGNING) campaign();
    }

    /** Handles a pre-vote request for a later term, and returns whether to answer it. */
    boolean onPreVoteRequest(Message request) {
        if (!isEligible()) return true;
        if (isPrecededBy(request)) {
            state = State.YIELDED;
            raft.abandonPreVote();
            return true;
        }
        campaign();
        return false;
    }

    /** Returns whether this member competes in the election, or only votes. */
    private boolean isEligible() {
        return raft.isPromotable() && !raft.stalled;
    }

    private boolean isPrecededBy(Message request) {
        var lastEntryId = new EntryId(request.logTerm(), request.index());
        return lastEntryId.equals(raft.log.lastEntryId())
                ? Long.compareUnsigned(request.from(), raft.id) < 0
                : raft.log.isUpToDate(lastEntryId);
    }
}
