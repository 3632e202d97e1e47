package io.quorate.api.client;

import io.grpc.Status;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One acquisition of a lock, or one term as the leader of an election. Closing it releases the
 * lock. Thread-safe; it does not belong to the thread that acquired it.
 *
 * <p>A lock can be lost at any time, for example while its process is paused. No check before a
 * write can rule that out, so the receiver of the write must check it. {@link #txn} does that for
 * keys in the cluster, and {@link #fencingToken} lets other systems do it (Kleppmann, "How to do
 * distributed locking", 2016).
 */
public final class FencedLock implements AutoCloseable {
    private final Client client;
    private final String name;
    private final Session session;
    private final LockQueue.Entry entry;
    private final Runnable leaveSession;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Completes if the lock is lost before it is closed. */
    private final CompletableFuture<Void> loss = new CompletableFuture<>();

    private volatile boolean lent;

    FencedLock(
            Client client,
            String name,
            Session session,
            LockQueue.Entry entry,
            Runnable leaveSession) {
        this.client = client;
        this.name = name;
        this.session = session;
        this.entry = entry;
        this.leaveSession = leaveSession;
        var unused =
                entry.lost()
                        .thenRun(() -> {
                            if (!closed.get()) loss.complete(null);
                        });
    }

    /** Returns the name of the lock or the election. */
    public String name() {
        return name;
    }

    /**
     * Returns a positive number that is greater than that of every earlier holder. Send it with
     * each write to another system, which must reject a token below the highest that it has seen.
     * It is the create revision of the lock's key. A restore with etcd's tool can lower it.
     */
    public long fencingToken() {
        return entry.createRevision();
    }

    /**
     * Returns whether the lock is still held, as far as this process can know. Does not block. It
     * turns false before the lease can expire, and shortly after another client deletes the lock's
     * key.
     */
    public boolean isHeld() {
        return !closed.get() && !isLost();
    }

    private boolean isLost() {
        return entry.lost().isDone() || !session.isAlive();
    }

    /**
     * Runs an action once the lock is lost, on a dedicated thread. A release is not a loss.
     *
     * <p>If the lock was lost before {@link #close}, the action runs even if that call follows at
     * once. The call does not wait for the action, so the action can run after it has returned.
     *
     * @param action typically interrupts the work that the lock protects
     */
    public void onLoss(Runnable action) {
        var unused = loss.thenRun(() -> client.callListener(action));
    }

    /**
     * Starts to build a transaction that the cluster applies only while this lock's key exists.
     * Once the key or the session is gone, its {@code commit} changes nothing and throws {@link
     * LockLostException}.
     */
    public Txn txn() {
        return new Txn(this::commit);
    }

    private TxnResponse commit(TxnRequest request) {
        // The task of an election that is being closed may still save its state.
        if (closed.get() || !session.isAlive()) throw lostException();
        var fenced = entry.ifOwned().addSuccess(RequestOp.newBuilder().setRequestTxn(request));
        TxnResponse response = client.kv().txn(fenced.build());
        if (!response.getSucceeded()) {
            entry.fail(entry.keyDeleted());
            throw lostException();
        }
        return response.getResponses(0).getResponseTxn().toBuilder()
                .setHeader(response.getHeader())
                .build();
    }

    private LockLostException lostException() {
        return new LockLostException(
                name, session.isAlive() ? entry.lost().getNow(null) : session.endReason());
    }

    /** Makes {@link #close} only {@linkplain #abdicate ask} the holder to stop. */
    void lend() {
        lent = true;
    }

    /** Reports a loss to the holder, but keeps the key until {@link #release}. */
    void abdicate() {
        entry.fail(
                new RequestFailedException(
                        Status.CANCELLED.withDescription("the election was closed")));
    }

    /**
     * Releases the lock, and never affects a later holder. It ignores interrupts. During an outage,
     * it returns once the session is lost, and the release continues in the background. Only the
     * first call has an effect. For the term of an election, it only interrupts the task.
     *
     * @throws LockLostException if the lock had been lost before this call. Work that was not
     *     fenced may then have overlapped with that of another holder
     */
    @Override
    public void close() {
        if (lent) abdicate();
        else release();
    }

    void release() {
        if (!closed.compareAndSet(false, true)) return;
        boolean wasLost = isLost();
        // After a pause, this thread can see the loss before the session has reported it.
        if (wasLost) loss.complete(null);
        leaveSession.run();
        var done = new CompletableFuture<Void>();
        Runnable stopWaiting = session.whenEnded(reason -> done.complete(null));
        var unused =
                entry.release()
                        .whenComplete((header, failure) -> {
                            if (failure == null) session.observe(entry.key(), header);
                            done.complete(null);
                        });
        Futures.awaitUninterruptibly(done, session.ttl());
        stopWaiting.run();
        if (wasLost || entry.lost().isDone()) throw lostException();
    }

    @Override
    public String toString() {
        return "FencedLock[" + name + ", token " + fencingToken() + "]";
    }
}
