package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.iterable;

import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;

import jetbrains.exodus.ByteIterable;
import jetbrains.exodus.env.Cursor;
import jetbrains.exodus.env.Transaction;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/** Applies changes to the state within one transaction, and tracks the size of the live data. */
final class StateWriter {
    private static final int CLEAR_BATCH_SIZE = 1000;

    private final XodusDatabase database;
    private final Transaction transaction;
    private long liveBytes;
    private long nextBlobId;

    StateWriter(XodusDatabase database, Transaction transaction, StateMetadata before) {
        this.database = database;
        this.transaction = transaction;
        liveBytes = before.liveBytes();
        nextBlobId = before.nextBlobId();
    }

    /**
     * Returns the Xodus key for a key. All keyspaces share one store, so it is prefixed with the
     * keyspace ID.
     */
    static ByteIterable key(Keyspace keyspace, byte[] key) {
        byte[] stored = new byte[1 + key.length];
        stored[0] = (byte) keyspace.id();
        System.arraycopy(key, 0, stored, 1, key.length);
        return iterable(stored);
    }

    void apply(WriteBatch batch) {
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(var keyspace, var key, var value) ->
                        put(key(keyspace, key), value);
                case WriteBatch.Delete(var keyspace, var key) -> delete(key(keyspace, key));
                case WriteBatch.Clear(var keyspace) -> clear(keyspace);
            }
        }
    }

    void put(ByteIterable key, byte[] value) {
        releaseOldValue(key, database.data().get(transaction, key));
        ChunkedValues values = database.values();
        long blobId = values.isChunked(value) ? nextBlobId++ : 0;
        database.data().put(transaction, key, values.encode(transaction, value, blobId));
        liveBytes += key.getLength() - 1 + value.length;
    }

    private void delete(ByteIterable key) {
        ByteIterable old = database.data().get(transaction, key);
        if (old == null) return;
        releaseOldValue(key, old);
        database.data().delete(transaction, key);
    }

    private void releaseOldValue(ByteIterable key, @Nullable ByteIterable old) {
        if (old == null) return;
        liveBytes -= key.getLength() - 1 + database.values().length(old);
        database.values().deleteChunks(transaction, old);
    }

    private void clear(Keyspace keyspace) {
        List<ByteIterable> keys;
        do {
            keys = firstKeys(keyspace);
            keys.forEach(this::delete);
        } while (keys.size() == CLEAR_BATCH_SIZE);
    }

    private List<ByteIterable> firstKeys(Keyspace keyspace) {
        List<ByteIterable> keys = new ArrayList<>();
        try (Cursor cursor = database.data().openCursor(transaction)) {
            boolean found = cursor.getSearchKeyRange(key(keyspace, new byte[0])) != null;
            while (found && keys.size() < CLEAR_BATCH_SIZE) {
                byte[] key = XodusDatabase.bytes(cursor.getKey());
                if (key[0] != (byte) keyspace.id()) break;
                keys.add(iterable(key));
                found = cursor.getNext();
            }
        }
        return keys;
    }

    /** Writes the log position and the counters. This is the last step of a transaction. */
    StateMetadata finish(LogPosition position) {
        StateMetadata after = new StateMetadata(position, liveBytes, nextBlobId);
        after.write(database, transaction);
        return after;
    }
}
