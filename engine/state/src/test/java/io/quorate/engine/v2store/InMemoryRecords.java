package io.quorate.engine.v2store;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;

/** Keeps the records of a v2 store in memory, as a state store would. */
final class InMemoryRecords implements V2RecordSink {
    private final Map<Table, TreeMap<byte[], byte[]>> tables = new EnumMap<>(Table.class);

    InMemoryRecords() {
        for (Table table : Table.values()) {
            tables.put(table, new TreeMap<>(Arrays::compareUnsigned));
        }
    }

    @Override
    public void put(Table table, byte[] key, byte[] record) {
        tables.get(table).put(key, record);
    }

    @Override
    public void delete(Table table, byte[] key) {
        if (tables.get(table).remove(key) == null) {
            throw new AssertionError("deleted a record that does not exist");
        }
    }

    TreeMap<byte[], byte[]> table(Table table) {
        return tables.get(table);
    }

    V2StoreLoader loader() {
        V2StoreLoader loader = new V2StoreLoader();
        tables.forEach((table, records) ->
                records.forEach((key, record) -> loader.add(table, key, record)));
        return loader;
    }
}
