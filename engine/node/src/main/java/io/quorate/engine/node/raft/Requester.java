package io.quorate.engine.node.raft;

import org.jspecify.annotations.Nullable;

import java.util.function.BooleanSupplier;

/**
 * The request that waits for a proposal.
 *
 * @param isCancelled whether its client has given up, after which the proposal is not passed to
 *     Raft, for the first time or again. Called on the Raft thread, so it must not block
 * @param timeline records the stages of the proposal; null if it is not traced
 */
public record Requester(BooleanSupplier isCancelled, @Nullable ProposalTimeline timeline) {
    /** Stands for the member itself, which neither cancels nor traces its proposals. */
    public static final Requester INTERNAL = new Requester(() -> false, null);
}
