package io.quorate.engine.formats.bbolt;

import io.quorate.spi.storage.Cursor;

import java.io.IOException;

/**
 * The buckets, keys and values of a bbolt file. {@link BoltWriter} reads the content twice, and it
 * must be identical both times.
 */
@FunctionalInterface
public interface BoltContent {
    /** Passes all buckets and their entries to the sink, in order. */
    void writeTo(Sink sink) throws IOException;

    /**
     * Receives buckets in ascending order of name, and the keys of each bucket in ascending order.
     */
    interface Sink {
        /** Starts a bucket, to which the following entries belong. */
        void beginBucket(byte[] name) throws IOException;

        /**
         * Adds an entry. The arrays may be retained after the call, and must not be modified.
         *
         * @param key must not be empty
         */
        void put(byte[] key, byte[] value) throws IOException;

        /**
         * Adds the current entry of a cursor. A sink that only measures does not read the value.
         */
        default void put(Cursor cursor) throws IOException {
            put(cursor.key(), cursor.value());
        }
    }
}
