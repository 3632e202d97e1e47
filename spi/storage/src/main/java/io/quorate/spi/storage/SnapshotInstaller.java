package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/** A whole state on its way in, as a sorted feed in bounded memory. Used by one thread. */
@Stable(since = "1.0")
public interface SnapshotInstaller extends AutoCloseable {
    /**
     * Keyspaces in order of id, keys ascending inside each; nothing after {@link #prepare}. Blocks
     * to hold back a fast feeder. The arrays belong to the store.
     *
     * @throws IllegalArgumentException for a key out of order
     */
    void put(Keyspace keyspace, byte[] key, byte[] value);

    /**
     * Everything was fed: writes what is left of it, so that {@link #commit} needs next to no space
     * and time. The engine calls it before it tells Raft of a snapshot, which cannot be refused
     * afterwards. By default all is left to the commit.
     *
     * @throws StorageException.NoSpaceException when the new state does not fit; only a close may
     *     follow
     */
    default void prepare() {}

    /**
     * Swaps the new state in, atomically and durably. Views opened before still show the old one.
     */
    void commit();

    /** Without a commit, forgets everything fed. */
    @Override
    void close();
}
