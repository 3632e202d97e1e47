package io.quorate.engine.state.checkpoint;

import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.ReadView;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The record with which a state store names its checkpoint. It is committed after the checkpoint is
 * durable, and after every change that the checkpoint reflects. A checkpoint is therefore never
 * ahead of a store that refers to it.
 *
 * @param id the ID in the {@link CheckpointStore}
 * @param revision the checkpoint has all versions up to this revision
 * @param checksum the CRC-32C of all blocks, which tells the checkpoint from others with its ID
 */
record CheckpointRef(long id, long revision, int checksum) {
    /** Precedes the keys of the tombstone log, which shares the keyspace. */
    static final byte[] KEY = RevisionKey.of(0, 0, false);

    private static final int BYTES = 2 * Long.BYTES + Integer.BYTES;

    static Optional<CheckpointRef> find(ReadView view) {
        return Optional.ofNullable(view.get(Keyspaces.CHECKPOINT, KEY))
                .flatMap(CheckpointRef::decode);
    }

    static Optional<CheckpointRef> decode(byte[] record) {
        if (record.length != BYTES) return Optional.empty();
        ByteBuffer in = ByteBuffer.wrap(record);
        return Optional.of(new CheckpointRef(in.getLong(), in.getLong(), in.getInt()));
    }

    byte[] encode() {
        return ByteBuffer.allocate(BYTES).putLong(id).putLong(revision).putInt(checksum).array();
    }
}
