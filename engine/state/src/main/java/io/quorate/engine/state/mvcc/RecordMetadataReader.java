package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.spi.storage.Cursor;

/** Reads all fields of stored records except their values. Not thread-safe. */
final class RecordMetadataReader {
    /** Enough for the fields that precede the value, if the key has up to about 100 bytes. */
    private static final int PREFIX_BYTES = 128;

    /** Enough for the lease field, which follows the value. */
    private static final int SUFFIX_BYTES = 16;

    private final KeyValueCodec codec;
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final byte[] suffix = new byte[SUFFIX_BYTES];

    /** Creates a reader that leaves the fields of each record in {@code codec}. */
    RecordMetadataReader(KeyValueCodec codec) {
        this.codec = codec;
    }

    /** Parses the cursor's current record, and returns its length in bytes. */
    int read(Cursor cursor) {
        int length = cursor.readValuePrefixAndSuffix(prefix, suffix);
        if (!codec.readPrefixAndSuffix(prefix, suffix, length)) codec.read(cursor.value());
        return length;
    }
}
