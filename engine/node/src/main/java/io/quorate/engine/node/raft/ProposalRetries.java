package io.quorate.engine.node.raft;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Decides when an idempotent proposal is submitted again, well before its request timeout.
 *
 * <p>Raft reports nothing about a proposal that the network drops, that a new leader overwrites, or
 * that reaches this member inside a snapshot. A client's proposal cannot be repeated, because it
 * must be applied at most once. The member's own idempotent proposals can.
 *
 * <p>Raft thread only.
 */
public final class ProposalRetries {
    private record Attempt(PendingProposal proposal, long term, long dueTick) {}

    private final List<Attempt> attempts = new ArrayList<>();
    private final int forwardTicks;
    private long ticks;

    /**
     * Creates an empty tracker.
     *
     * @param forwardTicks the ticks after which a forwarded proposal is submitted again
     */
    public ProposalRetries(int forwardTicks) {
        this.forwardTicks = forwardTicks;
    }

    /**
     * Records that Raft has accepted a proposal.
     *
     * @param forwarded false if this member is the leader; then only a new term can lose it
     */
    void submitted(PendingProposal proposal, long term, boolean forwarded) {
        attempts.add(
                new Attempt(proposal, term, forwarded ? ticks + forwardTicks : Long.MAX_VALUE));
    }

    /**
     * Advances the clock by one tick, and removes and returns the proposals to submit again.
     *
     * @param appliedTerm the term of the last applied entry
     */
    List<PendingProposal> tick(long appliedTerm) {
        ticks++;
        attempts.removeIf(attempt -> attempt.proposal.future().isDone());
        List<PendingProposal> due = new ArrayList<>();
        for (Iterator<Attempt> iterator = attempts.iterator(); iterator.hasNext(); ) {
            Attempt attempt = iterator.next();
            if (attempt.term < appliedTerm || attempt.dueTick <= ticks) {
                due.add(attempt.proposal);
                iterator.remove();
            }
        }
        return due;
    }
}
