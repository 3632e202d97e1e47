package io.quorate.engine.node.raft;

import io.quorate.engine.state.model.EtcdError;

import java.util.concurrent.CompletableFuture;

/**
 * A change of leader that a caller waits for.
 *
 * @param target the member that is to lead
 * @param deadline when to give up, by the monotonic clock
 * @param future completes once this member sees the target lead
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
