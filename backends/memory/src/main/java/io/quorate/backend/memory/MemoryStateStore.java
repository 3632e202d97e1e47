package io.quorate.backend.memory;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ByteTree;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An in-memory state store. Each commit replaces the immutable {@link Root}, and a view holds a
 * reference to one root.
 */
final class MemoryStateStore implements StateStore {
    private static final CompletableFuture<Void> COMPLETED_FUTURE =
            CompletableFuture.completedFuture(null);

    private final Object commitLock = new Object();
    private volatile Root root = new Root(LogPosition.NONE, KeyspaceTrees.EMPTY);
    private volatile boolean closed;
    private final AtomicReference<MemorySnapshotInstaller> installer = new AtomicReference<>();

    private record Root(LogPosition applied, KeyspaceTrees keyspaces) {}

    @Override
    public LogPosition applied() {
        return currentRoot().applied;
    }

    @Override
    public LogPosition durableApplied() {
        return currentRoot().applied;
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        synchronized (commitLock) {
            Root oldRoot = currentRoot();
            if (position.index() < oldRoot.applied.index()) {
                throw new IllegalArgumentException(
                        "cannot commit at index "
                                + position.index()
                                + ": already at index "
                                + oldRoot.applied.index());
            }
            root = new Root(position, oldRoot.keyspaces.withBatch(batch));
        }
        return COMPLETED_FUTURE;
    }

    @Override
    public ReadView view() {
        return new View(currentRoot());
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        requireUsable();
        MemorySnapshotInstaller newInstaller = new MemorySnapshotInstaller(position);
        if (!installer.compareAndSet(null, newInstaller)) {
            throw new IllegalStateException("another snapshot installer is open; close it first");
        }
        return newInstaller;
    }

    /** Returns the approximate heap usage, because this store has no files. */
    @Override
    public long sizeOnDisk() {
        return currentRoot().keyspaces.bytes;
    }

    @Override
    public long sizeInUse() {
        return currentRoot().keyspaces.bytes;
    }

    @Override
    public long memoryBytes() {
        return sizeInUse();
    }

    @Override
    public void defragment() {
        requireUsable();
    }

    @Override
    public void verify() {
        requireUsable();
    }

    @Override
    public void close() {
        synchronized (commitLock) {
            closed = true;
            root = new Root(LogPosition.NONE, KeyspaceTrees.EMPTY);
        }
    }

    private Root currentRoot() {
        Root current = root;
        if (closed) throw new StorageException.ClosedException("in-memory state store");
        return current;
    }

    /** Throws whatever {@link #currentRoot} throws, for callers that do not need its result. */
    private void requireUsable() {
        currentRoot();
    }

    /** One tree per keyspace, indexed by keyspace ID, and their approximate heap usage. */
    private record KeyspaceTrees(ByteTree<byte[]>[] trees, long bytes) {
        private static final KeyspaceTrees EMPTY = new KeyspaceTrees(emptyTrees(0), 0);

        @SuppressWarnings({"unchecked", "rawtypes"})
        private static ByteTree<byte[]>[] emptyTrees(int length) {
            ByteTree<byte[]>[] trees = new ByteTree[length];
            Arrays.fill(trees, ByteTree.<byte[]>empty());
            return trees;
        }

        ByteTree<byte[]> tree(Keyspace keyspace) {
            return keyspace.id() < trees.length ? trees[keyspace.id()] : ByteTree.empty();
        }

        KeyspaceTrees withBatch(WriteBatch batch) {
            KeyspaceTreesEditor editor = new KeyspaceTreesEditor(this);
            for (WriteBatch.Op op : batch.ops()) {
                switch (op) {
                    case WriteBatch.Put(var keyspace, var key, var value) ->
                            editor.put(keyspace, key, value);
                    case WriteBatch.Delete(var keyspace, var key) -> editor.delete(keyspace, key);
                    case WriteBatch.Clear(var keyspace) -> editor.clear(keyspace);
                }
            }
            return editor.build();
        }
    }

    private static final class KeyspaceTreesEditor {
        /** Approximate size of the object headers and tree slots of one entry. */
        private static final int ENTRY_OVERHEAD_BYTES = 48;

        private ByteTree<byte[]>[] trees;
        private ByteTree.Editor<byte[]>[] editors;
        private long bytes;

