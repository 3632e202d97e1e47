package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * A complete {@link RaftLog} on a {@link LogStore}, which supplies only a synced write, a read and
 * a deletion. This class meets the contract of a log, including its thread safety.
 *
 * <p>An append changes the header in memory at once. A writer thread passes all queued batches to
 * the store as one change, and completes their futures (group commit). Until then, their entries
 * are read from the heap. If the disk is full, the header reverts to the stored one, and all queued
 * batches fail. Compacted entries are deleted in small steps between the writes.
 */
@Stable(since = "1.2")
public final class BufferedRaftLog implements RaftLog {
    /** The least number of entries that one step deletes. Appends wait for that step. */
    private static final long DELETE_STEP = 256;

    private final IoThread writer;
    private final GuardedLogStore store;
    private final AutoCloseable directoryLock;

    /** The payload size at which a group ends. A store may buffer the group on the heap. */
    private final long maxGroupBytes;

    // Guarded by lock, which is never held during I/O.
    private final Object lock = new Object();
    private final ArrayDeque<LogBatch> queue = new ArrayDeque<>();
    private final TreeMap<Long, LogEntry> pendingEntries = new TreeMap<>();

    /** Includes the queued batches and all compactions. */
    private LogHeader header;

    /** The store's header. Only the writer thread changes it. */
    private LogHeader stored;

    /** The last index that a compaction has discarded since the last reset. */
    private long compactedIndex;

    private long durableIndex;
    private long resetCount;
    private boolean writerScheduled;
    private boolean closed;

    private BufferedRaftLog(
            StorageEnv env,
            IoThread writer,
            GuardedLogStore store,
            AutoCloseable directoryLock,
            LogHeader header) {
        this.writer = writer;
        this.store = store;
        this.directoryLock = directoryLock;
        this.maxGroupBytes = Math.clamp(env.memoryBudgetBytes() / 4, 64L << 10, 32L << 20);
        this.header = header;
        this.stored = header;
        this.durableIndex = header.lastIndex();
    }

    /**
     * Locks {@code env.directory()}, and opens the store in it. The file {@code WATERMARK} shows
     * whether the store has lost a synced write, for example to a truncated file. For that, the
     * store must keep its header as {@link LogCodec} encodes it, and must not write its format
     * marker before the opener is called.
     *
     * @throws StorageException as {@link io.quorate.spi.storage.StorageProvider#openLog} does;
     *     nothing is left open
     */
    public static RaftLog open(StorageEnv env, LogStore.Opener opener) {
        return open(env, opener, true);
    }

    /**
     * Like {@link #open(StorageEnv, LogStore.Opener)}, for a store that itself refuses to open if
     * it has lost a synced write.
     */
    public static RaftLog openWithoutWatermark(StorageEnv env, LogStore.Opener opener) {
        return open(env, opener, false);
    }

    private static RaftLog open(StorageEnv env, LogStore.Opener opener, boolean hasWatermark) {
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        var writer = new IoThread("quorate-log-write");
        var store = new GuardedLogStore(env, writer);
        try {
            LogHeader header = writer.call(() -> store.open(opener, hasWatermark));
            return new BufferedRaftLog(env, writer, store, directoryLock, header);
        } catch (RuntimeException | Error e) {
            try {
                release(writer, store, directoryLock);
            } catch (RuntimeException closeFailure) {
                e.addSuppressed(closeFailure);
            }
            throw e;
        }
    }

    /** Returns the header, unless the log is closed or has failed. */
    private LogHeader current() {
        synchronized (lock) {
            if (closed) throw new StorageException.ClosedException("the Raft log");
            store.throwIfFailed();
            return header;
        }
    }

    @Override
    public @Nullable LogIdentity identity() {
        return current().identity();
    }

    @Override
    public long baseIndex() {
        return current().base().index();
    }

    @Override
    public long baseTerm() {
        return current().base().term();
    }

    @Override
    public long lastIndex() {
        return current().lastIndex();
    }

