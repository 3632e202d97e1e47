package io.quorate.spi.backup;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.util.Optional;

/**
 * A store of small, named objects. Must be thread-safe. Several members and tools may use the same
 * location at the same time.
 *
 * <p>All methods block, and are never called on the Raft or apply threads. They should time out if
 * the medium allows it. Any failure of the store is an {@link IOException}, whose message is shown
 * to the operator and must not contain secrets. The store remains usable afterwards, also if the
 * calling thread was interrupted.
 *
 * <p>A change is visible to all readers of the location when its method returns. {@link
 * ObjectNames} defines the names; an invalid one causes an {@link IllegalArgumentException}.
 */
@Stable(since = "1.0")
public interface BackupStore extends AutoCloseable {
    /** The maximum size of an object: 32 MiB. */
    int MAX_OBJECT_BYTES = 32 << 20;

    /**
     * The number of children above which a listing should fail: one per 2 KiB of this JVM's maximum
     * heap. A listing is held in memory, and a location may have any number of unrelated objects.
     */
    long MAX_LISTED_CHILDREN = Runtime.getRuntime().maxMemory() >> 11;

    /**
     * Creates or replaces an object, atomically and durably. Readers never see a part of it, even
     * after a crash. If the call fails, the object may still be written, even later.
     *
     * @param content at most {@link #MAX_OBJECT_BYTES}; neither modified nor retained
     * @throws IllegalArgumentException if the content is too large
     */
    void put(String name, byte[] content) throws IOException;

    /**
     * Returns the content of an object, in an array that the caller owns.
     *
     * @return empty only if the store is known not to have the object
     * @throws IOException also if the object exceeds {@link #MAX_OBJECT_BYTES}
     */
    Optional<byte[]> get(String name) throws IOException;

    /**
     * Returns all direct children of a directory, except those whose names are invalid. A directory
     * exists as long as there is an object below it, and may be listed for longer.
     *
     * @param directory a name without a trailing slash, or the empty string for the root
     * @return an empty listing if the directory does not exist
     * @throws IOException also if the listing would take a large part of the heap; see {@link
     *     #MAX_LISTED_CHILDREN}
     */
    Listing list(String directory) throws IOException;

    /** Deletes an object. Does nothing if it does not exist. A crash may undo the deletion. */
    void delete(String name) throws IOException;

    /** Releases resources, without waiting for calls in progress, which may fail. Idempotent. */
    @Override
    void close();
}
