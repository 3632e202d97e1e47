package io.quorate.engine.state.schema;

import io.quorate.engine.state.model.KeyValue;

/**
 * Encodes and decodes the records of {@link Keyspaces#KEY}, for tools that import or export a state
 * store.
 */
public final class KeyRecords {
    private KeyRecords() {}

    /**
     * Returns the main revision of a record key.
     *
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if the key is not a
     *     revision
     */
    public static long revision(byte[] revisionKey) {
        return RevisionKey.mainRevision(revisionKey);
    }

    /** Returns whether a record key marks a deletion. */
    public static boolean isTombstone(byte[] revisionKey) {
        return RevisionKey.isTombstone(revisionKey);
    }

    /** Returns the record key of the first put of a revision. */
    public static byte[] revisionKey(long revision) {
        return RevisionKey.of(revision, 0, false);
    }

    /**
     * Returns the record key of a put.
     *
     * @param sub the sub revision, which numbers the changes within a revision from 0
     */
    public static byte[] revisionKey(long revision, long sub) {
        return RevisionKey.of(revision, sub, false);
    }

    /** Encodes a key-value as an {@code mvccpb.KeyValue}. */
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
     * Decodes a record.
     *
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if it is not an {@code
     *     mvccpb.KeyValue}
     */
    public static KeyValue decode(byte[] record) {
        return KeyValueCodec.decode(record);
    }
}
