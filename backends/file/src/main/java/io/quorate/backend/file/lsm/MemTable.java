package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.toolkit.ByteTree;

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
    private static final int ENTRY_MEMORY_OVERHEAD_BYTES = 64;

    static final MemTable EMPTY = new MemTable(emptyTrees(0), new BitSet(), 0, 0);

    private final ByteTree<MemTableValue>[] trees; // indexed by keyspace ID
    private final BitSet clearedKeyspaces;
    private final long fileBytes;
    private final long entryCount;

    private MemTable(
            ByteTree<MemTableValue>[] trees,
            BitSet clearedKeyspaces,
            long fileBytes,
            long entryCount) {
        this.trees = trees;
        this.clearedKeyspaces = clearedKeyspaces;
        this.fileBytes = fileBytes;
        this.entryCount = entryCount;
    }

    /** Returns the approximate size of this memtable as an SSTable. */
    long fileBytes() {
        return fileBytes;
    }

    /** Returns the approximate memory usage in bytes. */
    long memoryBytes() {
        return fileBytes + entryCount * ENTRY_MEMORY_OVERHEAD_BYTES;
    }

    boolean isEmpty() {
        return entryCount == 0 && clearedKeyspaces.isEmpty();
    }

    boolean hasKeyspaceTombstone(int keyspace) {
        return clearedKeyspaces.get(keyspace);
    }

    ByteTree<MemTableValue> tree(int keyspace) {
        return keyspace < trees.length ? trees[keyspace] : ByteTree.empty();
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private static ByteTree<MemTableValue>[] emptyTrees(int length) {
        ByteTree<MemTableValue>[] newTrees = new ByteTree[length];
        Arrays.fill(newTrees, ByteTree.<MemTableValue>empty());
        return newTrees;
    }

    /** Derives a new memtable from an existing one. */
    static final class Editor {
        private final ByteTree<MemTableValue>[] baseTrees;
        private final BitSet clearedKeyspaces;
        private final Slab slab;
        private ByteTree.Editor<MemTableValue>[] editors;
        private long fileBytes;
        private long entryCount;

        /**
         * Creates an editor.
         *
         * @param slab stores the values; readers of the new memtable must retain it
         */
        @SuppressWarnings({"unchecked", "rawtypes"})
        Editor(MemTable base, Slab slab) {
            this.slab = slab;
            baseTrees = base.trees;
            clearedKeyspaces = (BitSet) base.clearedKeyspaces.clone();
            fileBytes = base.fileBytes;
            entryCount = base.entryCount;
            editors = new ByteTree.Editor[baseTrees.length];
        }

        /** Returns the value or a tombstone, or null if this memtable has no entry for the key. */
        @Nullable MemTableValue get(Keyspace keyspace, byte[] key) {
            return editor(keyspace).get(key);
        }

        boolean hasKeyspaceTombstone(Keyspace keyspace) {
            return clearedKeyspaces.get(keyspace.id());
        }

        /** Sets a value, and returns what {@link #get} would have returned before. */
        @Nullable MemTableValue put(Keyspace keyspace, byte[] key, byte[] value) {
            return put(keyspace, key, slab.store(value));
        }

        void delete(Keyspace keyspace, byte[] key) {
            put(keyspace, key, MemTableValue.TOMBSTONE);
        }

        private @Nullable MemTableValue put(Keyspace keyspace, byte[] key, MemTableValue value) {
            MemTableValue oldValue = editor(keyspace).put(key, value);
            fileBytes += value.length();
            if (oldValue != null) {
                fileBytes -= oldValue.length();
            } else {
                fileBytes += key.length + DataBlock.ENTRY_OVERHEAD_BYTES;
                entryCount++;
            }
            return oldValue;
        }

        /** Removes a key that no older layer contains, and that therefore needs no tombstone. */
        void removeWithoutTombstone(Keyspace keyspace, byte[] key) {
            MemTableValue oldValue = editor(keyspace).remove(key);
            if (oldValue == null) return;
            fileBytes -= key.length + oldValue.length() + DataBlock.ENTRY_OVERHEAD_BYTES;
            entryCount--;
        }

        void clear(Keyspace keyspace) {
            ByteTree.RangeIterator<MemTableValue> iterator =
                    editor(keyspace).build().iterator(null, null, false);
            while (iterator.next()) {
                fileBytes -=
                        iterator.key().length
                                + iterator.value().length()
                                + DataBlock.ENTRY_OVERHEAD_BYTES;
                entryCount--;
            }
            editors[keyspace.id()] = ByteTree.<MemTableValue>empty().edit();
            clearedKeyspaces.set(keyspace.id());
        }

        MemTable build() {
            ByteTree<MemTableValue>[] trees = Arrays.copyOf(baseTrees, editors.length);
            for (int i = 0; i < editors.length; i++) {
                if (editors[i] != null) trees[i] = editors[i].build();
                else if (trees[i] == null) trees[i] = ByteTree.empty();
            }
            return new MemTable(trees, clearedKeyspaces, fileBytes, entryCount);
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
