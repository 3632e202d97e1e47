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
 * @param requester the request that waits for it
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
        Requester requester) {
    /** Returns the timeline, or null unless the proposal is traced. */
    @Nullable ProposalTimeline timeline() {
        return requester.timeline();
    }
}
