package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.toByteArray;
import static io.quorate.backend.xodus.XodusDatabase.toByteIterable;

import io.quorate.spi.storage.LogPosition;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.nio.ByteBuffer;

/**
 * The metadata that is committed atomically with each batch.
 *
 * @param applied the log position of the batch
 * @param liveBytes the total size of all keys and values
 * @param nextBlobId the ID for the next chunked value
 */
record StateMetadata(LogPosition applied, long liveBytes, long nextBlobId) {
    static final StateMetadata EMPTY = new StateMetadata(LogPosition.NONE, 0, 1);
    private static final ByteIterable KEY = toByteIterable(new byte[] {1});

    static StateMetadata read(XodusDatabase database, Transaction transaction) {
        ByteIterable storedValue = database.metaStore().get(transaction, KEY);
        if (storedValue == null) return EMPTY;
        ByteBuffer value = ByteBuffer.wrap(toByteArray(storedValue));
        LogPosition applied = new LogPosition(value.getLong(), value.getLong());
        return new StateMetadata(applied, value.getLong(), value.getLong());
    }

    void write(XodusDatabase database, Transaction transaction) {
        ByteBuffer value = ByteBuffer.allocate(32);
        value.putLong(applied.index())
                .putLong(applied.term())
                .putLong(liveBytes)
                .putLong(nextBlobId);
        database.metaStore().put(transaction, KEY, toByteIterable(value.array()));
    }
}
