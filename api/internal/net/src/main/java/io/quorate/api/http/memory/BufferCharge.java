package io.quorate.api.http.memory;

import io.quorate.api.http.memory.ServerMemory.Priority;

/**
 * Charges a buffer of varying size to the connections pool. The larger the buffer, the lower its
 * priority. A buffer of at most 1 KiB is covered by the fixed cost of its connection or stream.
 * Thread-safe.
 */
public final class BufferCharge implements AutoCloseable {
    /** The size up to which a buffer is not charged. */
    public static final int FREE_BYTES = 1 << 10;

    private static final int MAX_NORMAL_BYTES = 32 << 10;

    private final ConnectionMemory memory;
    private long chargedBytes;
    private boolean closed;

    /** Creates an empty charge that never counts against the {@link UnauthenticatedAllowance}. */
    public BufferCharge(ServerMemory memory) {
        this(new ConnectionMemory(memory));
    }

    /** Creates an empty charge to the account of a connection. */
    public BufferCharge(ConnectionMemory memory) {
        this.memory = memory;
    }

    /** Returns the priority of a buffer of the given size. */
    public static Priority priorityOf(long bytes) {
        return bytes <= MAX_NORMAL_BYTES ? Priority.NORMAL : Priority.BULK;
    }

    /** Sets the size. Returns false, and keeps the previous size, if the growth does not fit. */
    public boolean tryResize(long bytes) {
        return tryResize(bytes, priorityOf(bytes));
    }

    /** Like {@link #tryResize(long)}, with the given priority regardless of the size. */
    public synchronized boolean tryResize(long bytes, Priority priority) {
        if (closed || bytes <= Math.max(chargedBytes, FREE_BYTES)) {
            forceResize(bytes);
            return true;
        }
        if (!memory.tryCharge(bytes - chargedBytes, priority)) return false;
        chargedBytes = bytes;
        return true;
    }

    /** Sets the size, even if the growth does not fit. */
    public synchronized void forceResize(long bytes) {
        long growth = (closed || bytes <= FREE_BYTES ? 0 : bytes) - chargedBytes;
        chargedBytes += growth;
        if (growth > 0) memory.forceCharge(growth);
        if (growth < 0) memory.release(-growth);
    }

    /** Releases the charge. Later calls charge nothing. */
    @Override
    public synchronized void close() {
        closed = true;
        forceResize(0);
    }
}
