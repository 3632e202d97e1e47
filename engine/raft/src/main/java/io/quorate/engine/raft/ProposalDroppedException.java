package io.quorate.engine.raft;

/**
 * Thrown if Raft drops a proposal. Nothing was appended to the log, so the proposal may be retried.
 */
public final class ProposalDroppedException extends Exception {
    private static final long serialVersionUID = 1;

    public ProposalDroppedException() {
        super("raft proposal dropped", null, false, false);
    }
}
