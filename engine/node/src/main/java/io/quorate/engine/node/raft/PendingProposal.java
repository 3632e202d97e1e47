package io.quorate.engine.node.raft;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.util.concurrent.CompletableFuture;

/**
 * A proposal of this member whose outcome somebody waits for.
 *
 * @param id in the header of {@code data}
 * @param command kept, so that the local apply need not decode
 * @param caller on whose behalf
 * @param data the encoded command
 * @param deadline when to give up, by the monotonic clock
 * @param term the only term in which it may be proposed, and by this member as its leader; 0 for
 *     any
 * @param idempotent whether it may be applied more than once; see {@link ProposalRetries}
 * @param future completes once
 */
public record PendingProposal(
        long id,
        Command command,
        Caller caller,
        byte[] data,
        long deadline,
        long term,
        boolean idempotent,
        CompletableFuture<Result> future) {}
