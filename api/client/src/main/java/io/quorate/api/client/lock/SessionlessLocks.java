package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.ElectionClient;
import io.quorate.api.client.FixedLock;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.LockClient;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseRenewer;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.lock.LockResponse;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Takes locks and leaderships on leases that belong to no session. Thread-safe. */
public final class SessionlessLocks {
    /** The TTL that etcd's Lock service uses. */
    private static final long DEFAULT_TTL_SECONDS = 60;

    private final Locks locks;
    private final LeaseRenewer renewer;

    public SessionlessLocks(Locks locks, LeaseRenewer renewer) {
        this.locks = locks;
        this.renewer = renewer;
    }

    /** See {@link LockClient#lock}. */
    public LockResponse lock(ByteString name, long leaseId) {
        long lease = leaseOrDefault(leaseId);
        LockKey key = acquire(new LockQueue.Id(name, null, new LockPolicy.CallerLease(lease)));
        return LockResponse.newBuilder().setHeader(key.header).setKey(key.name).build();
    }

    /** See {@link ElectionClient#campaign}. */
    public CampaignResponse campaign(ByteString name, long leaseId, ByteString value) {
        long lease = leaseOrDefault(leaseId);
        LockKey key = acquire(new LockQueue.Id(name, value, new LockPolicy.CallerLease(lease)));
        return CampaignResponse.newBuilder()
                .setHeader(key.header)
                .setLeader(
                        LeaderKey.newBuilder()
                                .setName(name)
                                .setKey(key.name)
                                .setRev(key.createRevision)
                                .setLease(lease))
                .build();
    }

    /** See {@link LockClient#tryLockFor}. */
    public Optional<FixedLock> tryLockFor(String name, Duration lifetime) {
        var lock = new FixedLeaseLock(locks, renewer, name);
        return lock.tryAcquire(lifetime) ? Optional.of(lock) : Optional.empty();
    }

    /** Blocks until a key is deleted; see {@link LockTable#release}. */
    public ResponseHeader release(ByteString key, long createRevision) {
        return Futures.awaitRelease(locks.table.release(key, createRevision), locks.rpc);
    }

    /** Blocks until the caller holds the lock. After a failure, it has left the queue. */
    private LockKey acquire(LockQueue.Id id) {
        Failures.throwIfInterrupted();
        Supplier<Optional<Throwable>> loss = renewer.lossOf(id.lease());
        var waiter =
                new LockWaiter(id.value() == null ? locks.ownerLabel() : id.value(), null, null);
        locks.table.enqueue(id, waiter);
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
            throw keyIsGone && hasEnded(id.lease()) ? new LeaseNotFoundException() : e;
        }
    }

    private boolean hasEnded(long lease) {
        var query = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        var call =
                locks.rpc.newCall(
                        LeaseGrpc.getLeaseTimeToLiveMethod(), query, RetryPolicy.PERSISTENT);
        try {
            return call.execute().getTTL() < 0;
        } catch (StatusRuntimeException e) {
            throw Failures.of(e);
        }
    }

    private long leaseOrDefault(long leaseId) {
        return leaseId != 0 ? leaseId : locks.sessions.grant(DEFAULT_TTL_SECONDS).getID();
    }
}
