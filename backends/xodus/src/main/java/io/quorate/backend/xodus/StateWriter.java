package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.toByteIterable;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.util.ArrayList;
import java.util.List;

/**
 * Applies changes to the state store within one transaction, and tracks the size of the live data.
 */
final class StateWriter {
    private static final int CLEAR_BATCH_SIZE = 1000;

    private final XodusDatabase database;
    private final Transaction transaction;
    private long liveBytes;
    private long nextBlobId;

    StateWriter(XodusDatabase database, Transaction transaction, StateMetadata previousMetadata) {
        this.database = database;
        this.transaction = transaction;
        liveBytes = previousMetadata.liveBytes();
        nextBlobId = previousMetadata.nextBlobId();
    }

    /**
     * Returns the Xodus key for a key. All keyspaces share one store, so it is prefixed with the
     * keyspace ID.
     */
    static ByteIterable toXodusKey(Keyspace keyspace, byte[] key) {
        byte[] prefixedKey = new byte[1 + key.length];
        prefixedKey[0] = (byte) keyspace.id();
        System.arraycopy(key, 0, prefixedKey, 1, key.length);
        return toByteIterable(prefixedKey);
    }

    void apply(WriteBatch batch) {
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(var keyspace, var key, var value) ->
                        put(toXodusKey(keyspace, key), value);
                case WriteBatch.Delete(var keyspace, var key) -> delete(toXodusKey(keyspace, key));
                case WriteBatch.Clear(var keyspace) -> clear(keyspace);
            }
        }
    }

    private void put(ByteIterable key, byte[] value) {
        ByteIterable storedValue = addValue(key, value);
        // Most keys are new, and then one search is enough.
        if (database.dataStore().add(transaction, key, storedValue)) return;
        releaseOldValue(key, database.dataStore().get(transaction, key));
        database.dataStore().put(transaction, key, storedValue);
    }

    /** Adds a key that is greater than all stored keys, which needs no search. */
    void append(ByteIterable key, byte[] value) {
        database.dataStore().putRight(transaction, key, addValue(key, value));
    }

    /** Accounts for a new value, and returns its stored form. */
    private ByteIterable addValue(ByteIterable key, byte[] value) {
        ChunkedValues values = database.chunkedValues();
        long blobId = values.isChunked(value) ? nextBlobId++ : 0;
        liveBytes += key.getLength() - 1 + value.length;
        return values.encode(transaction, value, blobId);
    }

    private void delete(ByteIterable key) {
        ByteIterable oldValue = database.dataStore().get(transaction, key);
        if (oldValue == null) return;
        releaseOldValue(key, oldValue);
        database.dataStore().delete(transaction, key);
    }

    private void releaseOldValue(ByteIterable key, @Nullable ByteIterable oldValue) {
        if (oldValue == null) return;
        liveBytes -= key.getLength() - 1 + database.chunkedValues().length(oldValue);
        database.chunkedValues().deleteChunks(transaction, oldValue);
    }

    private void clear(Keyspace keyspace) {
        List<ByteIterable> keys;
        do {
            keys = nextKeysToClear(keyspace);
            keys.forEach(this::delete);
        } while (keys.size() == CLEAR_BATCH_SIZE);
    }

    private List<ByteIterable> nextKeysToClear(Keyspace keyspace) {
        List<ByteIterable> keys = new ArrayList<>();
        try (Cursor cursor = database.dataStore().openCursor(transaction)) {
            boolean found = cursor.getSearchKeyRange(toXodusKey(keyspace, new byte[0])) != null;
            while (found && keys.size() < CLEAR_BATCH_SIZE) {
                byte[] key = XodusDatabase.toByteArray(cursor.getKey());
                if (key[0] != (byte) keyspace.id()) break;
                keys.add(toByteIterable(key));
                found = cursor.getNext();
            }
        }
        return keys;
    }

    /** Writes the log position and the counters. This is the last step of a transaction. */
    StateMetadata finish(LogPosition position) {
        StateMetadata newMetadata = new StateMetadata(position, liveBytes, nextBlobId);
        newMetadata.write(database, transaction);
        return newMetadata;
    }
}
