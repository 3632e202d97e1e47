package io.quorate.engine.node.proposal;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.model.EtcdError;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Limits the memory of the proposals in flight. A proposal that does not fit waits in FIFO order.
 * It is rejected with OVERLOADED if it waits too long or too many others are waiting. Thread-safe.
 */
final class ProposalThrottle {

    private final MemoryPool pool;
    private final long maxWaitingBytes;
    private final long timeoutNanos;
    private final LongSupplier nanoTime;

    // Guarded by this.
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private long waitingBytes;

    ProposalThrottle(
            MemoryPool pool, long maxWaitingBytes, long timeoutNanos, LongSupplier nanoTime) {
        this.pool = pool;
        this.maxWaitingBytes = maxWaitingBytes;
        this.timeoutNanos = timeoutNanos;
        this.nanoTime = nanoTime;
    }

    /** Returns the pool, for reservations that do not wait and for releasing. */
    MemoryPool pool() {
        return pool;
    }

    /** Returns a future that completes on any thread when the bytes are reserved. */
    CompletableFuture<Void> acquire(long bytes) {
        var waiter =
                new Waiter(bytes, nanoTime.getAsLong() + timeoutNanos, new CompletableFuture<>());
        if (!add(waiter)) {
            pool.recordRejection();
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        CompletableFuture<Void> reservation = pool.acquire(bytes);
        var unusedGrant =
                reservation.thenRun(() -> {
                    if (!waiter.admitted.complete(null)) pool.release(bytes);
                });
        var unusedCleanup =
                waiter.admitted.whenComplete((done, thrown) -> {
                    remove(waiter);
                    reservation.cancel(false);
                });
        return waiter.admitted;
    }

    /** Rejects the proposals that have waited too long. */
    void tick() {
        long now = nanoTime.getAsLong();
        for (Waiter waiter : oldestWhile(oldest -> now - oldest.deadline >= 0)) {
            if (waiter.admitted.completeExceptionally(EtcdError.OVERLOADED.exception())) {
                pool.recordRejection();
            }
        }
    }

    /** Fails the waiting proposals with STOPPED, newest first so that none is admitted. */
    void close() {
        for (Waiter waiter : oldestWhile(any -> true).reversed()) {
            waiter.admitted.completeExceptionally(EtcdError.STOPPED.exception());
        }
    }

    private synchronized List<Waiter> oldestWhile(Predicate<Waiter> condition) {
        return waiters.stream().takeWhile(condition).toList();
    }

    private synchronized boolean add(Waiter waiter) {
        if (!waiters.isEmpty() && waitingBytes + waiter.bytes > maxWaitingBytes) return false;
        waitingBytes += waiter.bytes;
        return waiters.add(waiter);
    }

    private synchronized void remove(Waiter waiter) {
        waiters.remove(waiter);
        waitingBytes -= waiter.bytes;
    }

    private record Waiter(long bytes, long deadline, CompletableFuture<Void> admitted) {}
}
