package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Durable storage for the log entries and hard state of one Raft group.
 *
 * <p>The entries and hard state passed to one {@link #append} call form an <em>atomic batch</em>.
 * Implementations must guarantee the following:
 *
 * <ul>
 *   <li>A batch whose future has completed successfully survives a crash (invariant I1 in the
 *       package documentation).
 *   <li>After a crash, the log contains a prefix of the appended batches, and no partial batch.
 *   <li>Everything that a log contains when it is opened is durable. Recovery must therefore sync
 *       the data that a killed process left in the page cache.
 *   <li>Corruption of any stored field, including the identity, the hard state and the type of an
 *       entry, causes a {@link StorageException.CorruptionException}, never a wrong result. Only
 *       the batches of the last fsync may be discarded as a torn write instead.
 *   <li>After a {@link StorageException.FatalException}, every call fails until the log is
 *       reopened. An implementation may also treat a {@link StorageException.CorruptionException}
 *       during a read as fatal, and then passes it to {@link StorageEnv#reportFailure}.
 *   <li>Every call succeeds on an interrupted thread, and preserves its interrupt status.
 * </ul>
 *
 * <h2>Overlapping calls</h2>
 *
 * <p>Any thread may make any call, including a virtual thread. The caller guarantees only this:
 *
 * <ul>
 *   <li>{@link #initialize}, {@link #append}, {@link #compact}, {@link #reset} and {@link #close}
 *       never overlap with each other. The futures of earlier appends may still be pending.
 *   <li>A dependent stage of an append may call any method except {@code initialize}, {@code reset}
 *       and {@code close}. Those may therefore wait for the thread that runs it.
 *   <li>No thread reads an entry while an append replaces it.
 * </ul>
 *
 * <p>All other calls can overlap. Implementations must guarantee the following:
 *
 * <ul>
 *   <li>Each call sees the effects of all calls that have returned, on whichever thread.
 *   <li>Entries, terms, indexes and sizes can be read during any other call.
 *   <li>If a compaction or a reset discards entries while they are read, {@link #read} and {@link
 *       #term} either return the correct result or throw {@link IllegalArgumentException}.
 *   <li>A call that overlaps with {@link #close} either succeeds or throws {@link
 *       StorageException.ClosedException}. After the close, other methods throw that exception.
 * </ul>
 *
 * <h2>Sizes</h2>
 *
 * <p>These sizes must also survive a reopen:
 *
 * <ul>
 *   <li>The payload of an entry has from 0 to {@link StorageProvider.Capabilities#maxBatchBytes()}
 *       bytes.
 *   <li>A batch can have hundreds of thousands of entries, and more bytes than the largest entry.
 *       Only the memory of the member limits it. It is atomic whatever its size.
 *   <li>One call can read, replace or discard all entries. The limit of a read is from 0 to {@link
 *       Long#MAX_VALUE} bytes.
 * </ul>
 */
@Stable(since = "1.0")
public interface RaftLog extends AutoCloseable {
    /**
     * Returns the identity passed to {@link #initialize}, or null if the log has not been
     * initialized. A log whose initialization was cut short by a crash also returns null.
     */
    @Nullable LogIdentity identity();

    /**
     * Stores the identity of a new log. The identity is durable on return.
     *
     * @throws IllegalArgumentException if the log already has a different identity
     * @throws StorageException.NoSpaceException if the disk is full; the log remains uninitialized
     */
    void initialize(LogIdentity identity);

    /**
     * Returns the index that precedes the first retained entry: 0 for a new log, otherwise the
     * index of the last {@link #compact} or {@link #reset}.
     */
    long baseIndex();

    /** Returns the term of the entry at {@link #baseIndex()}. */
    long baseTerm();

    /**
     * Returns the index of the last entry, whether or not it is durable, or {@link #baseIndex()} if
     * the log is empty.
     */
    long lastIndex();

    /**
     * Returns the highest index up to which the log is durable, that is, up to which the append
     * futures have completed. An append that replaces entries lowers it to at most the index before
     * them, from the return of that call until the batch is durable.
     */
    long durableIndex();

    /**
     * Returns the most recently appended hard state, or {@link HardState#EMPTY} if there is none.
     */
    HardState hardState();

    /**
     * Returns the term of an entry without performing I/O.
     *
     * @param index an index from {@link #baseIndex()} to {@link #lastIndex()}, both inclusive
     * @throws IllegalArgumentException if the index is outside that range
     */
    long term(long index);

    /**
     * Appends entries, a hard state, or both as one atomic batch, and syncs them to disk
     * asynchronously. The batch is visible to reads when this method returns.
     *
     * <p>If the first entry's index is at or below {@link #lastIndex()}, the existing entries from
     * that index onward are replaced (Raft paper, section 5.3). Committed entries cannot be
     * replaced. They are those up to the commit index of {@link #hardState()} before this call.
     *
     * <p>Every change needs an fsync, even if it affects only the term, the vote or the commit
     * index. The engine omits the commit indexes that it can recover, and relies on those that it
     * writes, for example after a membership change.
     *
     * <p>The log stores the hard state as it is given. Its term may be lower than that of the
     * entries. Its commit index may be lower than the previous one, or than {@link #baseIndex()}.
     *
     * <p>For throughput, batches appended while an fsync is in progress should share the next one
     * (group commit). An implementation may buffer batches on the heap until they are durable, so
     * the caller must limit the number in flight.
     *
     * <p>Futures complete in call order, on any thread, and may be complete on return. Dependent
     * stages must not block, but they may call this method, so the implementation must not hold a
     * lock while it completes a future.
     *
     * <p>If the future fails with {@link StorageException.NoSpaceException}, this batch and all
     * later ones have been rolled back, and the log behaves as if they had never been appended.
     * Like any unacknowledged batch, they may reappear if a crash occurs before the next successful
     * append. The rollback includes the batches that were queued during the failed write, even if
     * they would fit. An append after the rollback is validated against the remaining log, so it is
     * rejected if it leaves a gap. Appends succeed again when there is space, without a reopen.
     *
     * @param entries entries with consecutive indexes; may be empty
     * @param hardState the new hard state, or null to keep the current one
     * @return a future that completes when the batch is durable
     * @throws IllegalArgumentException if the entries would leave a gap or replace a committed
     *     entry
     * @throws StorageException if the batch was rejected without any effect
     */
    CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState);

    /**
     * Reads the entries in [from, toExclusive) and verifies their checksums. Appended entries are
     * readable before they are durable.
     *
     * @param from the first index, greater than {@link #baseIndex()}
     * @param toExclusive the end of the range, at most {@code lastIndex() + 1}
     * @param maxBytes the limit on the total payload size; the first entry is returned even if it
     *     exceeds the limit
     * @return the longest prefix of the range that fits the limit; empty only if the range is empty
     * @throws IllegalArgumentException if the log does not contain the whole range
     * @throws StorageException.CorruptionException if a checksum does not match
     */
    List<LogEntry> read(long from, long toExclusive, long maxBytes);

    /**
     * Discards the entries up to and including {@code index}. Does nothing if the index is at or
     * below {@link #baseIndex()}.
     *
     * <p>This method does not wait for I/O: disk space is reclaimed in the background, and
     * discarded entries may reappear after a crash. The space is reclaimed or reused before another
     * 256 MiB have been appended.
     *
     * @param index at most the index of {@link StateStore#durableApplied()} (invariant I4)
     * @throws IllegalArgumentException if the index is above {@link #durableIndex()}
     */
    void compact(long index);

    /**
     * Discards all entries and sets the base index and term, after a snapshot has been installed.
     * The change is durable on return. The hard state is kept, except that its commit index is
     * raised to at least {@code index}.
     *
     * <p>Appends may be pending. They take effect before the reset, and their futures complete as
     * usual. This method blocks, so a dependent stage of an append must not call it.
     *
     * @param index the index of the snapshot
     * @param term the term of the snapshot
     * @throws StorageException.NoSpaceException if the disk is full; the log is unchanged
     */
    void reset(long index, long term);

    /** Returns the disk space that the log occupies, in bytes. */
    long sizeOnDisk();

    /**
     * Returns an estimate of the memory in use, on and off the heap, in bytes; see {@link
     * StorageEnv#memoryBudgetBytes()}. The default implementation returns 0, for unknown.
     */
    default long memoryBytes() {
        return 0;
    }

    /** Waits for pending appends and releases all resources. Idempotent. */
    @Override
    void close();
}
