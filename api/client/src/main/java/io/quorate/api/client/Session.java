package io.quorate.api.client;

import io.quorate.api.client.call.Callbacks;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.lock.Locks;

import java.time.Duration;
import java.util.Optional;

/**
 * A lease that is renewed until it is closed or lost. The locks and keys of a session disappear
 * when it ends, and so at most one TTL after its process has crashed. A lost session stays lost.
 * Thread-safe.
 *
 * <p>The session reports its loss before its lease can expire; {@link LeaseKeepAlive} states the
 * assumptions. It also ends if the cluster is replaced, or if the cluster's revision goes back.
 */
public final class Session implements AutoCloseable {
    private final LeaseSession lease;
    private final Locks locks;
    private final Callbacks callbacks;

    Session(LeaseSession lease, Locks locks, Callbacks callbacks) {
        this.lease = lease;
        this.locks = locks;
        this.callbacks = callbacks;
    }

    /** Returns the ID of the lease, for attaching keys to this session. */
    public long leaseId() {
        return lease.id();
    }

    /** Returns whether the lease cannot have expired. It is correct even directly after a pause. */
    public boolean isAlive() {
        return lease.isAlive();
    }

    /**
     * Runs an action once the session is lost, on a dedicated thread. Closing the client is a loss,
     * and closing the session is not.
     */
    public void onLoss(Runnable action) {
        lease.onLoss(reason -> callbacks.call(action));
    }

    /**
     * Like {@link Client#lock(String)}, with this session's lease.
     *
     * @throws RequestFailedException also if this session ends first
     */
    public FencedLock lock(String name) {
        return new FencedLock(locks.attempt(name, lease).acquire());
    }

    /** Like {@link Client#lock(String, Duration)}, with this session's lease. */
    public FencedLock lock(String name, Duration timeout) {
        return new FencedLock(locks.attempt(name, lease).acquire(timeout));
    }

    /** Like {@link Client#tryLock}, with this session's lease. */
    public Optional<FencedLock> tryLock(String name, Duration timeout) {
        return locks.attempt(name, lease).tryAcquire(timeout).map(FencedLock::new);
    }

    /**
     * Reports this session's locks as lost, and revokes its lease. It ignores interrupts, and waits
     * for at most the TTL, after which the lease has expired anyway. Idempotent.
     */
    @Override
    public void close() {
        Futures.awaitUninterruptibly(lease.close(), lease.ttl());
    }
}
