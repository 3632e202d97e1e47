package io.quorate.engine.node.raft;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.model.EtcdError;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The way from other threads into the raft loop. A thread that waits for the loop gets an answer in
 * any case: from the loop's last turn at the latest if it posted before that, else from here. So
 * each method first posts, and then looks whether the member ends; one of the two sees the other.
 * Any thread.
 */
public final class RaftInbox {
    private final Mailbox<RaftEvent> mailbox;
    private final LongSupplier nanoTime;
    private final long timeoutNanos;
    private final BooleanSupplier stopped;

    /**
     * @param mailbox of the raft loop
     * @param timeoutNanos how long a read waits for a leader
     * @param stopped whether the member ends
     */
    public RaftInbox(
            Mailbox<RaftEvent> mailbox,
            LongSupplier nanoTime,
            long timeoutNanos,
            BooleanSupplier stopped) {
        this.mailbox = mailbox;
        this.nanoTime = nanoTime;
        this.timeoutNanos = timeoutNanos;
        this.stopped = stopped;
    }

    /** As {@link Node#readBarrier}. */
    public CompletableFuture<Void> readBarrier() {
        return readBarrier(Long.MAX_VALUE);
    }

    /**
     * As above, and fails with TIMEOUT_WAIT_APPLIED when applying takes long.
     *
     * @param applyTimeoutNanos how long, from when it is known what is to be applied
     */
    public CompletableFuture<Void> readBarrier(long applyTimeoutNanos) {
        CompletableFuture<Void> barrier = new CompletableFuture<>();
        long deadline = nanoTime.getAsLong() + timeoutNanos;
        mailbox.post(
                new RaftEvent.Read(
                        new ReadIndexQueue.Waiter(barrier, deadline, applyTimeoutNanos)));
        if (stopped.getAsBoolean()) {
            barrier.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return barrier;
    }

    /** A picture of raft, taken between two turns of its thread. Fails with STOPPED. */
    public CompletableFuture<RaftStatus> status() {
        CompletableFuture<RaftStatus> future = new CompletableFuture<>();
        mailbox.post(new RaftEvent.GetStatus(future));
        if (stopped.getAsBoolean()) {
            future.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return future;
    }

    /** Begins to make another member the leader. */
    void transfer(PendingLeaderTransfer transfer) {
        mailbox.post(new RaftEvent.TransferLeader(transfer));
        if (stopped.getAsBoolean()) {
            transfer.abort();
        }
    }

    /** What another member sent, or the transport has to tell about one. */
    public void fromPeer(RaftEvent event) {
        mailbox.post(event);
        if (stopped.getAsBoolean()
                && event instanceof RaftEvent.SnapshotReceived(ReceivedSnapshot snapshot)) {
            snapshot.future().completeExceptionally(EtcdError.STOPPED.exception());
        }
    }
}
