package io.quorate.engine.node.raft;

import org.jspecify.annotations.Nullable;

import java.util.function.BooleanSupplier;

/**
 * The request that waits for a proposal.
 *
 * @param isCancelled whether its client has given up, after which the proposal is not passed to
 *     Raft, for the first time or again. Called on the Raft thread, so it must not block
 * @param timeline records the stages of the proposal; null if it is not traced
 * @param exemptsCondition whether the size limit ignores the condition of a transaction that has
 *     one compare and one put. etcd's API counts it
 */
public record Requester(
        BooleanSupplier isCancelled,
        @Nullable ProposalTimeline timeline,
        boolean exemptsCondition) {
    /** Stands for the member itself, which neither cancels nor traces its proposals. */
    public static final Requester INTERNAL = new Requester(() -> false, null);

    /** Creates a requester with etcd's size limit. */
    public Requester(BooleanSupplier isCancelled, @Nullable ProposalTimeline timeline) {
        this(isCancelled, timeline, /* exemptsCondition= */ false);
    }
}
