package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import io.grpc.Status;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;

import org.jspecify.annotations.Nullable;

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
    private final LeaseSession session;
    private final LockKey key;
    private final Thread acquirer;
    private final FencedWrites writes;
    private final AtomicBoolean closed;

    /** Completes if the lock is lost before it is closed. */
    private final CompletableFuture<Void> loss;

    /** Replaces the release in a view. */
    private final @Nullable Runnable onClose;

    private FencedLock(Client client, String name, LockKey key, Thread acquirer) {
        this.client = client;
        this.name = name;
        this.session = requireNonNull(key.queue.id().session());
        this.key = key;
        this.acquirer = acquirer;
        this.writes = new FencedWrites(client.kv(), key);
        this.closed = new AtomicBoolean();
        this.loss = new CompletableFuture<>();
        this.onClose = null;
    }

    private FencedLock(FencedLock owner, Runnable onClose) {
        this.client = owner.client;
        this.name = owner.name;
        this.session = owner.session;
        this.key = owner.key;
        this.acquirer = owner.acquirer;
        this.writes = owner.writes;
        this.closed = owner.closed;
        this.loss = owner.loss;
        this.onClose = onClose;
    }

    /**
     * Returns the lock of a key that has got its turn.
     *
     * @throws RequestFailedException if the session has ended. The caller must release the key
     */
    static FencedLock acquired(Client client, String name, LockKey key, Thread acquirer) {
        var lock = new FencedLock(client, name, key, acquirer);
        lock.session.observe(key.name, key.header);
        if (!lock.session.isAlive()) throw lock.session.endReason();
        client.acquiredLocks().put(name, lock);
        var unused = key.lost.thenAccept(lock::onKeyLost);
        return lock;
    }

    private void onKeyLost(Throwable reason) {
        client.acquiredLocks().remove(name, this);
        client.lockEvents().onLockLost(name, reason, !session.isAlive());
        if (!closed.get()) loss.complete(null);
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
        return key.createRevision;
    }

    /**
     * Returns whether the lock is still held, as far as this process can know. Does not block. It
     * turns false before the lease can expire. It also turns false after another client has deleted
     * the lock's key: within a second, plus 30 ms for each thousand locks of this client.
     */
    public boolean isHeld() {
        return !closed.get() && !isLost();
    }

    boolean isHeldBy(Thread thread) {
        return acquirer.equals(thread) && isHeld();
    }

    private boolean isLost() {
        return key.lost.isDone() || !session.isAlive();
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
        var unused = loss.thenRun(() -> client.callbacks().call(action));
    }

    /**
     * Starts to build a transaction that the cluster applies only while this lock's key exists.
     * Once the key or the session is gone, its {@code commit} changes nothing and throws {@link
     * LockLostException}.
     *
     * <p>A transaction that has thrown {@link OutcomeUnknownException} is never applied after a
     * later one of this lock.
     */
    public Txn txn() {
        return new Txn(this::commit);
    }

    private TxnResponse commit(TxnRequest request) {
        // The task of an election that is being closed may still save its state.
        if (closed.get() || !session.isAlive()) throw lostException();
        return writes.commit(request).orElseThrow(this::lostException);
    }

    private LockLostException lostException() {
        return new LockLostException(
                name, session.isAlive() ? key.lost.getNow(null) : session.endReason());
    }

    /**
     * Returns a view of this lock whose {@link #close} does nothing. Pass it to code that may fence
     * its writes, but must not release the lock.
     */
    public FencedLock borrow() {
        return new FencedLock(this, () -> {});
    }

    /** Returns a view whose {@link #close} only {@linkplain #abdicate asks} the holder to stop. */
    FencedLock asTerm() {
        return new FencedLock(this, this::abdicate);
    }

    /** Reports a loss to the holder, but keeps the key until it is released. */
    void abdicate() {
        key.lost.complete(
                new RequestFailedException(
                        Status.CANCELLED.withDescription("the election was closed")));
    }

    /**
     * Releases the lock, and never affects a later holder. It ignores interrupts. If the cluster
     * refuses the release, this method returns, and the client repeats the release until it
     * succeeds. During an outage, it returns once the session is lost, and the release continues as
     * well. Only the first call has an effect. For the term of an election, it only interrupts the
     * task.
     *
     * @throws LockLostException if the lock had been lost before this call. Work that was not
     *     fenced may then have overlapped with that of another holder
     */
    @Override
    public void close() {
        if (onClose != null) {
            onClose.run();
        } else if (closed.compareAndSet(false, true)) {
            boolean wasLost = isLost();
            // After a pause, this thread can see the loss before the session has reported it.
            if (wasLost) {
                if (!key.lost.isDone()) key.lost.complete(session.endReason());
                loss.complete(null);
            }
            Futures.awaitUninterruptibly(release(), session.ttl());
            if (wasLost || key.lost.isDone()) throw lostException();
        }
    }

    /** Starts the release. The future completes with its answer, or with the end of the session. */
    CompletableFuture<Void> release() {
        closed.set(true);
        client.acquiredLocks().remove(name, this);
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

    @Override
    public String toString() {
        return "FencedLock[" + name + ", token " + fencingToken() + "]";
    }
}
