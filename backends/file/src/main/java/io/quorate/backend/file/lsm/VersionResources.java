package io.quorate.backend.file.lsm;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The SSTables (newest first) and memtable slabs that a {@link Version} reads. They share one
 * reference count, which makes opening a view cheap. Thread-safe.
 */
final class VersionResources {
    private final List<SsTable> tables;
    private final long[] tableLiveBytes;
    private final List<Slab> slabs;
    private final long tableBytes;
    private final long totalTableLiveBytes;
    private final Consumer<SsTable> onUnreferenced;
    private final AtomicInteger refCount = new AtomicInteger(1);

    /**
     * Creates an instance with one reference, owned by the caller.
     *
     * @param tableLiveBytes the size of the live entries in the SSTables, by keyspace ID
     * @param onUnreferenced receives each SSTable when its last reference is released
     */
    VersionResources(
            List<SsTable> tables,
            long[] tableLiveBytes,
            List<Slab> slabs,
            Consumer<SsTable> onUnreferenced) {
        this.tables = List.copyOf(tables);
        this.tableLiveBytes = tableLiveBytes;
        this.slabs = List.copyOf(slabs);
        this.onUnreferenced = onUnreferenced;
        long sum = 0;
        for (SsTable table : this.tables) {
            table.retain();
            sum += table.bytes();
        }
        for (Slab slab : this.slabs) slab.retain();
        tableBytes = sum;
        totalTableLiveBytes = Arrays.stream(tableLiveBytes).sum();
    }

    /** Returns a new instance with one reference and the same callback. */
    VersionResources createSuccessor(
            List<SsTable> newTables, long[] liveBytes, List<Slab> newSlabs) {
        return new VersionResources(newTables, liveBytes, newSlabs, onUnreferenced);
    }

    List<SsTable> tables() {
        return tables;
    }

    /**
     * Returns the size of the live entries by keyspace ID, considering only the SSTables. Entries
     * that a memtable deletes still count.
     */
    long[] tableLiveBytes() {
        return tableLiveBytes;
    }

    /**
     * Returns the sum of {@link #tableLiveBytes()}, which is the output size of a full compaction.
     */
    long totalTableLiveBytes() {
        return totalTableLiveBytes;
    }

    /** Returns the total size of the SSTable files. Precomputed, because every write needs it. */
    long tableBytes() {
        return tableBytes;
    }

    /** Adds a reference, unless the count has already reached zero. */
    boolean tryRetain() {
        while (true) {
            int count = refCount.get();
            if (count == 0) return false;
            if (refCount.compareAndSet(count, count + 1)) return true;
        }
    }

    /**
     * Releases a reference. The last release frees native memory, which is slow, so callers must
     * not hold a lock.
     */
    void release() {
        if (refCount.decrementAndGet() > 0) return;
        for (Slab slab : slabs) slab.release();
        for (SsTable table : tables) if (table.release()) onUnreferenced.accept(table);
    }
}
