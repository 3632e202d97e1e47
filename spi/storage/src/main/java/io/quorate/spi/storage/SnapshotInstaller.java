package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/**
 * Replaces the content of a {@link StateStore} with a snapshot, which is streamed in key order and
 * in bounded memory.
 *
 * <p>Obtain an installer from {@link StateStore#beginInstall}, call {@link #put} for every record,
 * optionally {@link #prepare}, and then {@link #commit}. Always close it.
 *
 * <p>One thread at a time uses an installer, but not always the same thread. A member stages the
 * snapshot on a network thread, and commits or discards it on another one. Meanwhile, the store
 * gets {@linkplain StateStore other calls}, and may be closed.
 */
@Stable(since = "1.0")
public interface SnapshotInstaller extends AutoCloseable {
    /**
     * Adds a record. Keyspaces must be added in ascending order of ID, and keys in strictly
     * ascending order within each keyspace. Must not be called after {@link #prepare}.
     *
     * <p>May block to apply backpressure. The store takes ownership of both arrays.
     *
     * @throws IllegalArgumentException if the record is out of order
     */
    void put(Keyspace keyspace, byte[] key, byte[] value);

    /**
     * Ends the input and writes out any buffered records, so that {@link #commit} needs almost no
     * time or disk space. The engine calls this before it hands the snapshot to Raft, because the
     * snapshot can no longer be rejected after that. The default implementation does nothing and
     * leaves all work to the commit.
     *
     * @throws StorageException.NoSpaceException if the snapshot does not fit on disk; only {@link
     *     #close} may be called afterwards
     */
    default void prepare() {}

    /**
     * Atomically replaces the state with the snapshot. The new state is durable on return. Views
     * that were opened earlier continue to show the old state.
     */
    void commit();

    /**
     * Releases the installer. If {@link #commit} was not called, all added records are discarded.
     */
    @Override
    void close();
}
