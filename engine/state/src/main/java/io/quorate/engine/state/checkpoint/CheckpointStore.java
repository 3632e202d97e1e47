package io.quorate.engine.state.checkpoint;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * Storage for index checkpoints, each of which is a sequence of blocks. Thread-safe; its readers
 * and writers are not.
 */
public interface CheckpointStore {
    /** The maximum size of a block in bytes. */
    int MAX_BLOCK_BYTES = 256 << 10;

    /** Starts a checkpoint whose ID is higher than that of any other. */
    Writer create() throws IOException;

    /** Opens a checkpoint. It stays readable if it is deleted afterwards. */
    Reader open(long id) throws IOException;

    /** Returns the IDs of all checkpoints, including incomplete ones. */
    List<Long> list() throws IOException;

    /** Deletes a checkpoint if it exists. */
    void delete(long id) throws IOException;

    /** Appends the blocks of one checkpoint. */
    interface Writer extends Closeable {
        /** Returns the ID of the checkpoint; at least 1. */
        long id();

        /** Appends a block, and takes ownership of the array. */
        void write(byte[] block) throws IOException;

        /** Makes the checkpoint durable. */
        void sync() throws IOException;
    }

    /** Reads the blocks of one checkpoint. */
    interface Reader extends Closeable {
        /**
         * Returns the next block, or null after the last.
         *
         * @throws IOException if the block is corrupt or cannot be read
         */
        byte @Nullable [] read() throws IOException;
    }
}
