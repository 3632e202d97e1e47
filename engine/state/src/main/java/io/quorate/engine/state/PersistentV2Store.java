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

/** The tree of the v2 API with its rows in the store. Changed by the apply thread. */
final class PersistentV2Store {
    private final V2Store store;

    PersistentV2Store(ReadView view) {
        store = new V2Store();
        replace(view);
    }

    /**
     * Takes what a view holds. Watches of the tree stay.
     *
     * @throws StorageException.CorruptionException when that is no tree
     */
    void replace(ReadView view) {
        try {
            V2StoreLoader loader = new V2StoreLoader();
            for (V2RecordSink.Table table : V2RecordSink.Table.values()) {
                try (Cursor cursor = view.cursor(keyspace(table), null, null, false)) {
                    while (cursor.next()) loader.add(table, cursor.key(), cursor.value());
                }
            }
            store.replace(loader);
        } catch (IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "the keys of the v2 API are damaged ("
                            + e.getMessage()
                            + "); restore this member from a snapshot or from its peers",
                    e);
        }
    }

    V2Store store() {
        return store;
    }

    V2Result apply(V2Command command, WriteBatch batch) {
        return store.apply(command, new BatchSink(batch));
    }

    void countClusterChange(WriteBatch batch) {
        store.recordClusterChange(new BatchSink(batch));
    }

    void restartIfEmpty(WriteBatch batch) {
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
