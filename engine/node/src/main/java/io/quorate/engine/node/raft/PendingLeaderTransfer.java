package io.quorate.engine.node.raft;

import io.quorate.engine.state.model.EtcdError;

import java.util.concurrent.CompletableFuture;

/**
 * A leadership transfer in progress.
 *
 * @param target the ID of the transferee
 * @param deadline the timeout, in nanoseconds of the monotonic clock
 * @param future completes when this member sees the transferee as leader
 */
public record PendingLeaderTransfer(long target, long deadline, CompletableFuture<Void> future) {
    boolean completeIfLeader(long leader) {
        return leader == target && future.complete(null);
    }

    boolean failIfExpired(long now) {
        return now - deadline >= 0
                && future.completeExceptionally(EtcdError.TIMEOUT_LEADER_TRANSFER.exception());
    }

    void abort() {
        future.completeExceptionally(EtcdError.STOPPED.exception());
    }
}
