package com.example.rocks;

import io.quorate.spi.storage.LogPosition;

import java.nio.ByteBuffer;

/**
 * The metadata that is written atomically with each batch, under a key that sorts before all
 * others.
 *
 * @param applied the log position of the batch
 * @param liveBytes the total size of all keys and values
 */
record CommitMetadata(LogPosition applied, long liveBytes) {
    static final byte[] KEY = {0};
    static final CommitMetadata EMPTY = new CommitMetadata(LogPosition.NONE, 0);

    byte[] encode() {
        return ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(applied.index())
                .putLong(applied.term())
                .putLong(liveBytes)
                .array();
    }

    static CommitMetadata decode(byte[] encoded) {
        if (encoded == null) return EMPTY;
        ByteBuffer bytes = ByteBuffer.wrap(encoded);
        return new CommitMetadata(
                new LogPosition(bytes.getLong(), bytes.getLong()), bytes.getLong());
    }
}
