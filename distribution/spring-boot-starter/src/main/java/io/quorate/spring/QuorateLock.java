package io.quorate.spring;

import io.quorate.api.client.FencedLock;

import java.util.concurrent.locks.Lock;

/**
 * A fair, reentrant lock that belongs to a thread. Thread-safe. It has no conditions.
 *
 * <p>The lock can be lost while it is held. Reentry then throws {@code CannotAcquireLockException},
 * as does a lock that the cluster refuses. The last {@link #unlock} frees a lost lock, and throws
 * {@link java.util.ConcurrentModificationException}, like Spring's JDBC lock.
 *
 * <p>{@code tryLock} returns false in an outage. It can exceed a short timeout; see {@link
 * io.quorate.api.client.Client#tryLock}. {@link #lock} queues again after an interrupt.
 */
public interface QuorateLock extends Lock {
    /**
     * Returns this thread's acquisition, for its fencing token and its fenced transactions. Only
     * {@link #unlock} releases it; closing it does nothing.
     *
     * @throws IllegalMonitorStateException if this thread has not acquired the lock
     */
    FencedLock fence();
}
