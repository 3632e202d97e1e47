package io.quorate.engine.node.raft;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.state.model.EtcdError;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Posts requests from other threads to the Raft loop and guarantees that each completes. A request
 * posted before the last iteration is completed by the loop. Each method checks for shutdown after
 * posting, and fails a request that the loop may have missed. Thread-safe.
 */
public final class RaftInbox {
    // The loop drains the mailbox, releases the memory of the messages in it, and compares the
    // deadlines of its requests with this clock.
    final Mailbox<RaftEvent> mailbox = new Mailbox<>();
    final InboundThrottle throttle;
    final LongSupplier nanoTime;

    private final long timeoutNanos;
    private final BooleanSupplier isStopping;

    /**
     * Creates an inbox.
     *
     * @param isStopping whether the member is stopping
     */
    public RaftInbox(NodeConfig config, LongSupplier nanoTime, BooleanSupplier isStopping) {
        this.throttle = new InboundThrottle(config);
        this.nanoTime = nanoTime;
        this.timeoutNanos = config.requestTimeout().toNanos();
        this.isStopping = isStopping;
    }

    /** Posts an event for which nothing waits, or whose sender handles shutdown itself. */
    public void post(RaftEvent event) {
        mailbox.post(event);
    }

    /** Returns whether the member is stopping, so that a new request would fail with STOPPED. */
    public boolean isStopping() {
        return isStopping.getAsBoolean();
    }

    /** Returns a future that completes when a local read is linearizable. */
    public CompletableFuture<Void> readBarrier() {
        return readBarrier(Long.MAX_VALUE);
    }

    /**
     * Returns a read barrier that also fails with TIMEOUT_WAIT_APPLIED if applying is slow.
     *
     * @param applyTimeoutNanos the time allowed between confirming the read index and applying it
     */
    public CompletableFuture<Void> readBarrier(long applyTimeoutNanos) {
        CompletableFuture<Void> barrier = new CompletableFuture<>();
        long deadline = nanoTime.getAsLong() + timeoutNanos;
        mailbox.post(
                new RaftEvent.Read(
                        new ReadIndexQueue.Waiter(barrier, deadline, applyTimeoutNanos)));
        if (isStopping.getAsBoolean()) {
            barrier.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return barrier;
    }

    /**
     * Returns a future that completes when a quorum has confirmed a leader after this call. Unlike
     * a read barrier, it does not wait for entries to be applied.
     */
    public CompletableFuture<Void> confirmLeader() {
        return readBarrier(0);
    }

    /** Returns the Raft status, captured by the Raft loop. Fails with STOPPED. */
    public CompletableFuture<RaftStatus> status() {
        CompletableFuture<RaftStatus> future = new CompletableFuture<>();
        mailbox.post(new RaftEvent.GetStatus(future));
        if (isStopping.getAsBoolean()) {
            future.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return future;
    }

    /** Starts a leadership transfer. */
    void postLeaderTransfer(PendingLeaderTransfer transfer) {
        mailbox.post(new RaftEvent.TransferLeader(transfer));
        if (isStopping.getAsBoolean()) {
            transfer.abort();
        }
    }

    /** Posts a message from a peer or a notification from the transport. May block briefly. */
    public void postFromPeer(RaftEvent event) {
        mailbox.post(event instanceof RaftEvent.Step step ? throttle.admit(step) : event);
        if (isStopping.getAsBoolean()
                && event instanceof RaftEvent.SnapshotReceived(ReceivedSnapshot snapshot)) {
            snapshot.future().completeExceptionally(EtcdError.STOPPED.exception());
        }
    }
}
