package io.quorate.engine.v2store;

/** Takes the rows that a change writes, in order. Together they are the whole tree. */
public interface V2RecordSink {
    /** For a tree that is not to be kept. */
    V2RecordSink DISCARD =
            new V2RecordSink() {
                @Override
                public void put(Table table, byte[] key, byte[] record) {}

                @Override
                public void delete(Table table, byte[] key) {}
            };

    void put(Table table, byte[] key, byte[] record);

    void delete(Table table, byte[] key);

    /** Rows of one kind, by keys that are unique among them and have no more than 1 KiB. */
    enum Table {
        NODES,
        /** The last changes; there are never more than a thousand. */
        EVENTS
    }
}
