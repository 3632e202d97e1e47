package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.util.concurrent.CompletableFuture;

/**
 * Storage for the replicated state machine: a set of ordered {@link Keyspace keyspaces} that are
 * modified only by atomic batches.
 *
 * <p>Implementations must guarantee the following:
 *
 * <ul>
 *   <li>A batch and its {@link LogPosition} become visible atomically and survive a crash
 *       atomically (invariant I2 in the package documentation).
 *   <li>After a crash, the store contains the effect of a prefix of the committed batches, up to at
 *       least {@link #durableApplied()}.
 *   <li>A {@link ReadView} sees exactly the batches that were committed before it was opened,
 *       regardless of later operations.
 *   <li>After a {@link StorageException.FatalException}, including one thrown by a view, every call
 *       on the store fails until it is reopened. Views that are already open may continue to work.
 *       An implementation may also treat a {@link StorageException.CorruptionException} during a
 *       read as fatal, and then passes it to {@link StorageEnv#reportFailure}.
 *   <li>Commits and reads succeed on an interrupted thread, and preserve its interrupt status.
 *   <li>Keys and values may be empty. Keys of up to 32 KiB are ordered by all their bytes.
 * </ul>
 *
 * <p>Thread safety: one thread at a time commits; any thread may open and read views concurrently.
 *
 * <p>After {@link #close}, other methods throw {@link StorageException.ClosedException}.
 */
@Stable(since = "1.0")
public interface StateStore extends AutoCloseable {
    /**
     * Returns the position of the last commit, whether or not it is durable, or {@link
     * LogPosition#NONE} for a new store.
     */
    LogPosition applied();

    /**
     * Returns the position of the last commit that is known to be durable. After a crash, the store
     * recovers to this position or a later one. This also holds directly after the store is opened,
     * when data that a killed process wrote may be only in the page cache.
     */
    LogPosition durableApplied();

    /**
     * Applies a batch and records its log position atomically. The changes are visible to new views
     * when this method returns.
     *
     * <p>With {@link Durability#SYNC}, the future completes on any thread when this commit and all
     * earlier ones are durable; dependent stages must not block. With {@link Durability#LAZY}, the
     * future is already complete, and the backend decides when to sync, which may be at once. A
     * backend that syncs before it returns may return a completed future in both cases.
     *
     * <p>If the future fails with {@link StorageException.NoSpaceException}, the commit remains
     * visible but is not durable, as if it had been lazy. The next synced commit retries it.
     *
     * @param batch the changes, which may be empty; the store takes ownership of their arrays
     * @param position the last log entry that the state reflects after this batch; may equal the
     *     previous position
     * @param durability whether to sync
     * @return a future that completes when the requested durability is reached
     * @throws IllegalArgumentException if the index is lower than that of the previous commit
     * @throws StorageException.NoSpaceException if the backend cannot accept more data; the batch
     *     had no effect
     */
    CompletableFuture<Void> commit(WriteBatch batch, LogPosition position, Durability durability);

    /**
     * Opens a point-in-time view, which the caller must close. Opening a view is cheap, and open
     * views block neither commits nor other readers. At least 1,000 views can be open at once.
     */
    ReadView view();

    /**
     * Starts replacing the entire state with a snapshot. The old state remains readable and intact
     * until {@link SnapshotInstaller#commit()}. Commits are still accepted in the meantime, but are
     * discarded with the old state. The next open frees the space of an unfinished install.
     *
     * @param position the last log entry that the snapshot includes
     * @throws IllegalStateException if another installer is open
     */
    SnapshotInstaller beginInstall(LogPosition position);

    /**
     * Returns the allocated disk space in bytes, including the space that lazy commits are about to
     * occupy. An in-memory backend returns its heap usage. This corresponds to etcd's {@code
     * dbSize}.
     */
    long sizeOnDisk();

    /**
     * Returns the size of the live data in bytes. This corresponds to etcd's {@code dbSizeInUse}.
     * The storage quota applies to this size, so it is read for every write and must be cheap.
     * Backends must reclaim the space of deleted data by themselves, even while they are idle.
     *
     * <p>The size may be an estimate: within a factor of two for incompressible records of a few
     * KiB, plus a fixed overhead of at most 1 MiB. It reflects a change at the latest when a synced
     * commit or an install has completed, and after the store is reopened.
     */
    long sizeInUse();

    /**
     * Returns an estimate of the memory in use, on and off the heap, in bytes; see {@link
     * StorageEnv#memoryBudgetBytes()}. The default implementation returns 0, for unknown.
     */
    default long memoryBytes() {
        return 0;
    }

    /** Returns unused space to the file system. May block commits, but never views. */
    void defragment();

    /**
     * Reads all durable data and checks its integrity.
     *
     * @throws StorageException.CorruptionException at the first corrupt byte
     */
    void verify();

    /** Releases all resources. Lazy commits that are not yet durable may be lost. Idempotent. */
    @Override
    void close();

    /** The durability that a {@link StateStore#commit} requests. */
    enum Durability {
        /**
         * The backend syncs the commit at a time of its choosing. If a crash loses the commit, the
         * engine replays it from the Raft log.
         */
        LAZY,
        /**
         * The commit's future completes only after this commit and all earlier ones have been
         * synced to disk.
         */
        SYNC
    }
}
