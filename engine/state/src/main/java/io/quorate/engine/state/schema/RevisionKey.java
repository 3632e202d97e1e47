package io.quorate.engine.state.schema;

import io.quorate.engine.state.index.IndexEntry;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * Encodes the key of an MVCC record as etcd does: the main revision as 8 big-endian bytes, {@code
 * _}, the sub revision as 8 big-endian bytes, and {@code t} for a tombstone. Keys therefore sort by
 * main revision and then by sub revision.
 */
public final class RevisionKey {
    static final int LENGTH = 17;

    private static final VarHandle BIG_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private RevisionKey() {}

    public static byte[] of(long mainRevision, long subRevision, boolean tombstone) {
        byte[] key = new byte[tombstone ? LENGTH + 1 : LENGTH];
        BIG_ENDIAN_LONG.set(key, 0, mainRevision);
        key[8] = '_';
        BIG_ENDIAN_LONG.set(key, 9, subRevision);
        if (tombstone) key[LENGTH] = 't';
        return key;
    }

    public static byte[] of(IndexEntry entry) {
        return of(entry.mainRevision, entry.subRevision(), entry.tombstone());
    }

    public static long mainRevision(byte[] key) {
        boolean validLength =
                key.length == LENGTH || (key.length == LENGTH + 1 && key[LENGTH] == 't');
        if (!validLength || key[8] != '_' || (long) BIG_ENDIAN_LONG.get(key, 0) < 0) {
            throw Keyspaces.corruption(
                    "keyspace key, record " + HexFormat.of().formatHex(key) + ": not a revision");
        }
        return (long) BIG_ENDIAN_LONG.get(key, 0);
    }

    public static long subRevision(byte[] key) {
        return (long) BIG_ENDIAN_LONG.get(key, 9);
    }

    public static boolean isTombstone(byte[] key) {
        return key.length > LENGTH;
    }
}
