package io.quorate.api.client;

import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;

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
    private final Client client;

    Session(LeaseSession lease, Client client) {
        this.lease = lease;
        this.client = client;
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
        lease.onLoss(reason -> client.callbacks().call(action));
    }

    /**
     * Like {@link Client#lock(String)}, with this session's lease.
     *
     * @throws RequestFailedException also if this session ends first
     */
    public FencedLock lock(String name) {
        return new LockAttempt(client, lease, name).acquire();
    }

    /** Like {@link Client#lock(String, Duration)}, with this session's lease. */
    public FencedLock lock(String name, Duration timeout) {
        return new LockAttempt(client, lease, name).acquire(timeout);
    }

    /** Like {@link Client#tryLock}, with this session's lease. */
    public Optional<FencedLock> tryLock(String name, Duration timeout) {
        return new LockAttempt(client, lease, name).tryAcquire(timeout);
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
