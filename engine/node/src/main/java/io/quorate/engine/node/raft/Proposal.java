package io.quorate.engine.node.raft;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;

/**
 * A command of this member, on its way from its request to the log and back to the caller.
 *
 * <pre>
 * thread     class            step
 * caller's   Proposer         admits it, and encodes it as the data of an entry
 * Raft       ProposalQueue    submits it to Raft, and again if it is known to be lost
 * apply      EntryApplier     finds it by its entry's ID, applies its command, and completes it
 * </pre>
 *
 * <p>A proposal can be appended only in the term in which it was submitted, and the terms in a log
 * never decrease. Once the member has applied an entry of a later term, the proposal has therefore
 * been applied here, is part of an installed snapshot, or will never be committed.
 */
public final class Proposal implements RaftEvent {
    /** The {@link #term} of a proposal that any leader may append. */
    public static final long ANY_TERM = 0;

    private static final byte[] NOT_ENCODED = {};

    private final Command command;
    private final long term;
    private final boolean idempotent;
    private final Requester requester;
    private final CompletableFuture<Result> future = new CompletableFuture<>();

    // Set before the proposal is registered and posted, which publishes them.
    private Caller caller;
    private long id;
    private byte[] data = NOT_ENCODED;
    private long deadline;

    // Confined to the Raft thread. The term is 0 while the proposal waits to be submitted.
    private long submissionTerm;
    private boolean mayBeInSnapshot;

    private volatile boolean applied;

    /** Creates a proposal that is not encoded yet. See the accessors for the parameters. */
    public Proposal(
            Command command, Caller caller, long term, boolean idempotent, Requester requester) {
        this.command = command;
        this.caller = caller;
        this.term = term;
        this.idempotent = idempotent;
        this.requester = requester;
    }

    /** Replaces the caller with the one that etcd members must find in the entry. */
    public void setCaller(Caller entryCaller) {
        caller = entryCaller;
    }

    /** Sets the entry's data with the request ID in it, and the {@link #deadline}. */
    public void setEncoded(long requestId, byte[] entryData, long deadlineNanos) {
        id = requestId;
        data = entryData;
        deadline = deadlineNanos;
    }

    /** Returns the request ID. */
    public long id() {
        return id;
    }

    /** Returns the command, which this member therefore need not decode again. */
    public Command command() {
        return command;
    }

    /** Returns the issuer. */
    public Caller caller() {
        return caller;
    }

    /** Returns the data of the entry, which must not be modified. */
    public byte[] data() {
        return data;
    }

    /** Returns the timeout, in nanoseconds of the monotonic clock. */
    public long deadline() {
        return deadline;
    }

    /**
     * Returns the only term in which it may be proposed, by this member as the leader, or {@link
     * #ANY_TERM}.
     */
    public long term() {
        return term;
    }

    /** Returns whether it may be applied more than once; see {@link ProposalRetries}. */
    public boolean idempotent() {
        return idempotent;
    }

    /** Returns the request that waits for it. */
    public Requester requester() {
        return requester;
    }

    /** Returns the future for the result, which is completed exactly once after the posting. */
    public CompletableFuture<Result> future() {
        return future;
    }

    /** Returns the timeline, or null unless the proposal is traced. */
    @Nullable ProposalTimeline timeline() {
        return requester.timeline();
    }

    void onSubmitted(long currentTerm) {
        submissionTerm = currentTerm;
    }

    /** Called on the apply thread, before the entry is reported to the Raft loop as applied. */
    void onApplied() {
        applied = true;
    }

    /** Called when a snapshot whose last entry has the given term has replaced the state. */
    void onSnapshotInstalled(long snapshotTerm) {
        mayBeInSnapshot |= submissionTerm != 0 && submissionTerm <= snapshotTerm;
    }

    /** Returns whether the entry has not been seen and can no longer appear in the log. */
    boolean isOvertakenBy(long appliedTerm) {
        return submissionTerm != 0 && submissionTerm < appliedTerm && !applied;
    }

    /** Prepares another submission. Returns false if this one may have taken effect. */
    boolean tryReset() {
        if (mayBeInSnapshot) return false;
        submissionTerm = 0;
        return true;
    }
}
