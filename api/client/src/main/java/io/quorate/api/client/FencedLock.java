package io.quorate.api.client;

import io.quorate.api.client.lock.HeldLock;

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
    private final HeldLock held;

    /** Releases the lock, unless this is a view. */
    private final Runnable onClose;

    FencedLock(HeldLock held) {
        this(held, held::close);
    }

    FencedLock(HeldLock held, Runnable onClose) {
        this.held = held;
        this.onClose = onClose;
    }

    /** Returns the name of the lock or the election. */
    public String name() {
        return held.name();
    }

    /**
     * Returns a positive number that is greater than that of every earlier holder. Send it with
     * each write to another system, which must reject a token below the highest that it has seen.
     * It is the create revision of the lock's key. A restore with etcd's tool can lower it.
     */
    public long fencingToken() {
        return held.fencingToken();
    }

    /**
     * Returns whether the lock is still held, as far as this process can know. Does not block. It
     * turns false before the lease can expire. It also turns false after another client has deleted
     * the lock's key: within a second, plus 30 ms for each thousand locks of this client.
     */
    public boolean isHeld() {
        return held.isHeld();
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
        held.onLoss(action);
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
        return new Txn(held::commit);
    }

    /**
     * Returns a view of this lock whose {@link #close} does nothing. Pass it to code that may fence
     * its writes, but must not release the lock.
     */
    public FencedLock borrow() {
        return new FencedLock(held, () -> {});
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
        onClose.run();
    }

    @Override
    public String toString() {
        return "FencedLock[" + name() + ", token " + fencingToken() + "]";
    }
}
