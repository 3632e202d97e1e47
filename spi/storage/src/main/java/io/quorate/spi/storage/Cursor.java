package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

/**
 * An iterator over a key range of one keyspace, obtained from {@link ReadView#cursor}. It is
 * initially positioned before the first key. One thread at a time uses it, but not always the same
 * thread.
 */
@Stable(since = "1.0")
public interface Cursor extends AutoCloseable {
    /**
     * Advances to the next key.
     *
     * @return false if there are no more keys
     * @throws StorageException.ClosedException if the view is closed
     * @throws StorageException.CorruptionException if stored data is corrupt
     */
    boolean next();

    /**
     * Returns the current key, after {@link #next} has returned true. The caller must not modify
     * the array.
     */
    byte[] key();

    /**
     * Returns the current value, after {@link #next} has returned true. The caller must not modify
     * the array.
     */
    byte[] value();

    /**
     * Copies the first and last bytes of the current value. A backend that stores large values
     * separately from their keys can override this method to avoid reading the whole value.
     *
     * <p>If the value is shorter than an array, the array is filled only in part: {@code prefix}
     * from its start, and {@code suffix} up to its end.
     *
     * @param prefix receives the first bytes of the value
     * @param suffix receives the last bytes of the value
     * @return the length of the whole value in bytes
     */
    default int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
        byte[] value = value();
        int suffixLength = Math.min(suffix.length, value.length);
        System.arraycopy(value, 0, prefix, 0, Math.min(prefix.length, value.length));
        System.arraycopy(
                value,
                value.length - suffixLength,
                suffix,
                suffix.length - suffixLength,
                suffixLength);
        return value.length;
    }

    /** Releases the resources of this cursor. */
    @Override
    void close();
}
