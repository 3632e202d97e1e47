package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Ops;
import io.quorate.api.client.lock.OwnerLabel;
import io.quorate.api.client.lock.SessionlessLocks;
import io.quorate.api.common.LockKeys;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Lists and breaks locks. It also takes locks on leases that the caller manages, for which {@link
 * Client#lock} is simpler. They use the keys of etcd's Lock service, so they also exclude its
 * clients. Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class LockClient {
    private final KvClient kv;
    private final SessionlessLocks locks;

    LockClient(KvClient kv, SessionlessLocks locks) {
        this.kv = kv;
        this.locks = locks;
    }

    /**
     * Reads the locks and elections whose names start with a prefix, at one revision. It reads all
     * keys with that prefix in pages, and skips those that belong to no lock.
     *
     * @param prefix such as {@code locks/}; empty for all
     * @return those that have a holder, in the order of their names
     * @throws RequestFailedException if the user may not read the prefix
     */
    public List<LockInfo> list(String prefix) {
        Map<String, List<LockInfo.Claim>> queues = new TreeMap<>();
        for (KeyValue entry : kv.scan(prefix)) {
            String key = entry.getKey().toStringUtf8();
            int nameEnd = LockKeys.claimStart(key, entry.getLease()) - 1;
            if (nameEnd > 0 && entry.getKey().isValidUtf8()) {
                queues.computeIfAbsent(key.substring(0, nameEnd), name -> new ArrayList<>())
                        .add(OwnerLabel.parse(entry));
            }
        }
        List<LockInfo> found = new ArrayList<>();
        queues.forEach((name, queue) -> {
            // A prefix that reaches into the lease ID shows only a part of the queue.
            if (name.length() + 1 < prefix.length()) return;
            queue.sort(Comparator.comparingLong(LockInfo.Claim::fencingToken));
            found.add(new LockInfo(name, queue.getFirst(), queue.subList(1, queue.size())));
        });
        return List.copyOf(found);
    }

    /**
     * Takes a lock from its holder, only if that is still the acquisition that {@link #list} has
     * found. The holder's other locks are not affected. This also works while the store is full.
     *
     * <p>The next waiter gets the lock at once, and the old holder {@linkplain FencedLock#isHeld
     * notices} the loss later. Only fencing keeps their writes apart.
     *
     * @return false if that holder had already released or lost the lock, or a {@link FixedLock}
     *     has got a new lifetime
     * @throws OutcomeUnknownException if the lock may have been broken. It is safe to call this
     *     again
     */
    public boolean breakLock(LockInfo seen) {
        LockInfo.Claim holder = seen.holder();
        return kv.txn()
                .when(Ops.createdAt(Keys.of(holder.key()), holder.fencingToken()))
                .delete(holder.key())
                .commit()
                .getSucceeded();
    }

    /**
     * Takes a lock with a fixed lifetime, if no key is under {@code NAME/}. It does not wait. Use
     * it for a scheduled job that must not run again after a crash.
     *
     * @param lifetime positive, and cut to 100 years. It counts from this call, so it may be over
     *     when a slow call returns
     * @throws OutcomeUnknownException if the lock may be taken for its lifetime, without a holder
     */
    public Optional<FixedLock> tryLockFor(String name, Duration lifetime) {
        return locks.tryLockFor(name, lifetime);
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
        return locks.lock(name, leaseId);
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
        return UnlockResponse.newBuilder().setHeader(locks.release(key, 0)).build();
    }
}
