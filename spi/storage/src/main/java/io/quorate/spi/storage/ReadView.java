package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

/**
 * A consistent, read-only snapshot of a {@link StateStore} as of one commit. Thread-safe. A view
 * must be closed, and may be closed from any thread.
 *
 * <p>The caller may keep the arrays that a view or a cursor returns, so an implementation must
 * never reuse them.
 */
@Stable(since = "1.0")
public interface ReadView extends AutoCloseable {
    /** Returns the log position of the commit that this view shows. */
    LogPosition applied();

    /**
     * Returns the value of a key, or null if the key is absent. The caller must not modify the
     * array.
     *
     * @throws StorageException.ClosedException if the view is closed
     * @throws StorageException.CorruptionException if stored data is corrupt
     */
    byte @Nullable [] get(Keyspace keyspace, byte[] key);

    /**
     * Returns a cursor over the keys in [from, toExclusive), in unsigned lexicographic order. The
     * cursor is not thread-safe, and is valid until this view is closed.
     *
     * @param keyspace the keyspace to scan
     * @param from the inclusive lower bound, or null for none
     * @param toExclusive the exclusive upper bound, or null for none
     * @param descending whether to iterate from the highest key to the lowest
     */
    Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending);

    /**
     * Releases the view and invalidates its cursors. Idempotent. A concurrent read either returns
     * its correct result or throws {@link StorageException.ClosedException}.
     */
    @Override
    void close();
}
