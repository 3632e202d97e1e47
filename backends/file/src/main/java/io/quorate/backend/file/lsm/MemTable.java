package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.ByteTree;
import io.quorate.spi.storage.Keyspace;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.BitSet;

/**
 * The changes that have not been flushed to an SSTable. Immutable; an {@link Editor} creates the
 * next version. A deleted key is stored as a {@link MemTableValue#TOMBSTONE}, which shadows older
 * layers. A cleared keyspace shadows all of its entries in older layers.
 */
final class MemTable {
    /**
     * The sentinel value of a deleted key. It is compared by identity, to distinguish it from an
     * empty value.
     */
    static final byte[] TOMBSTONE = new byte[0];

    /** Approximate memory overhead per entry. */
    private static final int ENTRY_MEMORY_BYTES = 64;

    static final MemTable EMPTY = new MemTable(emptyTrees(0), new BitSet(), 0, 0);

    private final ByteTree<MemTableValue>[] trees; // indexed by keyspace ID
    private final BitSet cleared;
    private final long bytes;
    private final long entries;

    private MemTable(ByteTree<MemTableValue>[] trees, BitSet cleared, long bytes, long entries) {
        this.trees = trees;
        this.cleared = cleared;
        this.bytes = bytes;
        this.entries = entries;
    }

    /** Returns the approximate size of this memtable as an SSTable. */
    long fileBytes() {
        return bytes;
    }

    /** Returns the approximate memory usage in bytes. */
    long memoryBytes() {
        return bytes + entries * ENTRY_MEMORY_BYTES;
    }

    boolean isEmpty() {
        return entries == 0 && cleared.isEmpty();
    }

    int keyspaceCount() {
        return Math.max(trees.length, cleared.length());
    }

    boolean isCleared(int keyspace) {
        return cleared.get(keyspace);
    }

    ByteTree<MemTableValue> tree(int keyspace) {
        return keyspace < trees.length ? trees[keyspace] : ByteTree.empty();
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static ByteTree<MemTableValue>[] emptyTrees(int length) {
        ByteTree<MemTableValue>[] created = new ByteTree[length];
        Arrays.fill(created, ByteTree.<MemTableValue>empty());
        return created;
    }

    /** Derives a new memtable from an existing one. */
    static final class Editor {
        private final ByteTree<MemTableValue>[] baseTrees;
        private final BitSet cleared;
        private final Slab slab;
        private ByteTree.Editor<MemTableValue>[] editors;
        private long bytes;
        private long entries;

        /**
         * @param slab stores the values; readers of the new memtable must retain it
         */
        @SuppressWarnings({"unchecked", "rawtypes"})
        Editor(MemTable base, Slab slab) {
            this.slab = slab;
            baseTrees = base.trees;
            cleared = (BitSet) base.cleared.clone();
            bytes = base.bytes;
            entries = base.entries;
            editors = new ByteTree.Editor[baseTrees.length];
        }

        /** Returns the value or a tombstone, or null if this memtable has no entry for the key. */
        @Nullable MemTableValue get(Keyspace keyspace, byte[] key) {
            return editor(keyspace).get(key);
        }

        boolean isCleared(Keyspace keyspace) {
            return cleared.get(keyspace.id());
        }

        void put(Keyspace keyspace, byte[] key, byte[] value) {
            put(keyspace, key, slab.store(value));
        }

        void delete(Keyspace keyspace, byte[] key) {
            put(keyspace, key, MemTableValue.TOMBSTONE);
        }

        private void put(Keyspace keyspace, byte[] key, MemTableValue value) {
            MemTableValue old = editor(keyspace).put(key, value);
            bytes += value.length();
            if (old != null) {
                bytes -= old.length();
            } else {
                bytes += key.length + DataBlock.ENTRY_OVERHEAD_BYTES;
                entries++;
            }
        }

        /** Removes a key that no older layer contains, and that therefore needs no tombstone. */
        void removeWithoutTombstone(Keyspace keyspace, byte[] key) {
            MemTableValue old = editor(keyspace).remove(key);
            if (old == null) return;
            bytes -= key.length + old.length() + DataBlock.ENTRY_OVERHEAD_BYTES;
            entries--;
        }

        void clear(Keyspace keyspace) {
            ByteTree.RangeIterator<MemTableValue> iterator =
                    editor(keyspace).build().iterator(null, null, false);
            while (iterator.next()) {
                bytes -=
                        iterator.key().length
                                + iterator.value().length()
                                + DataBlock.ENTRY_OVERHEAD_BYTES;
                entries--;
            }
            editors[keyspace.id()] = ByteTree.<MemTableValue>empty().edit();
            cleared.set(keyspace.id());
        }

        MemTable build() {
            ByteTree<MemTableValue>[] trees = Arrays.copyOf(baseTrees, editors.length);
            for (int i = 0; i < editors.length; i++) {
                if (editors[i] != null) trees[i] = editors[i].build();
                else if (trees[i] == null) trees[i] = ByteTree.empty();
            }
            return new MemTable(trees, cleared, bytes, entries);
        }

        private ByteTree.Editor<MemTableValue> editor(Keyspace keyspace) {
            int id = keyspace.id();
            if (id >= editors.length) editors = Arrays.copyOf(editors, id + 1);
            if (editors[id] == null) {
                ByteTree<MemTableValue> tree =
                        id < baseTrees.length ? baseTrees[id] : ByteTree.empty();
                editors[id] = tree.edit();
            }
            return editors[id];
        }
    }
}
