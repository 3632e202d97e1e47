package io.quorate.backend.xodus;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Installs a snapshot into a new environment, which a dedicated I/O thread writes. Files left
 * behind by a crash are deleted at the next open.
 */
final class XodusSnapshotInstaller implements SnapshotInstaller {
    private static final long BATCH_BYTES = 256 << 10;
    private static final int BATCH_ENTRIES = 1000;

    private final XodusStateStore store;
    private final LogPosition position;
    private final IoThread ioThread = new IoThread("quorate-state-install");
    private @Nullable BulkLoader loader; // created lazily
    private @Nullable StateMetadata preparedMetadata; // null until prepared
    private List<Entry> pendingEntries = new ArrayList<>();
    private long pendingBytes;
    private int lastKeyspaceId = -1;
    private byte[] lastKey = new byte[0];
    private boolean closed;

    private record Entry(ByteIterable key, byte[] value) {}

    XodusSnapshotInstaller(XodusStateStore store, LogPosition position) {
        this.store = store;
        this.position = position;
    }

    @Override
    public synchronized void put(Keyspace keyspace, byte[] key, byte[] value) {
        requireOpen();
        if (preparedMetadata != null) {
            throw new IllegalStateException("the snapshot is already prepared; commit it");
        }
        requireAscending(keyspace.id(), key);
        pendingEntries.add(new Entry(StateWriter.toXodusKey(keyspace, key), value));
        pendingBytes += key.length + value.length;
        if (pendingBytes >= BATCH_BYTES || pendingEntries.size() >= BATCH_ENTRIES) {
            ioThread.call(this::writePending);
        }
    }

    private Void writePending() {
        if (loader == null) loader = new BulkLoader(store.createDatabase());
        for (Entry entry : pendingEntries) loader.put(entry.key, entry.value);
        pendingEntries = new ArrayList<>();
        pendingBytes = 0;
        return null;
    }

    @Override
    public synchronized void prepare() {
        requireOpen();
        if (preparedMetadata != null) return;
        preparedMetadata =
                ioThread.call(() -> {
                    writePending();
                    return requireNonNull(loader).finish(position);
                });
    }

    @Override
    public synchronized void commit() {
        prepare();
        store.switchToDatabase(requireNonNull(loader).database(), requireNonNull(preparedMetadata));
        loader = null;
        markClosed();
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        BulkLoader abandonedLoader = loader;
        loader = null;
        try {
            if (abandonedLoader != null) {
                ioThread.call(() -> {
                    abandonedLoader.discard();
                    return null;
                });
            }
        } finally {
            markClosed();
        }
    }

    private void markClosed() {
        closed = true;
        ioThread.shutdown();
        store.endInstall();
    }

    private void requireOpen() {
        if (closed) throw new StorageException.ClosedException("install");
    }

    private void requireAscending(int keyspaceId, byte[] key) {
        boolean ascends =
                keyspaceId > lastKeyspaceId
                        || keyspaceId == lastKeyspaceId && Arrays.compareUnsigned(key, lastKey) > 0;
        if (!ascends) {
            throw new IllegalArgumentException("keyspace IDs and keys must be in ascending order");
        }
        lastKeyspaceId = keyspaceId;
        lastKey = key;
    }
}
