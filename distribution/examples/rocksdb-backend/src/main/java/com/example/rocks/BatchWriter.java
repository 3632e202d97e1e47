package com.example.rocks;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;

import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;

import java.util.Arrays;

/** Converts a batch to one RocksDB write, and tracks the size of the live data. */
final class BatchWriter implements AutoCloseable {
    private final RocksDatabase database;
    private final WriteBatchWithIndex indexedBatch = new WriteBatchWithIndex(true);
    private long liveBytes;

    BatchWriter(RocksDatabase database, CommitMetadata previousMetadata) {
        this.database = database;
        liveBytes = previousMetadata.liveBytes();
    }

    void apply(io.quorate.spi.storage.WriteBatch batch) {
        try {
            for (io.quorate.spi.storage.WriteBatch.Op op : batch.ops()) {
                switch (op) {
                    case io.quorate.spi.storage.WriteBatch.Put(var keyspace, var key, var value) ->
                            put(RocksStateStore.toStoredKey(keyspace, key), value);
                    case io.quorate.spi.storage.WriteBatch.Delete(var keyspace, var key) ->
                            delete(RocksStateStore.toStoredKey(keyspace, key));
                    case io.quorate.spi.storage.WriteBatch.Clear(var keyspace) -> clear(keyspace);
                }
            }
        } catch (RocksDBException e) {
            throw RocksDatabase.toStorageException("cannot buffer the batch", e);
        }
    }

    private void put(byte[] storedKey, byte[] value) throws RocksDBException {
        subtractLiveBytes(storedKey, currentValue(storedKey));
        indexedBatch.put(storedKey, value);
        liveBytes += storedKey.length - 2 + value.length;
    }

    private void delete(byte[] storedKey) throws RocksDBException {
        byte[] oldValue = currentValue(storedKey);
        if (oldValue == null) return;
        subtractLiveBytes(storedKey, oldValue);
        indexedBatch.delete(storedKey);
    }

    private byte[] currentValue(byte[] storedKey) throws RocksDBException {
        return indexedBatch.getFromBatchAndDB(database.rocks(), database.readOptions(), storedKey);
    }

    private void subtractLiveBytes(byte[] storedKey, byte[] oldValue) {
        if (oldValue != null) liveBytes -= storedKey.length - 2 + oldValue.length;
    }

    private void clear(Keyspace keyspace) throws RocksDBException {
        byte[] firstKey = RocksStateStore.toStoredKey(keyspace, new byte[0]);
        try (RocksIterator baseIterator = database.rocks().newIterator(database.readOptions());
                RocksIterator mergedIterator = indexedBatch.newIteratorWithBase(baseIterator)) {
            java.util.List<byte[]> keys = new java.util.ArrayList<>();
            for (mergedIterator.seek(firstKey); mergedIterator.isValid(); mergedIterator.next()) {
                byte[] storedKey = mergedIterator.key();
                if (!Arrays.equals(storedKey, 0, 2, firstKey, 0, 2)) break;
                keys.add(storedKey);
            }
            for (byte[] storedKey : keys) delete(storedKey);
        }
    }

    /** Writes the batch and its log position atomically. The changes are visible on return. */
    CommitMetadata write(LogPosition position) {
        CommitMetadata newMetadata = new CommitMetadata(position, liveBytes);
        try (org.rocksdb.WriteOptions options =
                new org.rocksdb.WriteOptions().setDisableWAL(true)) {
            indexedBatch.put(CommitMetadata.KEY, newMetadata.encode());
            database.rocks().write(options, indexedBatch);
            return newMetadata;
        } catch (RocksDBException e) {
            throw RocksDatabase.toStorageException("cannot write " + database.path(), e);
        }
    }

    @Override
    public void close() {
        indexedBatch.close();
    }
}
