package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.lock.UnlockResponse;

/**
 * Client for the server-side Lock service, which uses the same keys as etcd's client-side locks.
 * Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class LockClient {
    private final Client client;

    LockClient(Client client) {
        this.client = client;
    }

    /**
     * Acquires a lock, blocking until it is available. There is no timeout. Interrupting the thread
     * abandons the attempt and removes its key from the wait queue.
     *
     * @param name the name of the lock
     * @param leaseId the ID of the lease whose expiry or revocation releases the lock; 0 creates a
     *     lease with a TTL of 60 s
     * @return a response with the ownership key, which {@link #unlock} requires
     */
    public LockResponse lock(ByteString name, long leaseId) {
        return client.callWithoutDeadline(
                LockGrpc.getLockMethod(),
                LockRequest.newBuilder().setName(name).setLease(leaseId).build());
    }

    /** Releases a lock, given the ownership key that {@link #lock} returned. */
    public UnlockResponse unlock(ByteString key) {
        return client.call(
                LockGrpc.getUnlockMethod(),
                UnlockRequest.newBuilder().setKey(key).build(),
                RetryPolicy.NON_IDEMPOTENT);
    }
}
