package io.quorate.engine.node.raft;

/**
 * What a member knows about the last submission of one of its proposals to Raft.
 *
 * <p>A proposal can be appended only in the term in which it was submitted, and the terms in a log
 * never decrease. Once the member has applied an entry of a later term, the proposal has therefore
 * been applied here, is part of an installed snapshot, or will never be committed.
 *
 * <p>Confined to the Raft thread, except for {@link #onApplied}.
 */
public final class ProposalAttempt {
    /** The term of the submission, or 0 while the proposal waits to be submitted. */
    private long term;

    private boolean mayBeInSnapshot;
    private volatile boolean applied;

    void onSubmitted(long submissionTerm) {
        term = submissionTerm;
    }

    /** Called on the apply thread, before the entry is reported to the Raft loop as applied. */
    void onApplied() {
        applied = true;
    }

    /** Called when a snapshot whose last entry has the given term has replaced the state. */
    void onSnapshotInstalled(long snapshotTerm) {
        mayBeInSnapshot |= term != 0 && term <= snapshotTerm;
    }

    /** Returns whether the entry has not been seen and can no longer appear in the log. */
    boolean isOvertakenBy(long appliedTerm) {
        return term != 0 && term < appliedTerm && !applied;
    }

    /** Prepares another submission. Returns false if this one may have taken effect. */
    boolean tryReset() {
        if (mayBeInSnapshot) return false;
        term = 0;
        return true;
    }
}
