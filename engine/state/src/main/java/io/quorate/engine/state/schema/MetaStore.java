package io.quorate.engine.state.schema;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An in-memory copy of the {@code meta} keyspace, which holds the compaction progress and other
 * small records. The apply thread writes, and any thread reads.
 */
public final class MetaStore {
    /**
     * The index of the v2 store when auth was enabled. etcd has no such record, so it is excluded
     * from the hash.
     */
    public static final String AUTH_ENABLED_AT_KEY = "authEnabledAt";

    /**
     * Present from a restore until the restored cluster has raised its revision (ADR 57). The value
     * is that of {@link #pendingRestore}.
     */
    public static final String RESTORE_PENDING_KEY = "restorePending";

    /** The time at which the last restore was completed, in milliseconds since the epoch. */
    public static final String RESTORED_AT_KEY = "restoredAt";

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

    /**
     * Returns the value of {@link #RESTORE_PENDING_KEY}: a byte 1, followed by the minimum bump
     * unless that is 0.
     *
     * @param minBump the least amount by which the revision must rise
     */
    public static byte[] pendingRestore(long minBump) {
        return minBump == 0
                ? new byte[] {1}
                : ByteBuffer.allocate(1 + Long.BYTES).put((byte) 1).putLong(minBump).array();
    }

    /** Returns the minimum bump in a value of {@link #pendingRestore}. */
    public static long minBump(byte[] pendingRestore) {
        return pendingRestore.length > Long.BYTES ? ByteBuffer.wrap(pendingRestore).getLong(1) : 0;
    }

    /** Returns the revision stored under a name, or -1 if there is none. */
    public long revision(String name) {
        byte[] value = values.get(name);
        return value == null ? -1 : RevisionKey.mainRevision(value);
    }

    /** Returns the value stored under a name, or null if there is none. */
    public byte @Nullable [] get(String name) {
        return values.get(name);
    }

    public void put(String name, byte[] value, WriteBatch batch) {
        values.put(name, value);
        batch.put(Keyspaces.META, key(name), value);
    }

    public void remove(String name, WriteBatch batch) {
        values.remove(name);
        batch.delete(Keyspaces.META, key(name));
    }
}
