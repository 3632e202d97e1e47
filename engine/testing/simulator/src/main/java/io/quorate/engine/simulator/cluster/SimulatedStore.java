package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.spi.storage.ByteTree;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** The state store of one incarnation, backed by the versions that its disk can recover. */
final class SimulatedStore implements StateStore {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final VirtualDisk disk;
    private boolean installing;

    SimulatedStore(VirtualDisk disk) {
        this.disk = disk;
    }

    /**
     * An immutable version of the state, as of one commit.
     *
     * @param hash a hash of all records, independent of the order of the writes
     */
    record Root(LogPosition applied, ByteTree<byte[]>[] spaces, long hash) {
        static final Root EMPTY = new Root(LogPosition.NONE, spaces(0), 0);

        @SuppressWarnings({"unchecked", "rawtypes"})
        private static ByteTree<byte[]>[] spaces(int length) {
            ByteTree<byte[]>[] spaces = new ByteTree[length];
            Arrays.fill(spaces, ByteTree.<byte[]>empty());
            return spaces;
        }

        private ByteTree<byte[]> space(int id) {
            return id < spaces.length ? spaces[id] : ByteTree.empty();
        }

        private Root with(WriteBatch batch, LogPosition position) {
            Editor editor = new Editor(this);
            for (WriteBatch.Op op : batch.ops()) {
                switch (op) {
                    case WriteBatch.Put(var space, var key, var value) ->
                            editor.put(space, key, value);
                    case WriteBatch.Delete(var space, var key) -> editor.delete(space, key);
                    case WriteBatch.Clear(var space) -> editor.clear(space);
                }
            }
            return editor.build(position);
        }
    }

    private static final class Editor {
        private ByteTree<byte[]>[] spaces;
        private ByteTree.Editor<byte[]>[] editors;
        private long hash;

        @SuppressWarnings({"unchecked", "rawtypes"})
        private Editor(Root from) {
            spaces = from.spaces;
            editors = new ByteTree.Editor[spaces.length];
            hash = from.hash;
        }

        private ByteTree.Editor<byte[]> editor(int id) {
            if (id >= spaces.length) {
                ByteTree<byte[]>[] larger = Root.spaces(id + 1);
                System.arraycopy(spaces, 0, larger, 0, spaces.length);
                spaces = larger;
                editors = Arrays.copyOf(editors, id + 1);
            }
            if (editors[id] == null) {
                editors[id] = spaces[id].edit();
            }
            return editors[id];
        }

        private void put(Keyspace space, byte[] key, byte[] value) {
            byte[] old = editor(space.id()).put(key, value);
            if (old != null) {
                hash -= hash(space.id(), key, old);
            }
            hash += hash(space.id(), key, value);
        }

        private void delete(Keyspace space, byte[] key) {
            byte[] old = editor(space.id()).remove(key);
            if (old != null) {
                hash -= hash(space.id(), key, old);
            }
        }

        private void clear(Keyspace space) {
            ByteTree.RangeIterator<byte[]> walk =
                    editor(space.id()).build().iterator(null, null, false);
            while (walk.next()) {
                hash -= hash(space.id(), walk.key(), walk.value());
            }
            spaces = spaces.clone();
            spaces[space.id()] = ByteTree.empty();
            editors[space.id()] = null;
        }

        private Root build(LogPosition position) {
            ByteTree<byte[]>[] result = spaces.clone();
            for (int id = 0; id < result.length; id++) {
                if (editors[id] != null) {
                    result[id] = editors[id].build();
                }
            }
            return new Root(position, result, hash);
        }

        /**
         * Hashes one record. The bits are mixed thoroughly so that sums over similar records do not
         * cancel out.
         */
        private static long hash(int space, byte[] key, byte[] value) {
            long hash = (31L * space + Arrays.hashCode(key)) << 32 ^ Arrays.hashCode(value);
            hash = (hash ^ hash >>> 33) * 0xff51afd7ed558ccdL;
            hash = (hash ^ hash >>> 33) * 0xc4ceb9fe1a85ec53L;
            return hash ^ hash >>> 33;
        }
    }

    /** Returns the hash of all records. */
    long hash() {
        return disk.state().hash;
    }

    @Override
    public LogPosition applied() {
        return disk.state().applied;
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
        disk.requireSpace();
        disk.commit(disk.state().with(batch, position));
        return durability == Durability.SYNC ? disk.flushState() : DONE;
    }

    @Override
    public ReadView view() {
        return new View(disk.state());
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
        private final Editor editor = new Editor(Root.EMPTY);
        private boolean open = true;

        private Installer(LogPosition position) {
            this.position = position;
        }

        @Override
        public void put(Keyspace space, byte[] key, byte[] value) {
            editor.put(space, key, value);
        }

        @Override
        public void prepare() {
            disk.requireSpace();
        }

        @Override
        public void commit() {
            disk.install(editor.build(position));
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
        private @Nullable Root root;

        private View(Root root) {
            this.root = root;
        }

        private Root open() {
            if (root == null) {
                throw new StorageException.ClosedException("view of a simulated state");
            }
            return root;
        }

        @Override
        public LogPosition applied() {
            return open().applied;
        }

        @Override
        public byte @Nullable [] get(Keyspace space, byte[] key) {
            return open().space(space.id()).get(key);
        }

        @Override
        public Cursor cursor(
                Keyspace space,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            ByteTree.RangeIterator<byte[]> walk =
                    open().space(space.id()).iterator(from, toExclusive, descending);
            return new Cursor() {
                @Override
                public boolean next() {
                    open();
                    return walk.next();
                }

                @Override
                public byte[] key() {
                    return walk.key();
                }

                @Override
                public byte[] value() {
                    return walk.value();
                }

                @Override
                public void close() {
                    // There is nothing to release.
                }
            };
        }

        @Override
        public void close() {
            root = null;
        }
    }
}
