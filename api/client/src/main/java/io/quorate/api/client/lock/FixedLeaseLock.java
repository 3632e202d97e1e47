package io.quorate.api.client.lock;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.FixedLock;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Calls;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.lease.LeaseRenewer;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A {@link FixedLock}. It creates its key like a {@link LockQueue} whose waiter does not wait, so
 * it is never behind another key. It repeats no write. Revoking a lease deletes its key, and
 * defeats any late write. ADR 54 has the safety argument. Thread-safe.
 */
final class FixedLeaseLock implements FixedLock {
    private final Locks locks;
    private final LeaseRenewer renewer;
    private final ByteString prefix;
    private final ByteString label;

    // Guarded by this.
    /** Those that may have the key. There are several after a write with an unknown outcome. */
    private final List<Long> leases = new ArrayList<>();

    private @Nullable Deadline end;
    private @Nullable Future<?> expiry;

    /** Whether the holder has closed the lock, at once or with a delay. */
    private boolean isClosed;

    FixedLeaseLock(Locks locks, LeaseRenewer renewer, String name) {
        this.locks = locks;
        this.renewer = renewer;
        this.prefix = QueueKeys.prefixOf(Keys.of(Locks.checkName(name)));
        this.label = locks.ownerLabel();
    }

    synchronized boolean tryAcquire(Duration lifetime) {
        Deadline deadline = endOf(lifetime);
        var whileFree = TxnRequest.newBuilder().addCompare(QueueKeys.isFree(prefix));
        try {
            // Most callers find the lock taken, and then write nothing.
            return commit(whileFree).getSucceeded()
                    && putOnNewLease(whileFree, deadline).getSucceeded();
        } catch (StatusRuntimeException e) {
            release();
            throw e;
        }
    }

    private static Deadline endOf(Duration lifetime) {
        if (!requireNonNull(lifetime, "lifetime").isPositive()) {
            throw new IllegalArgumentException("the lifetime must be positive");
        }
        return Futures.deadlineAfter(lifetime);
    }

    @Override
    public synchronized boolean holdFor(Duration lifetime) {
        Deadline deadline = endOf(lifetime);
        return !isClosed && holdUntil(deadline);
    }

    /** A lease cannot change its TTL, and a key's name contains its lease, so the key moves. */
    private synchronized boolean holdUntil(Deadline deadline) {
        for (long lease : List.copyOf(leases.reversed())) {
            ByteString key = QueueKeys.keyOf(prefix, lease, 0);
            // The new key would be behind a waiter's, which would then get the lock too.
            var isOnlyKey =
                    Ops.compare(prefix, Compare.CompareTarget.LEASE)
                            .setRangeEnd(Keys.prefixEnd(prefix))
                            .setLease(lease);
            var move =
                    TxnRequest.newBuilder()
                            .addCompare(isOnlyKey)
                            .addSuccess(Ops.deletion(key))
                            .addFailure(Ops.read(key));
            TxnResponse response = putOnNewLease(move, deadline);
            if (response.getSucceeded()) return true;
            if (Ops.keyIn(response, 0).isPresent()) {
                throw new RequestFailedException(
                        Status.ABORTED.withDescription(
                                "the lock keeps its lifetime, because there are other keys under "
                                        + prefix.toStringUtf8()
                                        + "; use its name only for locks with a fixed lifetime"));
            }
        }
        release();
        return false;
    }

    private TxnResponse putOnNewLease(TxnRequest.Builder txn, Deadline deadline) {
        long lease =
                locks.sessions
                        .grant(Math.max(1, deadline.timeRemaining(TimeUnit.SECONDS) + 1))
                        .getID();
        leases.add(lease);
        var put =
                PutRequest.newBuilder()
                        .setKey(QueueKeys.keyOf(prefix, lease, 0))
                        .setValue(label)
                        .setLease(lease);
        TxnResponse response = commit(txn.addSuccess(Ops.write(put)));
        if (response.getSucceeded()) {
            releaseAt(deadline);
            while (leases.size() > 1) revoke(leases.removeFirst());
        } else {
            revoke(leases.removeLast());
        }
        return response;
    }

    private TxnResponse commit(TxnRequest.Builder txn) {
        return Calls.execute(locks.rpc, KVGrpc.getTxnMethod(), txn.build());
    }

    /** A lease can expire late, so a running holder also revokes it on time. */
    private synchronized void releaseAt(Deadline deadline) {
        if (expiry != null) expiry.cancel(false);
        end = deadline;
        expiry =
                locks.rpc.schedule(
                        () -> locks.rpc.executor().execute(this::releaseIfDue),
                        deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }

    /** An extension can overtake the timer, and a closing client runs it early. */
    private synchronized void releaseIfDue() {
        if (requireNonNull(end).isExpired()) release();
    }

    @Override
    public void closeAfter(Duration delay) {
        synchronized (this) {
            if (isClosed) return;
            isClosed = true;
        }
        if (!delay.isPositive()) {
            release();
            return;
        }
        Deadline deadline = Futures.deadlineAfter(delay);
        Runnable shorten =
                () -> {
                    try {
                        holdUntil(deadline);
                    } catch (StatusRuntimeException e) {
                        releaseAt(deadline);
                    }
                };
        // An interrupt would cancel the calls. It cannot reach that thread, nor end the join.
        CompletableFuture.runAsync(shorten, locks.rpc.executor()).join();
    }

    @Override
    public void close() {
        closeAfter(Duration.ZERO);
    }

    private synchronized void release() {
        if (expiry != null) expiry.cancel(false);
        while (!leases.isEmpty()) revoke(leases.removeLast());
    }

    private void revoke(long lease) {
        try {
            Futures.awaitRelease(renewer.revoke(lease), locks.rpc);
        } catch (LeaseNotFoundException expired) {
            // That is the goal.
        } catch (StatusRuntimeException e) {
            locks.rpc.log(
                    System.Logger.Level.WARNING,
                    "the lock %s may stay until its lease expires: %s"
                            .formatted(prefix.toStringUtf8(), e.getMessage()));
        }
    }

    @Override
    public String toString() {
        return "FixedLock[" + prefix.toStringUtf8() + "]";
    }
}
