package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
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

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** The state store of one incarnation, backed by the versions that its disk can recover. */
final class SimulatedStore implements StateStore {
    private static final CompletableFuture<Void> COMPLETED_FUTURE =
            CompletableFuture.completedFuture(null);

    private final VirtualDisk disk;
    private boolean installing;

    /** The number of snapshots that have replaced the state. */
    int installCount;

    SimulatedStore(VirtualDisk disk) {
        this.disk = disk;
    }

    /**
     * An immutable version of the state, as of one commit.
     *
     * @param hash a hash of all records, independent of the order of the writes
     */
    record StateVersion(LogPosition applied, ByteTree<byte[]>[] keyspaces, long hash) {
        static final StateVersion EMPTY = new StateVersion(LogPosition.NONE, emptyKeyspaces(0), 0);

        @SuppressWarnings({"unchecked", "rawtypes"})
        private static ByteTree<byte[]>[] emptyKeyspaces(int length) {
            ByteTree<byte[]>[] keyspaces = new ByteTree[length];
            Arrays.fill(keyspaces, ByteTree.<byte[]>empty());
            return keyspaces;
        }

        private ByteTree<byte[]> keyspace(int id) {
            return id < keyspaces.length ? keyspaces[id] : ByteTree.empty();
        }

        /** Returns the ID of the index checkpoint that this version refers to, or 0 for none. */
        long checkpointId() {
            byte[] ref = keyspace(Keyspaces.CHECKPOINT.id()).get(RevisionKey.of(0, 0, false));
            return ref == null ? 0 : ByteBuffer.wrap(ref).getLong();
        }

        private StateVersion withBatch(WriteBatch batch, LogPosition position) {
            Editor editor = new Editor(this);
            for (WriteBatch.Op op : batch.ops()) {
                switch (op) {
                    case WriteBatch.Put(var keyspace, var key, var value) ->
                            editor.put(keyspace, key, value);
                    case WriteBatch.Delete(var keyspace, var key) -> editor.delete(keyspace, key);
                    case WriteBatch.Clear(var keyspace) -> editor.clear(keyspace);
                }
            }
            return editor.build(position);
        }
    }

    private static final class Editor {
        private ByteTree<byte[]>[] keyspaces;
        private ByteTree.Editor<byte[]>[] editors;
        private long hash;

        @SuppressWarnings({"unchecked", "rawtypes"})
        private Editor(StateVersion from) {
            keyspaces = from.keyspaces;
            editors = new ByteTree.Editor[keyspaces.length];
            hash = from.hash;
        }

        private ByteTree.Editor<byte[]> editor(int id) {
            if (id >= keyspaces.length) {
                ByteTree<byte[]>[] grownKeyspaces = StateVersion.emptyKeyspaces(id + 1);
                System.arraycopy(keyspaces, 0, grownKeyspaces, 0, keyspaces.length);
                keyspaces = grownKeyspaces;
                editors = Arrays.copyOf(editors, id + 1);
            }
            if (editors[id] == null) {
                editors[id] = keyspaces[id].edit();
            }
            return editors[id];
        }

        private void put(Keyspace keyspace, byte[] key, byte[] value) {
            byte[] oldValue = editor(keyspace.id()).put(key, value);
            if (oldValue != null) {
                hash -= hash(keyspace.id(), key, oldValue);
            }
            hash += hash(keyspace.id(), key, value);
        }

        private void delete(Keyspace keyspace, byte[] key) {
            byte[] oldValue = editor(keyspace.id()).remove(key);
            if (oldValue != null) {
                hash -= hash(keyspace.id(), key, oldValue);
            }
        }

        private void clear(Keyspace keyspace) {
            ByteTree.RangeIterator<byte[]> iterator =
                    editor(keyspace.id()).build().iterator(null, null, false);
            while (iterator.next()) {
                hash -= hash(keyspace.id(), iterator.key(), iterator.value());
            }
            keyspaces = keyspaces.clone();
            keyspaces[keyspace.id()] = ByteTree.empty();
            editors[keyspace.id()] = null;
        }

