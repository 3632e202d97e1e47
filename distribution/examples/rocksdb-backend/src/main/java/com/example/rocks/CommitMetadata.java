package com.example.rocks;

import io.quorate.spi.storage.LogPosition;

import java.nio.ByteBuffer;

/**
 * What is written together with each batch, under a key before all others.
 *
 * @param applied the batch's position
 * @param liveBytes length of all keys and values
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

    static CommitMetadata decode(byte[] encodedOrNull) {
        if (encodedOrNull == null) return EMPTY;
        ByteBuffer bytes = ByteBuffer.wrap(encodedOrNull);
        return new CommitMetadata(
                new LogPosition(bytes.getLong(), bytes.getLong()), bytes.getLong());
    }
}
