package io.quorate.engine.state.schema;

import io.quorate.engine.state.model.KeyValue;

/**
 * The rows of {@link Keyspaces#KEY}, for code that carries a state from one place to another
 * (DD-06).
 */
public final class KeyRecords {
    private KeyRecords() {}

    /**
     * Main revision in the key of a row.
     *
     * @throws io.quorate.spi.storage.StorageException.CorruptionException when it is not a revision
     */
    public static long revision(byte[] revisionKey) {
        return RevisionKey.mainRevision(revisionKey);
    }

    /** Whether the row deletes its key. */
    public static boolean isTombstone(byte[] revisionKey) {
        return RevisionKey.isTombstone(revisionKey);
    }

    /** The key of the first row of a revision. */
    public static byte[] revisionKey(long revision) {
        return RevisionKey.of(revision, 0, false);
    }

    /**
     * The key of a row that puts a key.
     *
     * @param sub tells the puts of one revision apart, from 0
     */
    public static byte[] revisionKey(long revision, long sub) {
        return RevisionKey.of(revision, sub, false);
    }

    /** The row of a key. */
    public static byte[] encode(KeyValue kv) {
        return KeyValueCodec.encode(
                kv.key(),
                kv.createRevision(),
                kv.modRevision(),
                kv.version(),
                kv.value(),
                kv.lease());
    }

    /**
     * What a row says.
     *
     * @throws io.quorate.spi.storage.StorageException.CorruptionException when it is not a KeyValue
     */
    public static KeyValue decode(byte[] record) {
        return KeyValueCodec.decode(record);
    }
}
