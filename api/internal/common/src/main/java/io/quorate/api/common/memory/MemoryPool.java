package io.quorate.api.common.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;

/**
 * A counting semaphore of bytes. It allocates nothing; callers reserve what they are about to
 * allocate, and release the same amount afterwards. Thread-safe.
 *
 * <p>The waiting reservations of one owner are granted in FIFO order. Owners share the pool by fair
 * queuing (Demers, Keshav and Shenker, 1989): each is granted about the same number of bytes, so a
 * small reservation overtakes another owner's backlog, and a large one is overtaken by a bounded
 * amount. A reservation that exceeds the capacity is granted when the pool is otherwise empty, so
 * that it cannot wait forever.
 */
public final class MemoryPool {

    private final String name;
    private final long capacityBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final LongAdder rejections = new LongAdder();

    /** In the order of granting. Guards itself and the next three fields. */
    private final NavigableSet<Waiter> waiters =
            new TreeSet<>(
                    Comparator.comparingLong(Waiter::finishTime)
                            .thenComparingLong(Waiter::sequence));

    /** The owners that have waiting reservations. */
    private final Map<Object, Backlog> backlogs = new HashMap<>();

    /** The bytes that an owner would have been granted if it had always been waiting. */
    private long virtualTime;

    private long nextSequence;

    private final List<MemoryPool> partitions = new CopyOnWriteArrayList<>();

    private volatile int waiterCount;

    /**
     * Creates an empty pool.
     *
     * @param name the name in metrics and error messages
     * @param capacityBytes at least 1
     */
    public MemoryPool(String name, long capacityBytes) {
        if (capacityBytes < 1) {
            throw new IllegalArgumentException(
                    "capacityBytes must be at least 1, but is " + capacityBytes);
        }
        this.name = name;
        this.capacityBytes = capacityBytes;
    }

    /** Returns a pool that grants every reservation. */
    public static MemoryPool unlimited(String name) {
        return new MemoryPool(name, Long.MAX_VALUE / 2);
    }

    /**
     * Returns a new pool whose usage, waiters and rejections are reported as part of this pool's.
     * Its capacity is independent: the caller divides the share.
     */
    public MemoryPool partition(long partitionCapacityBytes) {
        var partition = new MemoryPool(name, partitionCapacityBytes);
        partitions.add(partition);
        return partition;
    }

    /** Reserves bytes if they fit and no other reservation is waiting. Never blocks. */
    public boolean tryAcquire(long bytes) {
        return waiterCount == 0 && tryAdd(bytes);
    }

    /** Like {@link #acquireFor}, with one owner for all callers. */
    public CompletableFuture<Void> acquire(long bytes) {
        return acquireFor(this, bytes);
    }

    /**
     * Reserves bytes as soon as they fit. Never blocks. The caller must limit the number of
     * reservations that it leaves waiting.
     *
     * @param owner the key for fair queuing, such as a connection
     * @return a future that completes on the releasing thread; dependent stages must not block.
     *     Canceling it withdraws the reservation. If {@code cancel} returns false, the bytes have
     *     been granted and must be released
     */
    public CompletableFuture<Void> acquireFor(Object owner, long bytes) {
        if (tryAcquire(bytes)) return CompletableFuture.completedFuture(null);
        Waiter waiter = enqueue(owner, bytes);
        var unused =
                waiter.future.exceptionally(canceled -> {
                    withdraw(waiter);
                    return null;
                });
        grantWaiters();
        return waiter.future;
    }

    /**
     * Reserves bytes, blocking until they fit.
     *
     * @return false if the timeout expired or the thread was interrupted; nothing is reserved then,
     *     and the interrupt status is preserved
     */
    public boolean acquire(long bytes, Duration timeout) {
        if (tryAcquire(bytes)) return true;
        CompletableFuture<Void> reservation = acquire(bytes);
        try {
            reservation.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return !reservation.cancel(false);
        } catch (TimeoutException | ExecutionException e) {
            return !reservation.cancel(false);
        }
    }

