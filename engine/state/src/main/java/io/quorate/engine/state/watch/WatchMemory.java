package io.quorate.engine.state.watch;

import io.quorate.api.common.Invariants;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Accounts for the memory of all watches. Thread-safe.
 *
 * <p>Undelivered and cached events may use half of the responses pool. They never wait for it,
 * because they can be read again: at the limit, the hub evicts them instead. An event is counted
 * once, however many streams hold it. Watchers and control messages are charged to the connections
 * pool.
 */
final class WatchMemory {
    /** Approximate size of a queued message, excluding its events and its query. */
    static final int MESSAGE_BYTES = 128;

    /** Approximate size of a watcher and its entries in maps and indexes, excluding its keys. */
    private static final int WATCHER_BYTES = 464;

    private static final int REFERENCE_BYTES = 6;
    private static final int MAX_CONCURRENT_READS = 16;

    /** Limits concurrent {@link HistoryBatch} reads, which are not charged until they finish. */
    final Semaphore batchReads;

    /** The same for the pages of {@link PagedEvents}, which must not wait behind batches. */
    final Semaphore pageReads;

    /** The limit for undelivered and cached events. */
    final long maxEventBytes;

    private final MemoryPool connections;
    private final MemoryPool responses;
    private final AtomicLong eventBytes = new AtomicLong();
    private final LongAdder queuedEvents = new LongAdder();
    private final LongAdder deliveredEvents = new LongAdder();

    /** Guarded by the hub's lock. */
    private long watcherBytes;

    WatchMemory(MemoryBudget budget) {
        connections = budget.connections();
        responses = budget.responses();
        maxEventBytes = responses.capacityBytes() / 2;
        int permits =
                Math.clamp(maxEventBytes / HistoryBatch.MAX_HELD_BYTES, 1, MAX_CONCURRENT_READS);
        batchReads = new Semaphore(permits, true);
        pageReads = new Semaphore(permits, true);
    }

    void onQueued(PendingEvents message) {
        retain(message.events);
        queuedEvents.add(message.count);
    }

    void onDequeued(PendingEvents message) {
        release(message.events);
        queuedEvents.add(-message.count);
    }

    void onDelivered(PendingEvents message) {
        deliveredEvents.add(message.count);
    }

    long queuedEventCount() {
        return queuedEvents.sum();
    }

    long deliveredEventCount() {
        return deliveredEvents.sum();
    }

    /** Charges a message or a page, and those of its events that nothing else holds. */
    void retain(@Nullable List<WatchEvent> events) {
        long bytes = MESSAGE_BYTES;
        if (events != null) {
            for (WatchEvent event : events) {
                bytes += REFERENCE_BYTES + (event.retain() ? event.bytes() : 0);
            }
        }
        eventBytes.addAndGet(bytes);
        responses.forceAcquire(bytes);
    }

    /** Reverses {@link #retain}. */
    void release(@Nullable List<WatchEvent> events) {
        long bytes = MESSAGE_BYTES;
        if (events != null) {
            for (WatchEvent event : events) {
                bytes += REFERENCE_BYTES + (event.release() ? event.bytes() : 0);
            }
        }
        eventBytes.addAndGet(-bytes);
        responses.release(bytes);
    }

    boolean isOverLimit() {
        return eventBytes.get() > maxEventBytes;
    }

    /** Returns whether an eviction has freed enough that the next one does not follow at once. */
    boolean hasHeadroom() {
        return eventBytes.get() <= maxEventBytes / 4 * 3;
    }

    /** Returns whether other responses are waiting for memory. */
    boolean isContended() {
        return responses.waiterCount() > 0;
    }

    /**
     * Charges a watcher, unless the pool is full. Watchers leave a quarter of it to connections.
     * The caller must hold the hub's lock.
     */
    boolean tryAddWatcher(WatchQuery query) {
        long bytes = WATCHER_BYTES + query.keyBytes();
        if (watcherBytes + bytes > connections.capacityBytes() / 4 * 3
                || !connections.tryAcquire(bytes)) {
            connections.recordRejection();
            return false;
        }
        watcherBytes += bytes;
        return true;
    }

    /** Reverses {@link #tryAddWatcher}. The caller must hold the hub's lock. */
    void removeWatcher(WatchQuery query) {
        long bytes = WATCHER_BYTES + query.keyBytes();
        watcherBytes -= bytes;
        connections.release(bytes);
    }

    /** See {@link WatchHub#checkInvariants}. The caller must hold the hub's lock. */
    void checkInvariants(List<Watcher> watchers, long queuedEventCount) {
        long bytes = watchers.stream().mapToLong(w -> WATCHER_BYTES + w.query.keyBytes()).sum();
        Invariants.checkTotal("the memory of the watchers", watcherBytes, bytes);
        Invariants.checkTotal("the queued event count", queuedEvents.sum(), queuedEventCount);
        Invariants.check(eventBytes.get() >= 0, "no event is released twice");
    }

    void addControl(long bytes) {
        connections.forceAcquire(bytes);
    }

    void removeControl(long bytes) {
        connections.release(bytes);
    }

    boolean hasRoomForControl() {
        return connections.usedBytes() < connections.capacityBytes();
    }
}
