package io.quorate.engine.state.index;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A FIFO cache of the most recent encoded records. Uncommitted records exist nowhere else, so
 * records are evicted only after a commit, until the cache is within its size limit. The apply
 * thread writes, and any thread reads through {@link IndexEntry#record()}.
 */
public final class RecordCache {
    /** The heap used per record by its array header, its position, the map and the queue. */
    private static final int OVERHEAD_BYTES = 96;

    private final long maxBytes;
    private final Map<Position, byte[]> records = new ConcurrentHashMap<>();
    private final ArrayDeque<Position> evictionOrder = new ArrayDeque<>();
    private long cachedBytes;

    /** Creates a cache whose committed records use at most {@code maxBytes} of heap. */
    public RecordCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds the record of a new entry, which has not been committed yet. */
    public void add(IndexEntry entry) {
        Position position = new Position(entry.mainRevision, entry.subRevision());
        records.put(position, requireNonNull(entry.record()));
        evictionOrder.addLast(position);
        cachedBytes += entry.recordBytes() + OVERHEAD_BYTES;
    }

    /** Signals that all added records are in the store, and evicts the excess. */
    public void onCommitted() {
        while (cachedBytes > maxBytes) {
            byte[] record = requireNonNull(records.remove(evictionOrder.removeFirst()));
            cachedBytes -= record.length + OVERHEAD_BYTES;
        }
    }

    byte @Nullable [] get(long mainRevision, int subRevision) {
        return records.get(new Position(mainRevision, subRevision));
    }

    private record Position(long mainRevision, int subRevision) {}
}
