package io.quorate.engine.service.host.memory;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;

/**
 * Limits the extension listeners to half of the connections pool: a quarter for connections and a
 * quarter for calls. Nothing waits for memory, and the pool's reserve for health checks is never
 * used. Thread-safe.
 */
public final class ListenerMemory {
    /** Helidon's socket and TLS buffers, the unread input, and the reader's stack. */
    public static final int CONNECTION_BYTES = 256 << 10;

    private final MemoryPool shared;
    private final MemoryPool connections;
    private final MemoryPool calls;

    public ListenerMemory(MemoryBudget budget) {
        this.shared = budget.connections();
        this.connections = new MemoryPool("extension connections", shared.capacityBytes() / 4);
        this.calls = new MemoryPool("extension calls", shared.capacityBytes() / 4);
    }

    /** Returns the number of connections that fit, on all URLs together. */
    public int maxConnections() {
        return Math.clamp(connections.capacityBytes() / CONNECTION_BYTES, 1, Integer.MAX_VALUE);
    }

    /** Returns an empty charge for a connection. */
    public Charge forConnection() {
        return new Charge(shared, connections, connections.capacityBytes());
    }

    /**
     * Returns an empty charge for an HTTP/2 stream. Streams fit when calls no longer do, so that
     * calls can be rejected.
     */
    public Charge forStream() {
        return new Charge(shared, calls, calls.capacityBytes());
    }

    /** Returns an empty charge for a call or its messages. */
    public Charge forCall() {
        return new Charge(shared, calls, calls.capacityBytes() / 4 * 3);
    }
}
