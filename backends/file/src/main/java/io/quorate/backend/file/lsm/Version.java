package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.LogPosition;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The whole state after one commit, immutable: the mem-table, frozen ones that are on their way to
 * a table file (newest first), and the tables.
 *
 * @param liveBytes bytes of live entries by keyspace id
 * @param slab with values of the mem-table, and of later ones until it is frozen
 * @param resources held by readers
 */
record Version(
        LogPosition applied,
        long[] liveBytes,
        MemTable memtable,
        Slab slab,
        List<FrozenMemTable> frozen,
        VersionResources resources) {

    /**
     * A mem-table that changes no more.
     *
     * @param sequence counts frozen mem-tables
     * @param applied the state after it
     */
    record FrozenMemTable(
            long sequence, MemTable memtable, Slab slab, LogPosition applied, long[] liveBytes) {
        long memoryBytes() {
            return Version.memoryBytes(memtable, slab);
        }
    }

    /**
     * What the tables alone hold.
     *
     * @param onUnreferenced gets the tables that nobody holds any more
     */
    static Version of(
            LogPosition position,
            long[] liveBytes,
            List<SsTable> tables,
            Consumer<SsTable> onUnreferenced) {
        Slab slab = new Slab();
        VersionResources resources =
                new VersionResources(tables, liveBytes, List.of(slab), onUnreferenced);
        return new Version(position, liveBytes, MemTable.EMPTY, slab, List.of(), resources);
    }

    /** After a commit; it shares the set of this one. */
    Version with(LogPosition position, MemTable newMemtable, long[] newLiveBytes) {
        return new Version(position, newLiveBytes, newMemtable, slab, frozen, resources);
    }

    // The rest have a set of their own: the caller releases the one of this version.

    /** With an empty mem-table in front of the present one, which changes no more. */
    Version freeze(long sequence) {
        List<FrozenMemTable> newFrozen = new ArrayList<>(frozen.size() + 1);
        newFrozen.add(new FrozenMemTable(sequence, memtable, slab, applied, liveBytes));
        newFrozen.addAll(frozen);
        return with(
                MemTable.EMPTY,
                new Slab(),
                newFrozen,
                resources.tables(),
                resources.tableLiveBytes());
    }

    /**
     * With tables that hold what was frozen up to a sequence number.
     *
     * @param tableLiveBytes see {@link VersionResources#tableLiveBytes()}
     */
    Version afterFlush(long sequence, List<SsTable> tables, long[] tableLiveBytes) {
        List<FrozenMemTable> remaining = new ArrayList<>();
        for (FrozenMemTable immutable : frozen) {
            if (immutable.sequence > sequence) remaining.add(immutable);
        }
        return with(memtable, slab, remaining, tables, tableLiveBytes);
    }

    /** With other tables that hold the same. */
    Version afterCompaction(List<SsTable> tables) {
        return with(memtable, slab, frozen, tables, resources.tableLiveBytes());
    }

    private Version with(
            MemTable newMemtable,
            Slab newSlab,
            List<FrozenMemTable> newFrozen,
            List<SsTable> tables,
            long[] newLiveBytes) {
        List<Slab> slabs = new ArrayList<>(newFrozen.size() + 1);
        slabs.add(newSlab);
        for (FrozenMemTable immutable : newFrozen) slabs.add(immutable.slab);
        VersionResources newResources = resources.successor(tables, newLiveBytes, slabs);
        return new Version(applied, liveBytes, newMemtable, newSlab, newFrozen, newResources);
    }

    /** What a table says of a key, or null, of what lies below all mem-tables. */
    SsTable.Entry findInTables(int keyspace, byte[] key) {
        for (SsTable table : resources.tables()) {
            SsTable.Entry entry = table.find(keyspace, key);
            if (entry != null) return entry;
            if (table.isCleared(keyspace)) return null;
        }
        return null;
    }

    /** The value or null. */
    byte[] get(int keyspace, byte[] key) {
        MemTableValue found = memtable.tree(keyspace).get(key);
        if (found != null) return value(found.bytes());
        if (memtable.isCleared(keyspace)) return null;
        for (FrozenMemTable immutable : frozen) {
            found = immutable.memtable.tree(keyspace).get(key);
            if (found != null) return value(found.bytes());
            if (immutable.memtable.isCleared(keyspace)) return null;
        }
        SsTable.Entry entry = findInTables(keyspace, key);
        return entry == null ? null : value(entry.value());
    }

    private static byte[] value(byte[] value) {
        return value == MemTable.TOMBSTONE ? null : value;
    }

    /** All that is known of a keyspace in [from, toExclusive), tombstones too. */
    EntryIterator iterator(int keyspace, byte[] from, byte[] toExclusive, boolean descending) {
        List<EntryIterator> iterators = new ArrayList<>();
        // A walk over all would put out what others read again and again.
        boolean fillCache = from != null || toExclusive != null;
        boolean includeOlder =
                addMemTable(iterators, memtable, keyspace, from, toExclusive, descending);
        for (int i = 0; includeOlder && i < frozen.size(); i++) {
            includeOlder =
                    addMemTable(
                            iterators,
                            frozen.get(i).memtable,
                            keyspace,
                            from,
                            toExclusive,
                            descending);
        }
        for (int i = 0; includeOlder && i < resources.tables().size(); i++) {
            SsTable table = resources.tables().get(i);
            EntryIterator iterator =
                    table.iterator(keyspace, from, toExclusive, descending, fillCache);
            if (iterator != EntryIterator.EMPTY) iterators.add(iterator);
            includeOlder = !table.isCleared(keyspace);
        }
        return iterators.isEmpty()
                ? EntryIterator.EMPTY
                : EntryIterator.merge(iterators, descending);
    }

    /** Adds what a mem-table has; false when it hides everything older. */
    private static boolean addMemTable(
            List<EntryIterator> iterators,
            MemTable memtable,
            int keyspace,
            byte[] from,
            byte[] toExclusive,
            boolean descending) {
        if (memtable.tree(keyspace).size() > 0) {
            iterators.add(
                    EntryIterator.of(
                            memtable.tree(keyspace).iterator(from, toExclusive, descending)));
        }
        return !memtable.isCleared(keyspace);
    }

    long memtableFileBytes() {
        long sum = memtable.fileBytes();
        for (FrozenMemTable immutable : frozen) sum += immutable.memtable.fileBytes();
        return sum;
    }

    /** Memory that the mem-table takes. */
    long memoryBytes() {
        return memoryBytes(memtable, slab);
    }

    private static long memoryBytes(MemTable memtable, Slab slab) {
        return Math.max(memtable.memoryBytes(), slab.bytes());
    }

    long frozenMemoryBytes() {
        long sum = 0;
        for (FrozenMemTable immutable : frozen) sum += immutable.memoryBytes();
        return sum;
    }

    long tableBytes() {
        return resources.tableBytes();
    }

    long totalLiveBytes() {
        long sum = 0;
        for (long bytes : liveBytes) sum += bytes;
        return sum;
    }
}
