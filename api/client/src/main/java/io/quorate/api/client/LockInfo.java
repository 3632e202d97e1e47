package io.quorate.api.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A lock or an election, as {@link LockClient#list} has found it. Immutable.
 *
 * @param name the name with which it is acquired
 * @param holder who holds it
 * @param waiters the clients that get it next, in that order. All threads of a client that wait for
 *     it share one claim, and have none while that client holds the lock
 */
public record LockInfo(String name, Claim holder, List<Claim> waiters) {
    /**
     * One client's place in the queue of a lock.
     *
     * @param key the key in the cluster, without the client's namespace
     * @param owner the client's {@linkplain
     *     io.quorate.api.client.connection.ClientConfig.Builder#owner owner}, or a candidate's
     *     value. It is empty for etcd's clients and {@code etcdctl lock}
     * @param requestedAt when the lock was requested, in whole seconds of the owner's clock. It is
     *     empty for a candidate, etcd's clients and {@code etcdctl lock}
     * @param fencingToken the {@linkplain FencedLock#fencingToken token} that it has or will get
     * @param leaseId its lease, which the other locks of its client share
     */
    public record Claim(
            String key,
            String owner,
            Optional<Instant> requestedAt,
            long fencingToken,
            long leaseId) {}

    /** Copies the waiters. */
    public LockInfo {
        waiters = List.copyOf(waiters);
    }
}
