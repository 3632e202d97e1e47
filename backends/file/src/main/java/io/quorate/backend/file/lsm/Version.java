package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.LogPosition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * An immutable snapshot of the LSM tree after one commit: the active memtable, the frozen memtables
 * awaiting flush (newest first), and the SSTables.
 *
 * @param liveBytes the size of the live entries, indexed by keyspace ID; 0 beyond its end
 * @param slab holds the values of the memtable, and is shared with later versions until the
 *     memtable is frozen
 * @param resources must be retained while reading
 */
record Version(
        LogPosition applied,
        long[] liveBytes,
        MemTable memtable,
        Slab slab,
        List<FrozenMemTable> frozen,
        VersionResources resources) {

    /**
     * A memtable that accepts no more writes and awaits flush.
     *
     * @param sequence increases with each frozen memtable
     * @param applied the log position of its last commit
     */
    record FrozenMemTable(
            long sequence, MemTable memtable, Slab slab, LogPosition applied, long[] liveBytes) {
        long memoryBytes() {
            return Version.memoryBytes(memtable, slab);
        }
    }

    /**
     * Returns a version that consists of SSTables only.
     *
     * @param onUnreferenced receives each SSTable when its last reference is released
     */
    static Version ofTables(
            LogPosition position,
            long[] liveBytes,
            List<SsTable> tables,
            Consumer<SsTable> onUnreferenced) {
        Slab slab = new Slab();
        VersionResources resources =
                new VersionResources(tables, liveBytes, List.of(slab), onUnreferenced);
        return new Version(position, liveBytes, MemTable.EMPTY, slab, List.of(), resources);
    }

    /** Returns the version after a commit. It shares the resources of this version. */
    Version with(LogPosition position, MemTable newMemtable, long[] newLiveBytes) {
        return new Version(position, newLiveBytes, newMemtable, slab, frozen, resources);
    }

    // The following methods create new resources. The caller must release those of this version.

    /** Returns a version in which the current memtable is frozen and an empty one is active. */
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
     * Returns a version in which {@code tables} replace the frozen memtables up to {@code
     * sequence}.
     *
     * @param tableLiveBytes see {@link VersionResources#tableLiveBytes()}
     */
    Version afterFlush(long sequence, List<SsTable> tables, long[] tableLiveBytes) {
        List<FrozenMemTable> remaining = new ArrayList<>();
        for (FrozenMemTable frozenMemtable : frozen) {
            if (frozenMemtable.sequence > sequence) remaining.add(frozenMemtable);
        }
        return with(memtable, slab, remaining, tables, tableLiveBytes);
    }

    /** Returns a version with the same content in different SSTables. */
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
        for (FrozenMemTable frozenMemtable : newFrozen) slabs.add(frozenMemtable.slab);
        VersionResources newResources = resources.createSuccessor(tables, newLiveBytes, slabs);
        return new Version(applied, liveBytes, newMemtable, newSlab, newFrozen, newResources);
    }

    /** Returns the newest SSTable entry for a key, or null. Ignores the memtables. */
    SsTable.@Nullable Entry findInTables(int keyspace, byte[] key) {
        for (SsTable table : resources.tables()) {
            SsTable.Entry entry = table.find(keyspace, key);
            if (entry != null) return entry;
            if (table.hasKeyspaceTombstone(keyspace)) return null;
        }
        return null;
    }

    /** Returns the value of a key, or null if it is absent. */
    byte @Nullable [] get(int keyspace, byte[] key) {
        MemTableValue memtableValue = memtable.tree(keyspace).get(key);
        if (memtableValue != null) return nullIfTombstone(memtableValue.bytes());
        if (memtable.hasKeyspaceTombstone(keyspace)) return null;
        for (FrozenMemTable frozenMemtable : frozen) {
            memtableValue = frozenMemtable.memtable.tree(keyspace).get(key);
            if (memtableValue != null) return nullIfTombstone(memtableValue.bytes());
            if (frozenMemtable.memtable.hasKeyspaceTombstone(keyspace)) return null;
        }
        SsTable.Entry entry = findInTables(keyspace, key);
        return entry == null ? null : nullIfTombstone(entry.value());
    }

    private static byte @Nullable [] nullIfTombstone(byte[] value) {
        return value == MemTable.TOMBSTONE ? null : value;
    }

    /** Returns a merged iterator over a keyspace in [from, toExclusive), including tombstones. */
    EntryIterator iterator(
            int keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        List<EntryIterator> iterators = new ArrayList<>();
        // A full scan would evict the working set from the block cache.
        boolean fillCache = from != null || toExclusive != null;
        boolean includeOlder =
                addMemTableIterator(iterators, memtable, keyspace, from, toExclusive, descending);
        for (int i = 0; includeOlder && i < frozen.size(); i++) {
            includeOlder =
                    addMemTableIterator(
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
            includeOlder = !table.hasKeyspaceTombstone(keyspace);
        }
        return iterators.isEmpty()
                ? EntryIterator.EMPTY
                : EntryIterator.merge(iterators, descending);
    }

    /**
     * Adds an iterator over the memtable, and returns false if the memtable shadows all older
     * layers.
     */
    private static boolean addMemTableIterator(
            List<EntryIterator> iterators,
            MemTable memtable,
            int keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        if (memtable.tree(keyspace).size() > 0) {
            iterators.add(
                    EntryIterator.of(
                            memtable.tree(keyspace).iterator(from, toExclusive, descending)));
        }
        return !memtable.hasKeyspaceTombstone(keyspace);
    }

    long memtableFileBytes() {
        long sum = memtable.fileBytes();
        for (FrozenMemTable frozenMemtable : frozen) sum += frozenMemtable.memtable.fileBytes();
        return sum;
    }

    /** Returns the memory usage of the active memtable. */
    long memoryBytes() {
        return memoryBytes(memtable, slab);
    }

    private static long memoryBytes(MemTable memtable, Slab slab) {
        return Math.max(memtable.memoryBytes(), slab.storedBytes());
    }

    long frozenMemoryBytes() {
        long sum = 0;
        for (FrozenMemTable frozenMemtable : frozen) sum += frozenMemtable.memoryBytes();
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
