package io.quorate.api.client;

import java.util.concurrent.CompletableFuture;

/**
 * A handle for the background renewal of a lease; see {@link LeaseClient#keepAlive}. Thread-safe.
 */
public interface LeaseKeepAlive extends AutoCloseable {
    /** Returns the lease ID. */
    long id();

    /**
     * Returns a future that completes when renewal stops. It completes normally after {@link
     * #close}. It fails with a {@code StatusRuntimeException} when the lease must be considered
     * lost: NOT_FOUND if the server reports that it no longer exists, DEADLINE_EXCEEDED if no
     * renewal was acknowledged within its TTL.
     */
    CompletableFuture<Void> completion();

    /**
     * Stops renewing the lease. The lease is not revoked, and expires when its TTL has elapsed.
     * Idempotent.
     */
    @Override
    void close();
}