        private StateVersion build(LogPosition position) {
            ByteTree<byte[]>[] result = keyspaces.clone();
            for (int id = 0; id < result.length; id++) {
                if (editors[id] != null) {
                    result[id] = editors[id].build();
                }
            }
            return new StateVersion(position, result, hash);
        }

        /**
         * Hashes one record. The bits are mixed thoroughly so that sums over similar records do not
         * cancel out.
         */
        private static long hash(int keyspace, byte[] key, byte[] value) {
            if (keyspace == Keyspaces.CHECKPOINT.id()) return 0; // not replicated
            long hash = (31L * keyspace + Arrays.hashCode(key)) << 32 ^ Arrays.hashCode(value);
            hash = (hash ^ hash >>> 33) * 0xff51afd7ed558ccdL;
            hash = (hash ^ hash >>> 33) * 0xc4ceb9fe1a85ec53L;
            return hash ^ hash >>> 33;
        }
    }

    /** Returns the hash of all records. */
    long hash() {
        return disk.currentState().hash;
    }

    @Override
    public LogPosition applied() {
        return disk.currentState().applied;
    }

    @Override
    public LogPosition durableApplied() {
        return disk.durableState().applied;
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        if (position.index() < applied().index()) {
            throw new InvariantViolationError("commit at " + position + " after " + applied());
        }
        if (disk.isInForcedStart()
                || (disk.currentState().equals(StateVersion.EMPTY)
                        && position.equals(LogPosition.NONE))) {
            // A start blocks on this commit, as it does on the initialization of the log.
            disk.install(disk.currentState().withBatch(batch, position));
            return COMPLETED_FUTURE;
        }
        disk.requireSpace();
        disk.commit(disk.currentState().withBatch(batch, position));
        return durability == Durability.SYNC ? disk.flushState() : COMPLETED_FUTURE;
    }

    @Override
    public ReadView view() {
        return new View(disk.currentState());
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        if (installing) {
            throw new IllegalStateException("another install is open");
        }
        installing = true;
        return new Installer(position);
    }

    @Override
    public long sizeOnDisk() {
        return 1 << 20;
    }

    @Override
    public long sizeInUse() {
        return 1 << 20;
    }

    @Override
    public void defragment() {
        // There is no space to reclaim.
    }

    @Override
    public void verify() {
        // In-memory data cannot be corrupted.
    }

    @Override
    public void close() {
        // The disk outlives the incarnation.
    }

    private final class Installer implements SnapshotInstaller {
        private final LogPosition position;
        private final Editor editor = new Editor(StateVersion.EMPTY);
        private boolean open = true;

        private Installer(LogPosition position) {
            this.position = position;
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            editor.put(keyspace, key, value);
        }

        @Override
        public void prepare() {
            disk.requireSpace();
        }

        @Override
        public void commit() {
            disk.install(editor.build(position));
            installCount++;
            close();
        }

        @Override
        public void close() {
            if (open) {
                open = false;
                installing = false;
            }
        }
    }

    private static final class View implements ReadView {
        private @Nullable StateVersion version;

        private View(StateVersion version) {
            this.version = version;
        }

        private StateVersion openVersion() {
            if (version == null) {
                throw new StorageException.ClosedException("view of a simulated state");
            }
            return version;
        }

        @Override
        public LogPosition applied() {
            return openVersion().applied;
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            return openVersion().keyspace(keyspace.id()).get(key);
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            ByteTree.RangeIterator<byte[]> iterator =
                    openVersion().keyspace(keyspace.id()).iterator(from, toExclusive, descending);
            return new Cursor() {
                @Override
                public boolean next() {
                    openVersion();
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
                    // There is nothing to release.
                }
            };
        }

        @Override
        public void close() {
            version = null;
        }
    }
}
