package io.quorate.api.client;

import java.time.Duration;

/**
 * One acquisition of a lock with a fixed lifetime; see {@link LockClient#tryLockFor}. Thread-safe.
 *
 * <p>The lock has its own lease, which is never renewed. Neither a crash nor an outage ends it
 * early. It ends after its lifetime, even if its holder is still working, and it has no fencing.
 */
public interface FixedLock extends AutoCloseable {
    /**
     * Replaces the lifetime with one that starts now.
     *
     * @param lifetime positive; see {@link LockClient#tryLockFor}
     * @return false if the lock was lost or closed
     * @throws RequestFailedException if the lifetime is unchanged; ABORTED if another kind of lock
     *     waits for this one
     * @throws OutcomeUnknownException if the lock has either the old or the new lifetime
     */
    boolean holdFor(Duration lifetime);

    /**
     * Releases the lock after a delay, even if this process exits first. If the cluster cannot be
     * told, the release depends on this client. It ignores interrupts. A later {@link #close} has
     * no effect.
     *
     * @param delay releases at once if it is not positive
     */
    void closeAfter(Duration delay);

    /**
     * Releases the lock, and never affects a later holder. It ignores interrupts. If that fails,
     * the client logs a warning, and the lock may stay for its lifetime. Idempotent.
     */
    @Override
    void close();
}
