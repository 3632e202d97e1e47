package com.example.rocks;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

import java.util.Arrays;

/**
 * Installs a snapshot into a new database, in small write batches. The methods are synchronized,
 * because closing the store closes the installer.
 */
final class RocksSnapshotInstaller implements SnapshotInstaller {
    private static final long BATCH_BYTES = 1 << 20;

    private final RocksStateStore store;
    private final RocksDatabase targetDatabase;
    private final LogPosition position;
    private final WriteBatch batch = new WriteBatch();
    private long liveBytes;
    private int lastKeyspaceId = -1;
    private byte[] lastKey;
    private CommitMetadata preparedMetadata;
    private boolean closed;

    RocksSnapshotInstaller(
            RocksStateStore store, RocksDatabase targetDatabase, LogPosition position) {
        this.store = store;
        this.targetDatabase = targetDatabase;
        this.position = position;
    }

    @Override
    public synchronized void put(Keyspace keyspace, byte[] key, byte[] value) {
        requireOpen();
        if (preparedMetadata != null) {
            throw new IllegalStateException("the snapshot is already prepared; commit it");
        }
        int id = keyspace.id();
        if (id < lastKeyspaceId
                || id == lastKeyspaceId && Arrays.compareUnsigned(key, lastKey) <= 0) {
            throw new IllegalArgumentException("keyspace IDs and keys must be in ascending order");
        }
        lastKeyspaceId = id;
        lastKey = key;
        try {
            batch.put(RocksStateStore.toStoredKey(keyspace, key), value);
        } catch (RocksDBException e) {
            throw RocksDatabase.toStorageException("cannot buffer the snapshot", e);
        }
        liveBytes += key.length + value.length;
        if (batch.getDataSize() > BATCH_BYTES) writeBatch();
    }

    private void writeBatch() {
        try {
            targetDatabase.write(batch);
        } catch (StorageException e) {
            throw store.reportIfFatal(e);
        }
        batch.clear();
    }

    /**
     * Flushes the new database, so that a full disk is detected while the snapshot can still be
     * rejected.
     */
    @Override
    public synchronized void prepare() {
        requireOpen();
        if (preparedMetadata != null) return;
        CommitMetadata metadata = new CommitMetadata(position, liveBytes);
        try {
            batch.put(CommitMetadata.KEY, metadata.encode());
        } catch (RocksDBException e) {
            throw RocksDatabase.toStorageException("cannot buffer the snapshot", e);
        }
        writeBatch();
        try {
            targetDatabase.flush();
        } catch (StorageException e) {
            throw store.reportIfFatal(e);
        }
        preparedMetadata = metadata;
    }

    @Override
    public synchronized void commit() {
        prepare();
        store.replace(targetDatabase, preparedMetadata);
        markClosed();
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        targetDatabase.markForDeletion();
        targetDatabase.release();
        markClosed();
    }

    private void markClosed() {
        closed = true;
        batch.close();
        store.endInstall();
    }

    private void requireOpen() {
        if (closed) throw new StorageException.ClosedException("install");
    }
}
