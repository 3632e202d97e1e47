package io.quorate.api.client.lock;

import io.grpc.Status;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** The state of one acquisition, which a {@link FencedLock} and its views share. Thread-safe. */
public final class HeldLock {
    private final LockEvents events;
    private final String name;
    private final LeaseSession session;
    private final LockKey key;
    private final Thread acquirer;
    private final FencedWrites writes;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Completes if the lock is lost before it is closed. */
    private final CompletableFuture<Void> loss = new CompletableFuture<>();

    private HeldLock(Locks locks, String name, LeaseSession session, LockKey key, Thread acquirer) {
        this.events = locks.events;
        this.name = name;
        this.session = session;
        this.key = key;
        this.acquirer = acquirer;
        this.writes = new FencedWrites(locks.committer, key);
    }

    /**
     * Returns the lock of a key that has got its turn.
     *
     * @throws RequestFailedException if the session has ended. The caller must release the key
     */
    static HeldLock acquired(
            Locks locks, String name, LeaseSession session, LockKey key, Thread acquirer) {
        var lock = new HeldLock(locks, name, session, key, acquirer);
        session.observe(key.name, key.header);
        if (!session.isAlive()) throw session.endReason();
        locks.events.onAcquired(lock);
        var unused = key.lost.thenAccept(lock::onKeyLost);
        return lock;
    }

    private void onKeyLost(Throwable reason) {
        events.onNoLongerHeld(this);
        events.onLockLost(name, reason, !session.isAlive());
        if (!closed.get()) loss.complete(null);
    }

    /** See {@link FencedLock#name}. */
    public String name() {
        return name;
    }

    /** See {@link FencedLock#fencingToken}. */
    public long fencingToken() {
        return key.createRevision;
    }

    /** See {@link FencedLock#isHeld}. */
    public boolean isHeld() {
        return !closed.get() && !isLost();
    }

    boolean isHeldBy(Thread thread) {
        return acquirer.equals(thread) && isHeld();
    }

    private boolean isLost() {
        return key.lost.isDone() || !session.isAlive();
    }

    /** See {@link FencedLock#onLoss}. */
    public void onLoss(Runnable action) {
        var unused = loss.thenRun(() -> events.callListener(action));
    }

    /** See {@link FencedLock#txn}. */
    public TxnResponse commit(TxnRequest request) {
        // The task of an election that is being closed may still save its state.
        if (closed.get() || !session.isAlive()) throw lostException();
        return writes.commit(request).orElseThrow(this::lostException);
    }

    private LockLostException lostException() {
        return new LockLostException(
                name, session.isAlive() ? key.lost.getNow(null) : session.endReason());
    }

    /** Reports a loss to the holder, but keeps the key until it is released. */
    public void abdicate() {
        key.lost.complete(
                new RequestFailedException(
                        Status.CANCELLED.withDescription("the election was closed")));
    }

    /** See {@link FencedLock#close}. */
    public void close() {
        if (!closed.compareAndSet(false, true)) return;
        boolean wasLost = isLost();
        // After a pause, this thread can see the loss before the session has reported it.
        if (wasLost) {
            if (!key.lost.isDone()) key.lost.complete(session.endReason());
            loss.complete(null);
        }
        Futures.awaitUninterruptibly(release(), session.ttl());
        if (wasLost || key.lost.isDone()) throw lostException();
    }

    /** Starts the release. The future completes with its answer, or with the end of the session. */
    CompletableFuture<Void> release() {
        closed.set(true);
        events.onNoLongerHeld(this);
        key.queue.release(key);
        var done = new CompletableFuture<Void>();
        Runnable leaveSession = session.whenEnded(reason -> done.complete(null));
        var unused =
                key.released.whenComplete((header, refusal) -> {
                    if (refusal == null) session.observe(key.name, header);
                    leaveSession.run();
                    done.complete(null);
                });
        return done;
    }
}
