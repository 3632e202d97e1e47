package io.quorate.backend.encryption;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that the cursors and the installer of a store share for sorting. It never blocks: when
 * the budget is used up, a caller gets a small minimum and needs more passes. Thread-safe.
 */
final class SortMemory {
    /** The heap size of a buffered key or record, apart from its bytes. */
    static final int ITEM_OVERHEAD_BYTES = 64;

    private static final long MIN_BYTES = 64 << 10;

    private final long budgetBytes;
    private final AtomicLong reservedBytes = new AtomicLong();

    SortMemory(long budgetBytes) {
        this.budgetBytes = budgetBytes;
    }

    /** Reserves three quarters of the free memory, and returns the amount in bytes. */
    synchronized long reserve() {
        long bytes = Math.max(MIN_BYTES, (budgetBytes - reservedBytes.get()) / 4 * 3);
        reservedBytes.addAndGet(bytes);
        return bytes;
    }

    void release(long bytes) {
        reservedBytes.addAndGet(-bytes);
    }

    long reservedBytes() {
        return reservedBytes.get();
    }
}
