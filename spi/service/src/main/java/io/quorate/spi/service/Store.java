package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

import java.util.Optional;

/**
 * The keys, leases and watches of the cluster, as the caller of one gRPC call or REST request may
 * use them. Implemented by the server. Thread-safe.
 *
 * <p>Each operation is a request to the v3 API with the caller's credentials. It is authorized,
 * validated, rate-limited and audited like one on the client port, and blocks until it completes.
 * Reads are linearizable. Keys are UTF-8 text.
 *
 * <p>A store belongs to its call. Once the call has ended, operations fail with {@link
 * StoreException.Code#CANCELLED}. In a method that the server invoked for another call, they throw
 * {@link IllegalStateException}. All other failures are {@link StoreException}s.
 */
@Stable(since = "1.0")
public interface Store {
    /** The lease ID of a key that does not expire. */
    long NO_LEASE = 0;

    /** The maximum number of keys in a {@link Page}. */
    int MAX_PAGE_KEYS = 1000;

    /** Returns the caller's user name, or an empty string if authentication is disabled. */
    String user();

    /** Returns a key, or empty if it does not exist. */
    Optional<KeyValue> get(String key);

    /**
     * Returns keys with a prefix, in the order of their bytes. Fails with {@link
     * StoreException.Code#RESOURCE_EXHAUSTED} if the page is too large; use a lower limit then.
     *
     * @param after the last key of the previous page, or an empty string for the first page
     * @param limit 1 to {@link #MAX_PAGE_KEYS}
     * @throws IllegalArgumentException if the limit is out of range, or {@code after} lacks the
     *     prefix
     */
    Page list(String prefix, String after, int limit);

    /**
     * Creates or replaces a key, and returns the revision of the change.
     *
     * @param lease the lease with which the key expires, or {@link #NO_LEASE}
     */
    long put(String key, byte[] value, long lease);

    /**
     * Like {@link #put}, but only if the key has not been modified. Returns whether it was written.
     *
     * @param modRevision the expected {@link KeyValue#modRevision}, or 0 if the key must not exist
     */
    boolean compareAndPut(String key, long modRevision, byte[] value, long lease);

    /** Deletes a key, and returns whether it existed. */
    boolean delete(String key);

    /**
     * Creates a lease and returns its ID. The lease outlives the call.
     *
     * @param ttlSeconds the time to live; the server raises it to its minimum
     */
    long grantLease(long ttlSeconds);

    /** Renews a lease. Returns its time to live in seconds, or 0 if it does not exist. */
    long renewLease(long lease);

    /** Revokes a lease and deletes its keys. Returns whether it existed. */
    boolean revokeLease(long lease);

    /**
     * Watches the keys with a prefix until the watch is closed or the call ends. As on the client
     * port, the permission is checked only now.
     *
     * @param startRevision the revision of the first change to deliver, or 0 for changes from now
     *     on
     */
    Watch watch(String prefix, long startRevision, WatchListener listener);
}
