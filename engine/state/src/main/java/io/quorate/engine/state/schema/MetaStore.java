package io.quorate.engine.state.schema;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The keyspace of marks and small records beside the keys, wholly in the heap. */
public final class MetaStore {
    private final Map<String, byte[]> values = new ConcurrentHashMap<>();

    public MetaStore(ReadView view) {
        try (Cursor cursor = view.cursor(Keyspaces.META, null, null, false)) {
            while (cursor.next()) {
                values.put(
                        new String(cursor.key(), StandardCharsets.UTF_8), cursor.value().clone());
            }
        }
    }

    public static byte[] key(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }

    /** The revision stored under a name, -1 for none. */
    public long revision(String name) {
        byte[] value = values.get(name);
        return value == null ? -1 : RevisionKey.mainRevision(value);
    }

    /** The value or null. */
    public byte[] get(String name) {
        return values.get(name);
    }

    public void put(String name, byte[] value, WriteBatch batch) {
        values.put(name, value);
        batch.put(Keyspaces.META, key(name), value);
    }
}