    /**
     * Reserves bytes if the total then stays within a limit, ahead of waiting reservations. Never
     * blocks.
     *
     * @param limitBytes may exceed the capacity
     */
    public boolean tryAcquireWithin(long bytes, long limitBytes) {
        while (true) {
            long used = usedBytes.get();
            if (used + bytes > limitBytes) return false;
            if (usedBytes.compareAndSet(used, used + bytes)) return true;
        }
    }

    /** Accounts for bytes that cannot be refused, even if they exceed the capacity. */
    public void forceAcquire(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Returns reserved bytes to the pool, and grants the waiting reservations that now fit. */
    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
        if (waiterCount > 0) grantWaiters();
    }

    /** Counts a request that was rejected or aborted because this pool was full. */
    public void recordRejection() {
        rejections.increment();
    }

    public String name() {
        return name;
    }

    public long capacityBytes() {
        return capacityBytes;
    }

    public long usedBytes() {
        return usedBytes.get() + sumOfPartitions(MemoryPool::usedBytes);
    }

    /** Returns the number of reservations that are waiting. */
    public int waiterCount() {
        return waiterCount + (int) sumOfPartitions(MemoryPool::waiterCount);
    }

    /** Returns the number of calls to {@link #recordRejection}. */
    public long rejectionCount() {
        return rejections.sum() + sumOfPartitions(MemoryPool::rejectionCount);
    }

    private long sumOfPartitions(ToLongFunction<MemoryPool> figure) {
        long sum = 0;
        for (MemoryPool partition : partitions) sum += figure.applyAsLong(partition);
        return sum;
    }

    private boolean tryAdd(long bytes) {
        while (true) {
            long used = usedBytes.get();
            if (used > 0 && used + bytes > capacityBytes) return false;
            if (usedBytes.compareAndSet(used, used + bytes)) return true;
        }
    }

    private Waiter enqueue(Object owner, long bytes) {
        synchronized (waiters) {
            Backlog backlog = backlogs.computeIfAbsent(owner, Backlog::new);
            backlog.count++;
            backlog.bytes += bytes;
            // Not the previous finish time plus the size, which would charge for withdrawals.
            backlog.finishTime = Math.max(backlog.finishTime, virtualTime + backlog.bytes);
            var future = new CompletableFuture<Void>();
            var waiter = new Waiter(bytes, backlog, backlog.finishTime, nextSequence++, future);
            waiters.add(waiter);
            waiterCount = waiters.size();
            return waiter;
        }
    }

    /** Removes a waiter if it is queued. The caller holds the lock. */
    private void dequeue(Waiter waiter) {
        if (!waiters.remove(waiter)) return;
        waiterCount = waiters.size();
        waiter.backlog.bytes -= waiter.bytes;
        if (--waiter.backlog.count == 0) backlogs.remove(waiter.backlog.owner);
    }

    private void withdraw(Waiter waiter) {
        synchronized (waiters) {
            dequeue(waiter);
        }
        grantWaiters();
    }

    private void grantWaiters() {
        List<Waiter> granted = new ArrayList<>();
        synchronized (waiters) {
            while (!waiters.isEmpty() && tryAdd(waiters.first().bytes)) {
                Waiter waiter = waiters.first();
                virtualTime += Math.ceilDiv(waiter.bytes, backlogs.size());
                dequeue(waiter);
                granted.add(waiter);
            }
        }
        for (Waiter waiter : granted) {
            if (!waiter.future.complete(null)) release(waiter.bytes);
        }
    }

    private record Waiter(
            long bytes,
            Backlog backlog,
            long finishTime,
            long sequence,
            CompletableFuture<Void> future) {}

    /** The waiting reservations of one owner. */
    private static final class Backlog {
        private final Object owner;
        private int count;
        private long bytes;

        /** The virtual time at which the last reservation is due. */
        private long finishTime;

        Backlog(Object owner) {
            this.owner = owner;
        }
    }
}
