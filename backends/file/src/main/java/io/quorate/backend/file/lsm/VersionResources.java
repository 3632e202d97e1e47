package io.quorate.backend.file.lsm;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * What one version of the state reads and somebody must give back: its tables, newest first, and
 * the slabs of its mem-tables; counted as a whole, so that a view is cheap.
 */
final class VersionResources {
    private final List<SsTable> tables;
    private final long[] tableLiveBytes;
    private final List<Slab> slabs;
    private final long tableBytes;
    private final Consumer<SsTable> onUnreferenced;
    private final AtomicInteger references = new AtomicInteger(1);

    /**
     * Starts with one reference, its maker's.
     *
     * @param tableLiveBytes bytes of live entries in the tables by keyspace id
     * @param onUnreferenced gets the tables that nobody holds any more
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
    }

    /** A set with one reference that gives its unused tables to the same. */
    VersionResources successor(List<SsTable> newTables, long[] liveBytes, List<Slab> newSlabs) {
        return new VersionResources(newTables, liveBytes, newSlabs, onUnreferenced);
    }

    List<SsTable> tables() {
        return tables;
    }

    /**
     * Bytes of live entries by keyspace id, as the tables alone tell: what mem-tables delete still
     * counts.
     */
    long[] tableLiveBytes() {
        return tableLiveBytes;
    }

    /** Their sum: what a merge of all tables writes. */
    long totalTableLiveBytes() {
        return Arrays.stream(tableLiveBytes).sum();
    }

    /** The bytes of all files; asked for with every write. */
    long tableBytes() {
        return tableBytes;
    }

    /** Takes a reference; false when the last one has gone already. */
    boolean tryRetain() {
        while (true) {
            int count = references.get();
            if (count == 0) return false;
            if (references.compareAndSet(count, count + 1)) return true;
        }
    }

    /** Gives one back. The last one frees memory, which takes a moment: no lock is held. */
    void release() {
        if (references.decrementAndGet() > 0) return;
        for (Slab slab : slabs) slab.release();
        for (SsTable table : tables) if (table.release()) onUnreferenced.accept(table);
    }
}
