package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.WriteBatch;

import java.util.Arrays;

/** Applies a write batch to the memtable and updates the live-byte counts. */
final class BatchApplier {
    private final Version baseVersion;
    private final MemTable.Editor memtable;
    private long[] liveBytes;

    /**
     * Creates an applier for one batch.
     *
     * @param baseVersion the version to apply the batch to; the caller must hold a reference to its
     *     resources
     */
    BatchApplier(Version baseVersion) {
        this.baseVersion = baseVersion;
        memtable = new MemTable.Editor(baseVersion.memtable(), baseVersion.slab());
        long[] base = baseVersion.liveBytes();
        // Few of the 256 keyspaces are in use, and every commit makes this copy.
        int length = base.length;
        while (length > 0 && base[length - 1] == 0) length--;
        liveBytes = Arrays.copyOf(base, length);
    }

    void apply(WriteBatch batch) {
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(var keyspace, var key, var value) -> put(keyspace, key, value);
                case WriteBatch.Delete(var keyspace, var key) -> delete(keyspace, key);
                case WriteBatch.Clear(var keyspace) -> {
                    memtable.clear(keyspace);
                    if (keyspace.id() < liveBytes.length) liveBytes[keyspace.id()] = 0;
                }
            }
        }
    }

    MemTable memTable() {
        return memtable.build();
    }

    /** Returns the updated {@link Version#liveBytes()}, indexed by keyspace ID. */
    long[] liveBytes() {
        return liveBytes;
    }

    private void put(Keyspace keyspace, byte[] key, byte[] value) {
        // The tombstone sentinel is compared by identity. If the caller passes that array as an
        // empty value, store a different one so that the key is not deleted.
        byte[] storedValue = value == MemTable.TOMBSTONE ? new byte[0] : value;
        MemTableValue oldValue = memtable.put(keyspace, key, storedValue);
        int oldLength =
                oldValue == null
                        ? valueLengthInOlderLayers(keyspace, key)
                        : lengthOrAbsent(oldValue);
        addLiveBytes(
                keyspace,
                oldLength < 0
                        ? entryBytes(key, storedValue.length)
                        : storedValue.length - oldLength);
    }

    private void delete(Keyspace keyspace, byte[] key) {
        MemTableValue memtableValue = memtable.get(keyspace, key);
        if (memtableValue == MemTableValue.TOMBSTONE) return;
        int olderLayerLength = valueLengthInOlderLayers(keyspace, key);
        int oldLength = memtableValue == null ? olderLayerLength : memtableValue.length();
        if (oldLength < 0) return;
        addLiveBytes(keyspace, -entryBytes(key, oldLength));
        if (olderLayerLength >= 0) memtable.delete(keyspace, key);
        else memtable.removeWithoutTombstone(keyspace, key);
    }

    private void addLiveBytes(Keyspace keyspace, long bytes) {
        if (keyspace.id() >= liveBytes.length) {
            liveBytes = Arrays.copyOf(liveBytes, keyspace.id() + 1);
        }
        liveBytes[keyspace.id()] += bytes;
    }

    private static long entryBytes(byte[] key, int valueLength) {
        return (long) key.length + valueLength + DataBlock.ENTRY_OVERHEAD_BYTES;
    }

    /** Returns the length of the key's value below the memtable, or -1 if it has none. */
    private int valueLengthInOlderLayers(Keyspace keyspace, byte[] key) {
        if (memtable.hasKeyspaceTombstone(keyspace)) return -1;
        for (Version.FrozenMemTable frozenMemtable : baseVersion.frozen()) {
            MemTableValue memtableValue = frozenMemtable.memtable().tree(keyspace.id()).get(key);
            if (memtableValue != null) return lengthOrAbsent(memtableValue);
            if (frozenMemtable.memtable().hasKeyspaceTombstone(keyspace.id())) return -1;
        }
        SsTable.Entry entry = baseVersion.findInTables(keyspace.id(), key);
        return entry == null ? -1 : entry.valueLength();
    }

    private static int lengthOrAbsent(MemTableValue value) {
        return value == MemTableValue.TOMBSTONE ? -1 : value.length();
    }
}