        @SuppressWarnings({"unchecked", "rawtypes"})
        KeyspaceTreesEditor(KeyspaceTrees from) {
            trees = from.trees;
            bytes = from.bytes;
            editors = new ByteTree.Editor[trees.length];
        }

        void put(Keyspace keyspace, byte[] key, byte[] value) {
            byte[] oldValue = editor(keyspace).put(key, value);
            bytes += value.length;
            bytes += oldValue == null ? key.length + ENTRY_OVERHEAD_BYTES : -oldValue.length;
        }

        void delete(Keyspace keyspace, byte[] key) {
            byte[] oldValue = editor(keyspace).remove(key);
            if (oldValue != null) bytes -= key.length + oldValue.length + ENTRY_OVERHEAD_BYTES;
        }

        void clear(Keyspace keyspace) {
            ByteTree.RangeIterator<byte[]> iterator =
                    editor(keyspace).build().iterator(null, null, false);
            while (iterator.next()) {
                bytes -= iterator.key().length + iterator.value().length + ENTRY_OVERHEAD_BYTES;
            }
            editors[keyspace.id()] = ByteTree.<byte[]>empty().edit();
        }

        KeyspaceTrees build() {
            ByteTree<byte[]>[] result = Arrays.copyOf(trees, editors.length);
            for (int i = 0; i < editors.length; i++) {
                if (editors[i] != null) result[i] = editors[i].build();
                else if (result[i] == null) result[i] = ByteTree.empty();
            }
            return new KeyspaceTrees(result, bytes);
        }

        private ByteTree.Editor<byte[]> editor(Keyspace keyspace) {
            int id = keyspace.id();
            if (id >= editors.length) editors = Arrays.copyOf(editors, id + 1);
            if (editors[id] == null) {
                ByteTree<byte[]> tree = id < trees.length ? trees[id] : ByteTree.empty();
                editors[id] = tree.edit();
            }
            return editors[id];
        }
    }

    private static final class View implements ReadView {
        private final LogPosition applied;
        private volatile @Nullable KeyspaceTrees keyspaces; // null once closed

        View(Root root) {
            applied = root.applied;
            keyspaces = root.keyspaces;
        }

        @Override
        public LogPosition applied() {
            return applied;
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            return currentTrees().tree(keyspace).get(key);
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            ByteTree<byte[]> tree = currentTrees().tree(keyspace);
            return new TreeCursor(tree.iterator(from, toExclusive, descending));
        }

        @Override
        public void close() {
            keyspaces = null;
        }

        private KeyspaceTrees currentTrees() {
            KeyspaceTrees current = keyspaces;
            if (current == null) throw new StorageException.ClosedException("read view");
            return current;
        }

        private final class TreeCursor implements Cursor {
            private final ByteTree.RangeIterator<byte[]> iterator;

            TreeCursor(ByteTree.RangeIterator<byte[]> iterator) {
                this.iterator = iterator;
            }

            @Override
            public boolean next() {
                currentTrees();
                return iterator.next();
            }

            @Override
            public byte[] key() {
                return iterator.key();
            }

            @Override
            public byte[] value() {
                return iterator.value();
            }

            @Override
            public void close() {
                // The view owns all resources.
            }
        }
    }

    private final class MemorySnapshotInstaller implements SnapshotInstaller {
        private final LogPosition position;
        private final KeyspaceTreesEditor editor = new KeyspaceTreesEditor(KeyspaceTrees.EMPTY);
        private int lastKeyspaceId = -1;
        private byte[] lastKey = new byte[0];

        MemorySnapshotInstaller(LogPosition position) {
            this.position = position;
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            requireOpen();
            requireAscending(keyspace.id(), key);
            editor.put(keyspace, key, value);
        }

        @Override
        public void commit() {
            requireOpen();
            synchronized (commitLock) {
                MemoryStateStore.this.requireUsable();
                root = new Root(position, editor.build());
            }
            close();
        }

        @Override
        public void close() {
            installer.compareAndSet(this, null);
        }

        private void requireOpen() {
            if (installer.get() != this) throw new StorageException.ClosedException("install");
        }

        private void requireAscending(int id, byte[] key) {
            boolean isAscending =
                    id > lastKeyspaceId
                            || id == lastKeyspaceId && Arrays.compareUnsigned(key, lastKey) > 0;
            if (!isAscending) {
                throw new IllegalArgumentException(
                        "keyspace IDs and keys must be in ascending order");
            }
            lastKeyspaceId = id;
            lastKey = key;
        }
    }
}
