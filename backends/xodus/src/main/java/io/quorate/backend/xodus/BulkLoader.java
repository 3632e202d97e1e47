package io.quorate.backend.xodus;

import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;

import quorate.shaded.jetbrains.exodus.ByteIterable;

import java.util.ArrayList;
import java.util.List;

/**
 * Loads a complete state store into a new environment. It uses many transactions, because a single
 * one would have to fit on the heap. Must be used by one thread that is never interrupted.
 */
final class BulkLoader {
    private static final long BATCH_BYTES = 512 << 10;
    private static final int BATCH_ENTRIES = 2000;

    private final XodusDatabase database;
    private final List<Entry> batch = new ArrayList<>();
    private long batchBytes;
    private StateMetadata metadata = StateMetadata.EMPTY;

    private record Entry(ByteIterable key, byte[] value) {}

    BulkLoader(XodusDatabase database) {
        this.database = database;
    }

    XodusDatabase database() {
        return database;
    }

    /** Adds a record. Keys must be added in ascending order. */
    void put(ByteIterable key, byte[] value) {
        batch.add(new Entry(key, value));
        batchBytes += key.getLength() + value.length;
        if (batchBytes >= BATCH_BYTES || batch.size() >= BATCH_ENTRIES) apply(new WriteBatch());
    }

    /** Applies changes to keys that are lower than all that remain to be added. */
    void apply(WriteBatch changes) {
        flush(changes, LogPosition.NONE);
    }

    private void flush(WriteBatch changes, LogPosition position) {
        StateMetadata[] newMetadata = new StateMetadata[1];
        database.update(transaction -> {
            StateWriter writer = new StateWriter(database, transaction, metadata);
            for (Entry entry : batch) writer.append(entry.key, entry.value);
            writer.apply(changes);
            newMetadata[0] = writer.finish(position);
        });
        metadata = newMetadata[0];
        batch.clear();
        batchBytes = 0;
    }

    /** Writes the remaining entries and syncs the environment, which is not yet the active one. */
    StateMetadata finish(LogPosition position) {
        flush(new WriteBatch(), position);
        database.sync();
        return metadata;
    }

    /** Closes and deletes the environment. */
    void discard() {
        database.close();
        database.delete();
    }
}
