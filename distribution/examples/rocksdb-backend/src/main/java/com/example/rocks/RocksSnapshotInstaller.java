package com.example.rocks;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageException;

import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

import java.util.Arrays;

/** Installs a snapshot into a new database, in small write batches. */
final class RocksSnapshotInstaller implements SnapshotInstaller {
    private static final long BATCH_BYTES = 1 << 20;

    private final RocksStateStore store;
    private final RocksDatabase target;
    private final LogPosition position;
    private final WriteBatch batch = new WriteBatch();
    private long liveBytes;
    private int lastKeyspaceId = -1;
    private byte[] lastKey;
    private CommitMetadata preparedMetadata;
    private boolean closed;

    RocksSnapshotInstaller(RocksStateStore store, RocksDatabase target, LogPosition position) {
        this.store = store;
        this.target = target;
        this.position = position;
    }

    @Override
    public void put(Keyspace keyspace, byte[] key, byte[] value) {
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
            batch.put(RocksStateStore.key(keyspace, key), value);
        } catch (RocksDBException e) {
            throw RocksDatabase.translate("cannot buffer the snapshot", e);
        }
        liveBytes += key.length + value.length;
        if (batch.getDataSize() > BATCH_BYTES) write();
    }

    private void write() {
        try {
            target.write(batch);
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
    public void prepare() {
        requireOpen();
        if (preparedMetadata != null) return;
        CommitMetadata meta = new CommitMetadata(position, liveBytes);
        try {
            batch.put(CommitMetadata.KEY, meta.encode());
        } catch (RocksDBException e) {
            throw RocksDatabase.translate("cannot buffer the snapshot", e);
        }
        write();
        try {
            target.flush();
        } catch (StorageException e) {
            throw store.reportIfFatal(e);
        }
        preparedMetadata = meta;
    }

    @Override
    public void commit() {
        prepare();
        store.replace(target, preparedMetadata);
        markClosed();
    }

    @Override
    public void close() {
        if (closed) return;
        target.markForDeletion();
        target.release();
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