    @Override
    public long durableIndex() {
        synchronized (lock) {
            return Math.min(current().lastIndex(), durableIndex);
        }
    }

    @Override
    public HardState hardState() {
        return current().hardState();
    }

    @Override
    public long term(long index) {
        LogHeader current = current();
        if (index != current.base().index()) current.requireEntry(index);
        return current.term(index);
    }

    @Override
    public void initialize(LogIdentity identity) {
        LogIdentity existing = identity();
        if (existing != null && !existing.equals(identity)) {
            throw new IllegalArgumentException("the log belongs to " + existing);
        }
        IoThread.await(enqueue(new LogBatch(false, List.of(), old -> old.withIdentity(identity))));
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        List<LogEntry> copy = List.copyOf(entries);
        synchronized (lock) {
            if (!copy.isEmpty()) {
                current().requireAppendable(copy);
                long firstIndex = copy.getFirst().index();
                pendingEntries.tailMap(firstIndex, true).clear();
                for (LogEntry entry : copy) pendingEntries.put(entry.index(), entry);
                durableIndex = Math.min(durableIndex, firstIndex - 1);
            }
            return enqueue(new LogBatch(false, copy, old -> old.afterAppend(copy, hardState)));
        }
    }

    @Override
    public void reset(long index, long term) {
        var base = new LogPosition(index, term);
        CompletableFuture<Void> future;
        synchronized (lock) {
            future = enqueue(new LogBatch(true, List.of(), old -> old.afterReset(base)));
            pendingEntries.clear();
            resetCount++;
        }
        IoThread.await(future);
    }

    @Override
    public void compact(long index) {
        synchronized (lock) {
            if (index <= baseIndex()) return;
            if (index > durableIndex) {
                throw new IllegalArgumentException(
                        "cannot compact to " + index + ": the durable index is " + durableIndex);
            }
            header = header.afterCompaction(index);
            compactedIndex = index;
            scheduleWriter();
        }
    }

    private CompletableFuture<Void> enqueue(LogBatch batch) {
        synchronized (lock) {
            header = batch.update().apply(current());
            queue.add(batch);
            scheduleWriter();
            return batch.future();
        }
    }

    private void scheduleWriter() {
        if (writerScheduled) return;
        writerScheduled = true;
        writer.execute(this::processQueue);
    }

    // ---- writer thread ----

    private void processQueue() {
        while (true) {
            List<LogBatch> group = takeGroup();
            int addedEntries = group.isEmpty() ? 0 : write(group);
            long target = compactedIndex();
            // Delete faster than entries are added, because the queue may never become empty.
            boolean deleted = deleteCompacted(target, Math.max(DELETE_STEP, 2L * addedEntries));
            synchronized (lock) {
                if (deleted || !queue.isEmpty() || target != compactedIndex) continue;
                writerScheduled = false;
                return;
            }
        }
    }

    private long compactedIndex() {
        synchronized (lock) {
            return compactedIndex;
        }
    }

    private List<LogBatch> takeGroup() {
        List<LogBatch> group = new ArrayList<>();
        long bytes = 0;
        synchronized (lock) {
            while (!queue.isEmpty() && bytes < maxGroupBytes) {
                LogBatch batch = queue.remove();
                group.add(batch);
                for (LogEntry entry : batch.entries()) bytes += entry.data().length;
            }
        }
        return group;
    }

    /** Writes a group, completes its futures, and returns the number of entries that it added. */
    private int write(List<LogBatch> group) {
        LogStore.Change change = LogBatch.merge(stored, group);
        try {
            store.write(change);
        } catch (StorageException e) {
            rollBack(group, e);
            return 0;
        }
        synchronized (lock) {
            stored = change.header();
            for (LogBatch batch : group) {
                if (batch.isReset()) compactedIndex = 0;
                // Keep entries that a later append has put at the same index.
                for (LogEntry entry : batch.entries()) pendingEntries.remove(entry.index(), entry);
            }
            long firstPending =
                    pendingEntries.isEmpty() ? Long.MAX_VALUE : pendingEntries.firstKey();
            durableIndex = Math.min(stored.lastIndex(), firstPending - 1);
        }
        for (LogBatch batch : group) batch.future().complete(null);
        return change.entries().size();
    }

