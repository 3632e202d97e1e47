package io.quorate.engine.node.raft;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;

/**
 * A local proposal that has not completed yet.
 *
 * @param id the request ID, also encoded in {@code data}
 * @param command the command, kept so that this member need not decode it again
 * @param caller the issuer
 * @param data the encoded command
 * @param deadline the timeout, in nanoseconds of the monotonic clock
 * @param term if not 0, the proposal is made only while this member is the leader of that term
 * @param idempotent whether it may be applied more than once; see {@link ProposalRetries}
 * @param future completed exactly once
 * @param attempt the state of its last submission to Raft
 * @param timeline null unless the proposal is traced
 */
public record PendingProposal(
        long id,
        Command command,
        Caller caller,
        byte[] data,
        long deadline,
        long term,
        boolean idempotent,
        CompletableFuture<Result> future,
        ProposalAttempt attempt,
        @Nullable ProposalTimeline timeline) {
    /** Creates a proposal that has not been submitted. */
    public PendingProposal(
            long id,
            Command command,
            Caller caller,
            byte[] data,
            long deadline,
            long term,
            boolean idempotent,
            CompletableFuture<Result> future) {
        this(
                id,
                command,
                caller,
                data,
                deadline,
                term,
                idempotent,
                future,
                new ProposalAttempt(),
                null);
    }

    /** Returns this proposal with a timeline. Must be called before it is registered. */
    public PendingProposal withTimeline(ProposalTimeline newTimeline) {
        return new PendingProposal(
                id,
                command,
                caller,
                data,
                deadline,
                term,
                idempotent,
                future,
                attempt,
                newTimeline);
    }
}
