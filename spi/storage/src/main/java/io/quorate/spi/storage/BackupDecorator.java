package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/**
 * Applies a {@link StorageDecorator} to the objects of a continuous backup, for example to encrypt
 * them. Must be thread-safe, and must not modify its arguments.
 *
 * <p>An encoded object is self-contained: it is decoded by another process, without the data
 * directory or its metadata, and possibly after the decorator's key has been rotated.
 */
@Stable(since = "1.0")
public interface BackupDecorator {
    /** The maximum number of bytes by which {@link #encode} may enlarge an object. */
    int MAX_OVERHEAD_BYTES = 4096;

    /**
     * Encodes the content of an object.
     *
     * @param name the name of the object, to which the result should be bound
     */
    byte[] encode(String name, byte[] content);

    /**
     * Returns the content that was passed to {@link #encode} with the same name.
     *
     * @throws StorageException.IncompatibleFormatException if the object is intact but this
     *     decorator cannot read it, for example because a key is missing; the message names the
     *     object, the cause and the next step
     * @throws StorageException.CorruptionException if the object was modified or renamed
     */
    byte[] decode(String name, byte[] encoded);
}
