package io.quorate.proxy.watch;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.WatchCreateRequest;

/**
 * Charges client watches to the connections pool. As on a member, they leave a quarter of it to
 * connections. Guarded by {@link WatchCoalescer}.
 */
final class WatchMemory {
    /** Approximate size of a client watch and an upstream watch, excluding keys and filters. */
    private static final int WATCH_BYTES = 768;

    /**
     * The upstream watch and the index of shared watches may each hold the request of a client that
     * has left, in addition to the client's own.
     */
    private static final int REQUEST_COPIES = 3;

    private final MemoryPool pool;
    private long chargedBytes;

    WatchMemory(MemoryPool pool) {
        this.pool = pool;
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
}
