package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.client.watch.SharedWatchStream;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.mvcc.KeyValue;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The {@link LockQueue}s of a client, and the names of their keys. Thread-safe; never blocks.
 *
 * <p>A name stays reserved until its key is confirmed to be gone, so no two {@link LockKey}s share
 * a key in the cluster. If a write of the key was not answered, it can create the key again after
 * the release. The name then stays reserved for {@link #LATE_WRITE_WINDOW}, and the key is deleted
 * if it reappears. Only liveness depends on that window.
 */
public final class LockTable {
    private static final Duration LATE_WRITE_WINDOW = Duration.ofHours(1);

    private final RpcClient rpc;
    private final KeyMonitor monitor;
    private final LockLimits limits;
    private final SharedWatchStream watches;
    private final Map<LockQueue.Id, LockQueue> queues = new ConcurrentHashMap<>();
    private final Map<ByteString, LockKey> keys = new ConcurrentHashMap<>();
    private final AtomicInteger waiterCount = new AtomicInteger();

    /** Deleted keys that their holders may still unlock by name, oldest first. Guarded by this. */
    private final SequencedSet<ByteString> lostNames = new LinkedHashSet<>();

    private volatile boolean closed;

    public LockTable(RpcClient rpc, KeyMonitor monitor, LockLimits limits) {
        this.rpc = rpc;
        this.monitor = monitor;
        this.limits = limits;
        this.watches = SharedWatchStream.forLocks(rpc);
    }

    RpcClient rpc() {
        return rpc;
    }

    KeyMonitor monitor() {
        return monitor;
    }

    LockLimits limits() {
        return limits;
    }

    SharedWatchStream watches() {
        return watches;
    }

    /**
     * Adds a waiter to a queue.
     *
     * @throws RequestFailedException RESOURCE_EXHAUSTED at the limit
     */
    void enqueue(LockQueue.Id id, LockWaiter waiter) {
        if (waiterCount.incrementAndGet() + keys.size() > limits.maxEntries()) {
            waiterCount.decrementAndGet();
            throw new RequestFailedException(
                    Status.RESOURCE_EXHAUSTED.withDescription(
                            "this client has "
                                    + limits.maxEntries()
                                    + " locks and waiters; release some, or wait with a timeout"));
        }
        LockQueue queue;
        do {
            queue = queues.computeIfAbsent(id, absent -> new LockQueue(this, id));
        } while (!queue.add(waiter));
        if (closed) queue.fail(new RequestFailedException(Statuses.CLIENT_CLOSED));
    }

    void onWaiterRemoved() {
        waiterCount.decrementAndGet();
    }

    void onRetired(LockQueue queue) {
        queues.remove(queue.id(), queue);
    }

    /** Reserves the first free name among the claims of the queue's lease. */
    LockKey reserve(LockQueue queue, ByteString value) {
        for (int i = 0; ; i++) {
            ByteString name = QueueKeys.keyOf(queue.prefix(), queue.id().lease(), i);
            if (keys.containsKey(name) || isLost(name)) continue;
            var key = new LockKey(queue, name, value, limits.pageKeys());
            if (keys.putIfAbsent(name, key) == null) return key;
        }
    }

    /** Keeps a name from being reused, so that a late unlock cannot release a later holder. */
    synchronized void onHolderNotTold(ByteString name) {
        lostNames.add(name);
        if (lostNames.size() > limits.maxLostNames()) lostNames.removeFirst();
    }

    private synchronized boolean isLost(ByteString name) {
        return lostNames.contains(name);
    }

    private synchronized void onUnlocked(ByteString name) {
        lostNames.remove(name);
    }

    /** Sends the deletion of a key that an unanswered hand-over deletes too. */
    void hastenRelease(LockKey key) {
        var deletion = new KeyDeletion(rpc, key.name, key.createRevision, key::expiresByItself);
        var unused = deletion.start();
        var alsoUnused = deletion.answered().thenAccept(key.released::complete);
    }

    /** Deletes a key if it may exist. The future completes once that has ended, and never fails. */
    CompletableFuture<Void> delete(LockKey key) {
        if (key.presence() == LockKey.Presence.ABSENT) {
            onGone(key);
            key.released.complete(key.header);
            return CompletableFuture.completedFuture(null);
        }
        var deletion = new KeyDeletion(rpc, key.name, key.createRevision, key::expiresByItself);
        CompletableFuture<Void> ended =
                deletion.start()
                        .thenRun(() -> {
                            if (deletion.wasMissing()
                                    && key.presence() == LockKey.Presence.PRESENT) {
                                key.lost.complete(key.deletedException());
                            }
                            onGone(key);
                        });
        var unused =
                deletion.answered()
                        .whenComplete((header, refusal) -> {
                            if (refusal == null) key.released.complete(header);
                            else key.released.completeExceptionally(refusal);
                        });
        return ended;
    }

    /** Ends the reservation of a key that does not exist. */
    void onGone(LockKey key) {
        if (key.hasPendingWrite()) deleteLateWrites(key, Futures.deadlineAfter(LATE_WRITE_WINDOW));
        else keys.remove(key.name);
    }

    private void deleteLateWrites(LockKey key, Deadline window) {
        KeyMonitor.Check check = monitor.newCheck(key.name, 0);
        CompletableFuture<Optional<KeyValue>> reappeared = check.start();
        Runnable stop = () -> reappeared.complete(Optional.empty());
        Future<?> timer = rpc.schedule(stop, window.timeRemaining(TimeUnit.NANOSECONDS));
        Runnable leaveLease = key.queue.id().policy().whenLeaseEnds(reason -> stop.run());
        var unused =
                reappeared.whenComplete((found, denied) -> {
                    check.cancel();
                    timer.cancel(false);
                    leaveLease.run();
                    if (denied != null || found.isEmpty()) {
                        keys.remove(key.name);
                        return;
                    }
                    var deletion =
                            new KeyDeletion(
                                    rpc,
                                    key.name,
                                    found.get().getCreateRevision(),
                                    key::expiresByItself);
                    var unusedNext = deletion.start().thenRun(() -> deleteLateWrites(key, window));
                });
    }

    /**
     * Deletes a key of a queue, which may belong to another client.
     *
     * @param createRevision the key is deleted only if it has this one; 0 for whichever it has now
     */
    CompletableFuture<ResponseHeader> release(ByteString name, long createRevision) {
        LockKey key = keys.get(name);
        if (key != null
                && (createRevision == 0 || createRevision == key.createRevision)
                && key.queue.release(key)) {
            return key.released;
        }
        var deletion = new KeyDeletion(rpc, name, createRevision, () -> true);
        var unused = deletion.start().thenRun(() -> onUnlocked(name));
        return deletion.answered();
    }

    /** Fails all waiters. The future completes once all keys but those of holders are gone. */
    CompletableFuture<Void> close() {
        closed = true;
        var failure = new RequestFailedException(Statuses.CLIENT_CLOSED);
        queues.values().forEach(queue -> queue.fail(failure));
        return CompletableFuture.allOf(
                queues.values().stream()
                        .map(LockQueue::unusedKeyGone)
                        .toArray(CompletableFuture<?>[]::new));
    }
}
