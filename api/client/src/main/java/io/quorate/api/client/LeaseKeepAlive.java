package io.quorate.api.client;

import java.util.concurrent.CompletableFuture;

/**
 * A handle for the background renewal of a lease; see {@link LeaseClient#keepAlive}. Thread-safe.
 *
 * <p>The client regards the lease as lost once nine tenths of its TTL have passed since it
 * <em>sent</em> the latest renewal that was answered. The cluster counts the whole TTL from the
 * time at which it received that renewal. The holder therefore learns of the loss before the lease
 * expires, under one assumption: {@link System#nanoTime} runs at most 10 % slower than the leader's
 * clock. That clock stands still while a machine is suspended.
 *
 * <p>A process can also pause just after it has checked the lease, and another client can revoke
 * the lease at any time. Writes that must never overlap need a fencing token.
 */
public interface LeaseKeepAlive extends AutoCloseable {
    /** Returns the lease ID. */
    long id();

    /**
     * Returns whether the lease is still being renewed and cannot have expired. It reads the clock,
     * so it is correct even directly after a pause of this process. Once false, it stays false.
     */
    boolean isAlive();

    /**
     * Returns a future that completes when renewal stops. It completes normally only after {@link
     * #close}. Any failure means that the lease must be considered lost:
     *
     * <ul>
     *   <li>{@link LeaseNotFoundException}: it has expired or was revoked.
     *   <li>{@link RequestFailedException} with DEADLINE_EXCEEDED: no renewal was answered in time.
     *   <li>{@link RequestFailedException} with CANCELLED: the client was closed.
     *   <li>{@link RequestFailedException} with another code: the server refuses the renewals.
     * </ul>
     *
     * <p>The future completes on a dedicated thread, so its stages may block and call the client.
     */
    CompletableFuture<Void> completion();

    /**
     * Stops renewing the lease. The lease is not revoked, and expires when its TTL has elapsed.
     * Idempotent.
     */
    @Override
    void close();
}
