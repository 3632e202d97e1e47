package io.quorate.engine.node.raft;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Decides when an idempotent proposal is submitted again, well before its request timeout.
 *
 * <p>Raft reports nothing about a proposal that the network drops, that a new leader overwrites, or
 * that reaches this member inside a snapshot. A client's proposal must be applied at most once, so
 * it is resubmitted only if it is known to be lost ({@link Proposal}). The member's own idempotent
 * proposals need no such proof.
 *
 * <p>Confined to the Raft thread.
 */
public final class ProposalRetries {
    private record Attempt(Proposal proposal, long term, long dueTick) {}

    private final List<Attempt> attempts = new ArrayList<>();
    private final int forwardTimeoutTicks;
    private long ticks;

    /**
     * Creates an empty tracker.
     *
     * @param forwardTimeoutTicks the ticks after which a forwarded proposal is submitted again
     */
    public ProposalRetries(int forwardTimeoutTicks) {
        this.forwardTimeoutTicks = forwardTimeoutTicks;
    }

    /**
     * Records that Raft has accepted a proposal. One that is bound to a term is never resubmitted.
     *
     * @param forwarded false if this member is the leader, in which case the proposal can be lost
     *     only if the term changes
     */
    void onSubmitted(Proposal proposal, long term, boolean forwarded) {
        if (proposal.idempotent()) {
            long dueTick = forwarded ? ticks + forwardTimeoutTicks : Long.MAX_VALUE;
            attempts.add(new Attempt(proposal, term, dueTick));
        } else if (proposal.term() == 0) {
            proposal.onSubmitted(term);
        }
    }

    /** Holds back a proposal that was not submitted until the next tick. */
    void postpone(Proposal proposal) {
        attempts.add(new Attempt(proposal, Long.MAX_VALUE, ticks + 1));
    }

    /**
     * Advances the clock by one tick, and removes and returns the proposals to submit again.
     *
     * @param appliedTerm the term of the last applied entry
     */
    List<Proposal> tick(long appliedTerm) {
        ticks++;
        attempts.removeIf(attempt -> attempt.proposal.future().isDone());
        List<Proposal> dueProposals = new ArrayList<>();
        for (Iterator<Attempt> iterator = attempts.iterator(); iterator.hasNext(); ) {
            Attempt attempt = iterator.next();
            if (attempt.term < appliedTerm || attempt.dueTick <= ticks) {
                dueProposals.add(attempt.proposal);
                iterator.remove();
            }
        }
        return dueProposals;
    }
}
