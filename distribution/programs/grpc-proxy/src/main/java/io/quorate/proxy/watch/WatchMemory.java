package io.quorate.proxy.watch;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.proxy.upstream.ResponseMemory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Charges client watches to the connections pool. As on a member, they leave a quarter of it to
 * connections.
 *
 * <p>Undelivered events are charged to the same pool, once for all clients that share them. They
 * never wait for memory, because they can be read again: at the limit, their watches lag. The
 * limits are high enough that the server then finds its memory low, and resets stalled streams. The
 * response that crosses the limit is charged partly to the responses pool, so that the server keeps
 * room for sending it.
 *
 * <p>The methods for events are thread-safe. The others are guarded by {@link WatchCoalescer}.
 */
final class WatchMemory {
    /** Approximate size of a client watch and an upstream watch, excluding keys and filters. */
    private static final int WATCH_BYTES = 768;

    /**
     * The upstream watch and the index of shared watches may each hold the request of a client that
     * has left, in addition to the client's own.
     */
    private static final int REQUEST_COPIES = 3;

    /** Allowance for the responses that the transport buffers for a catch-up stream. */
    static final int CATCH_UP_STREAM_BYTES = 1 << 20;

    // Limits of eventBytes, in percent of the pool. Catching up leaves room for current events.
    private static final int CATCH_UP_PERCENT = 91;
    private static final int EVENTS_PERCENT = 105;

    private final AtomicLong eventBytes = new AtomicLong();
    private final MemoryPool pool;
    private final MemoryPool overflowPool;
    private final long maxEventBytes;
    private long chargedBytes;

    WatchMemory(MemoryPool pool, MemoryPool overflowPool) {
        this.pool = pool;
        this.overflowPool = overflowPool;
        this.maxEventBytes = pool.capacityBytes() / 100 * EVENTS_PERCENT;
    }

    /** Charges a new watch, and returns false if it does not fit. */
    boolean tryCharge(ClientWatch watcher) {
        WatchCreateRequest request = watcher.key.template();
        long requestBytes =
                request.getSerializedSize() + (long) Integer.BYTES * request.getFiltersCount();
        long bytes = WATCH_BYTES + REQUEST_COPIES * requestBytes;
        if (chargedBytes + bytes > pool.capacityBytes() / 4 * 3 || !pool.tryAcquire(bytes)) {
            pool.recordRejection();
            return false;
        }
        chargedBytes += bytes;
        watcher.chargedBytes = bytes;
        return true;
    }

    /** Releases the charge of a watch that has ended. Idempotent. */
    void release(ClientWatch watcher) {
        pool.release(watcher.chargedBytes);
        chargedBytes -= watcher.chargedBytes;
        watcher.chargedBytes = 0;
    }

    /** Returns whether an upstream stream may queue more events. */
    boolean hasRoomForEvents() {
        return eventBytes.get() < maxEventBytes;
    }

    /** Charges the events of a queued response, unless another response holds them. */
    void retainEvents(EncodedEvents events) {
        if (!events.isEmpty() && events.references.getAndIncrement() == 0) {
            addEventBytes(ResponseMemory.heapBytes(events.bytes().length));
        }
    }

    /** Reverses {@link #retainEvents}. */
    void releaseEvents(EncodedEvents events) {
        if (!events.isEmpty() && events.references.decrementAndGet() == 0) {
            removeEventBytes(ResponseMemory.heapBytes(events.bytes().length));
        }
    }

    /** Charges a new catch-up stream, and returns false if it has to wait. */
    boolean tryAddCatchUpStream() {
        if (eventBytes.get() >= pool.capacityBytes() / 100 * CATCH_UP_PERCENT) return false;
        addEventBytes(CATCH_UP_STREAM_BYTES);
        return true;
    }

    /** Reverses {@link #tryAddCatchUpStream}. */
    void removeCatchUpStream() {
        removeEventBytes(CATCH_UP_STREAM_BYTES);
    }

    private void addEventBytes(long bytes) {
        long overflow = Math.clamp(eventBytes.addAndGet(bytes) - maxEventBytes, 0, bytes);
        pool.forceAcquire(bytes - overflow);
        overflowPool.forceAcquire(overflow);
    }

    private void removeEventBytes(long bytes) {
        long overflow = Math.clamp(eventBytes.getAndAdd(-bytes) - maxEventBytes, 0, bytes);
        pool.release(bytes - overflow);
        if (overflow > 0) overflowPool.release(overflow);
    }
}