    /** Rolls back a group and all batches that are queued after it, and fails their futures. */
    private void rollBack(List<LogBatch> group, StorageException cause) {
        List<LogBatch> failed = new ArrayList<>(group);
        synchronized (lock) {
            failed.addAll(queue);
            queue.clear();
            pendingEntries.clear();
            header = stored.afterCompaction(compactedIndex);
            durableIndex = header.lastIndex();
        }
        for (LogBatch batch : failed) batch.future().completeExceptionally(cause);
    }

    /** Deletes some entries up to an index. Returns false if there are none, or on a failure. */
    private boolean deleteCompacted(long target, long maxEntries) {
        long baseIndex = stored.base().index();
        if (target <= baseIndex) return false;
        LogHeader after = stored.afterCompaction(Math.min(target, baseIndex + maxEntries));
        try {
            store.deleteOldest(
                    new LogStore.Change(baseIndex + 1, after.base().index() + 1, List.of(), after));
        } catch (StorageException e) {
            // On a full disk, the next group repeats this. Every call throws any other failure.
            return false;
        }
        synchronized (lock) {
            stored = after;
        }
        return true;
    }

    // ---- reads ----

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        Page page;
        List<LogEntry> pending;
        long earlierResets;
        synchronized (lock) {
            LogHeader current = current();
            if (from >= toExclusive) return List.of();
            current.requireEntry(from);
            current.requireEntry(toExclusive - 1);
            page = new Page(current, from, maxBytes);
            pending = List.copyOf(pendingEntries.subMap(from, toExclusive).values());
            earlierResets = resetCount;
        }
        long storedEnd = toExclusive - pending.size();
        if (from < storedEnd) store.read(from, storedEnd, page);
        if (!page.isFull && page.nextIndex < storedEnd) {
            throw missingEntry(page.nextIndex, earlierResets);
        }
        for (LogEntry entry : pending) {
            if (page.isFull || !page.test(entry)) break;
        }
        return page.entries;
    }

    /** Returns the error for an entry that the store lacks, which may have been discarded. */
    private RuntimeException missingEntry(long index, long earlierResets) {
        synchronized (lock) {
            if (index <= baseIndex() || resetCount != earlierResets) {
                return new IllegalArgumentException("entry " + index + " has been discarded");
            }
        }
        return store.failIfPermanent(
                new StorageException.CorruptionException(
                        "entry %d of the Raft log is missing; restore the member from its peers or from a backup"
                                .formatted(index),
                        null));
    }

    /** Collects the result of a read. Stops at an entry that is not the expected one. */
    private static final class Page implements Predicate<LogEntry> {
        final List<LogEntry> entries = new ArrayList<>();
        final LogHeader header;
        long nextIndex;
        long remainingBytes;
        boolean isFull;

        Page(LogHeader header, long from, long maxBytes) {
            this.header = header;
            this.nextIndex = from;
            this.remainingBytes = maxBytes;
        }

        @Override
        public boolean test(LogEntry entry) {
            if (entry.index() != nextIndex || entry.term() != header.term(nextIndex)) return false;
            remainingBytes -= entry.data().length;
            isFull = remainingBytes < 0;
            if (!isFull || entries.isEmpty()) entries.add(entry);
            nextIndex++;
            return !isFull;
        }
    }

    @Override
    public long sizeOnDisk() {
        return store.sizeOnDisk();
    }

    @Override
    public long memoryBytes() {
        return store.memoryBytes();
    }

    @Override
    public void close() {
        synchronized (lock) {
            if (closed) return;
            closed = true;
        }
        release(writer, store, directoryLock);
    }

    private static void release(
            IoThread writer, GuardedLogStore store, AutoCloseable directoryLock) {
        try {
            writer.call(store::close);
        } finally {
            writer.shutdown();
            DirectoryLock.release(directoryLock);
        }
    }
}
