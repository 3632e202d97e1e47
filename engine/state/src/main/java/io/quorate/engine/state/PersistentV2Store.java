package io.quorate.engine.state;

import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreLoader;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

/**
 * Connects the in-memory v2 store to the state store: it loads the v2 records from a view, and adds
 * changes to the write batch. Confined to the apply thread.
 */
final class PersistentV2Store {
    private final V2Store store;

    PersistentV2Store(ReadView view) {
        store = new V2Store();
        reloadFrom(view);
    }

    /**
     * Replaces the content of the v2 store with that of a view. Existing v2 watches are kept.
     *
     * @throws StorageException.CorruptionException if the records are not a valid v2 store
     */
    void reloadFrom(ReadView view) {
        try {
            store.reload(loader -> addRecords(view, loader));
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "the v2 store is corrupt ("
                            + e.getMessage()
                            + "); restore this member from a snapshot or from its peers",
                    e);
        }
    }

    private static void addRecords(ReadView view, V2StoreLoader loader) {
        for (V2RecordSink.Table table : V2RecordSink.Table.values()) {
            try (Cursor cursor = view.cursor(keyspace(table), null, null, false)) {
                while (cursor.next()) loader.add(table, cursor.key(), cursor.value());
            }
        }
    }

    V2Store store() {
        return store;
    }

    V2Result apply(V2Command command, WriteBatch batch) {
        return store.apply(command, new BatchSink(batch));
    }

    void recordClusterChange(WriteBatch batch) {
        store.recordClusterChange(new BatchSink(batch));
    }

    void skipTo(long index, WriteBatch batch) {
        store.skipTo(index, new BatchSink(batch));
    }

    void resetIfEmpty(WriteBatch batch) {
        store.resetIfEmpty(new BatchSink(batch));
    }

    private static Keyspace keyspace(V2RecordSink.Table table) {
        return switch (table) {
            case NODES -> Keyspaces.V2_NODES;
            case EVENTS -> Keyspaces.V2_EVENTS;
        };
    }

    private record BatchSink(WriteBatch batch) implements V2RecordSink {
        @Override
        public void put(Table table, byte[] key, byte[] record) {
            batch.put(keyspace(table), key, record);
        }

        @Override
        public void delete(Table table, byte[] key) {
            batch.delete(keyspace(table), key);
        }
    }
}
