package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockResponse;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Locks on leases that the caller manages; {@link Client#lock} is simpler. They use the keys of
 * etcd's Lock service, so they also exclude its clients. Thread-safe. See {@link Client} for
 * blocking and error handling.
 */
public final class LockClient {
    /** The TTL that etcd's Lock service uses. */
    private static final long DEFAULT_TTL_SECONDS = 60;

    private final Client client;

    LockClient(Client client) {
        this.client = client;
    }

    /**
     * Acquires a lock, blocking until it is available. There is no timeout. The caller keeps its
     * place in the queue through the failure of members, outages, compactions and token expiry.
     *
     * <p>The lock is not reentrant. Unlike in etcd's Lock service, a second call with the same
     * lease waits for the first to be unlocked, provided that both use this client.
     *
     * <p>A call that fails or is interrupted leaves the queue. If no member confirms that within a
     * second, the client keeps trying until it is closed.
     *
     * @param name the name of the lock. A lock named {@code a} also waits for those named {@code
     *     a/...}, as in etcd
     * @param leaseId the lease whose end releases the lock. The caller must {@linkplain
     *     LeaseClient#keepAlive renew} it, and stop its work when it is lost. With 0, the lock gets
     *     a lease of 60 s that is not renewed
     * @return a response with the ownership key, which {@link #unlock} requires
     * @throws LeaseNotFoundException if the lease ends first
     * @throws RequestFailedException CANCELLED after an interrupt; ABORTED if the waiting key is
     *     deleted; DEADLINE_EXCEEDED if this client's keep-alive has reported the lease as lost
     *     meanwhile
     */
    public LockResponse lock(ByteString name, long leaseId) {
        long lease = leaseOrDefault(client, leaseId);
        LockKey key = acquire(client, new LockQueue.Id(name, lease, ByteString.EMPTY, null));
        return LockResponse.newBuilder().setHeader(key.header).setKey(key.name).build();
    }

    /** Blocks until the caller holds the lock. After a failure, it has left the queue. */
    static LockKey acquire(Client client, LockQueue.Id id) {
        Failures.throwIfInterrupted();
        Supplier<Optional<Throwable>> loss = client.leaseRenewer().lossOf(id.lease());
        var waiter = new LockWaiter(null, null);
        client.lockTable().enqueue(id, waiter);
        try {
            LockKey key = waiter.await(null).orElseThrow();
            // A lease can outlive the report of its loss, but its holder would get no second
            // report.
            Optional<Throwable> reason = loss.get();
            if (reason.isPresent()) throw Failures.of(reason.get());
            return key;
        } catch (StatusRuntimeException e) {
            waiter.withdraw();
            boolean keyIsGone = e.getStatus().getCode() == Status.Code.ABORTED;
            throw keyIsGone && hasEnded(client.rpc(), id.lease())
                    ? new LeaseNotFoundException()
                    : e;
        }
    }

    private static boolean hasEnded(RpcClient rpc, long lease) {
        var query = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        var call = rpc.newCall(LeaseGrpc.getLeaseTimeToLiveMethod(), query, RetryPolicy.PERSISTENT);
        try {
            return call.execute().getTTL() < 0;
        } catch (StatusRuntimeException e) {
            throw Failures.of(e);
        }
    }

    static long leaseOrDefault(Client client, long leaseId) {
        return leaseId != 0 ? leaseId : client.leases().grant(DEFAULT_TTL_SECONDS).getID();
    }

    /**
     * Releases a lock, given the ownership key that {@link #lock} returned. An interrupt does not
     * stop it, so it works in a {@code finally} block. Call it only once, because a later {@code
     * lock} with the same name and lease gets the same key. If the cluster refuses the release of a
     * lock that this client holds, this method throws, and the client keeps trying.
     *
     * @throws OutcomeUnknownException if no member confirms the release in time. The client keeps
     *     trying until it is closed
     */
    public UnlockResponse unlock(ByteString key) {
        ResponseHeader header =
                Futures.awaitRelease(client.lockTable().release(key, 0), client.rpc());
        return UnlockResponse.newBuilder().setHeader(header).build();
    }
}
