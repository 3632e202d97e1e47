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
 *   <li>Every call succeeds on an interrupted thread, and preserves its interrupt status. This
 *       includes the calls on views, cursors and installers.
 * </ul>
 *
 * <h2>Overlapping calls</h2>
 *
 * <p>Any thread may make any call, including a virtual thread. The caller guarantees only this:
 *
 * <ul>
 *   <li>{@link #commit}, {@link SnapshotInstaller#commit()} and {@link #close} never overlap with
 *       each other. The futures of earlier synced commits may still be pending.
 *   <li>{@link #verify} overlaps only with reads.
 *   <li>One thread at a time uses a cursor or an installer, but not always the same thread.
 * </ul>
 *
 * <p>All other calls can overlap. Implementations must guarantee the following:
 *
 * <ul>
 *   <li>{@link #defragment} changes neither the content nor the position. It keeps every commit and
 *       install that overlaps with it, also after a reopen or a crash. It leaves an open installer
 *       usable. Several defragmentations can run at once.
 *   <li>Views, positions and sizes can be read during any other call. A view or a cursor can stay
 *       open during any number of commits, defragmentations and installs.
 *   <li>{@link #close} can overlap with reads, a defragmentation and the staging of a snapshot.
 *       Each such call, and each pending future, either succeeds or fails with {@link
 *       StorageException.ClosedException}. Views, cursors and installers can be closed afterwards.
 *   <li>After {@link #close}, other methods throw {@link StorageException.ClosedException}.
 * </ul>
 *
 * <h2>Sizes</h2>
 *
 * <p>These sizes apply to commits and installs alike, and must survive a defragmentation and a
 * reopen:
 *
 * <ul>
 *   <li>A key has from 0 bytes to 32 KiB. Keys are ordered by all their bytes.
 *   <li>A value has from 0 to {@link StorageProvider.Capabilities#maxValueBytes()} bytes.
 *   <li>A batch has up to {@link StorageProvider.Capabilities#maxBatchBytes()} bytes, and any
 *       number of operations. It is atomic whatever its size. The deletion of a huge v2 directory,
 *       or of a role that very many users have, can exceed that limit. A store must therefore not
 *       reject a batch only because of its size.
 *   <li>Any number of lazy commits can precede a sync.
 *   <li>A snapshot, a keyspace that is cleared and the range of a cursor can be larger than the
 *       heap. All 256 keyspaces can be in use.
 * </ul>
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
     * earlier ones are durable. With {@link Durability#LAZY}, the future is already complete, and
     * the backend decides when to sync, which may be at once. A backend that syncs before it
     * returns may return a completed future in both cases.
     *
     * <p>The caller continues to commit while futures are pending. If an install replaces a commit
     * before it is synced, its future still completes normally. A dependent stage may read from the
     * store and close an installer, so the implementation must not hold a lock while it completes a
     * future.
     *
     * <p>Any number of consecutive commits can have the same position, including {@link
     * LogPosition#NONE}. An unchanged position therefore does not mean that there is nothing to
     * sync.
     *
     * <p>If the future fails with {@link StorageException.NoSpaceException}, the commit remains
     * visible but is not durable, as if it had been lazy. The next synced commit retries it.
     *
     * @param batch the changes, which may be empty; the store may keep their arrays, but must not
     *     modify them or the batch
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
     * @param position the last log entry that the snapshot includes; may equal the store's
     *     position, and may be lower if the installer is never committed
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

    /**
     * Returns unused space to the file system. Other threads continue to commit, read and install
     * snapshots meanwhile. This method may block commits and installs, but never views. It must not
     * wait for a view or an installer to be closed.
     */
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
