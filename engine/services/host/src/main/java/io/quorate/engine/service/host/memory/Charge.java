package io.quorate.engine.service.host.memory;

import io.quorate.api.common.memory.MemoryPool;

/** A reservation that can grow and shrink until it is closed. Never blocks. Thread-safe. */
public final class Charge implements AutoCloseable {
    private final MemoryPool shared;
    private final MemoryPool own;
    private final long ownLimitBytes;

    // Guarded by this.
    private long bytes;
    private boolean closed;

    Charge(MemoryPool shared, MemoryPool own, long ownLimitBytes) {
        this.shared = shared;
        this.own = own;
        this.ownLimitBytes = ownLimitBytes;
    }

    /** Reserves more bytes. Returns false if they do not fit or the charge is closed. */
    public synchronized boolean add(long moreBytes) {
        if (closed) return false;
        if (own.tryAcquireWithin(moreBytes, ownLimitBytes)) {
            if (shared.tryAcquireWithin(moreBytes, shared.capacityBytes())) {
                bytes += moreBytes;
                return true;
            }
            own.release(moreBytes);
        }
        shared.recordRejection();
        return false;
    }

    /** Like {@link #add}, but raises the reservation to a total. */
    public synchronized boolean growTo(long totalBytes) {
        return totalBytes <= bytes ? !closed : add(totalBytes - bytes);
    }

    /** Releases up to the given number of bytes. */
    public synchronized void release(long maxBytes) {
        long released = Math.min(bytes, maxBytes);
        bytes -= released;
        own.release(released);
        shared.release(released);
    }

    /** Releases all bytes. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        release(bytes);
    }
}
