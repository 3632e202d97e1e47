package io.quorate.engine.v2store;

/**
 * Receives the record changes of a v2 store, in order. The resulting records are sufficient to
 * rebuild the store.
 */
public interface V2RecordSink {
    /** A sink for a store that is not persisted. */
    V2RecordSink DISCARD =
            new V2RecordSink() {
                @Override
                public void put(Table table, byte[] key, byte[] record) {}

                @Override
                public void delete(Table table, byte[] key) {}
            };

    /** Adds or replaces a record. */
    void put(Table table, byte[] key, byte[] record);

    /** Deletes a record. */
    void delete(Table table, byte[] key);

    /** A set of records of one kind. Keys are unique within a table and have at most 1 KiB. */
    enum Table {
        NODES,
        /** The event history, which has at most 1000 records. */
        EVENTS
    }
}
