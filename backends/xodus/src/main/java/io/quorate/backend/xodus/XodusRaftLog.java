package io.quorate.backend.xodus;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * A {@link RaftLog} in a Xodus environment. An append updates the in-memory metadata immediately. A
 * writer thread takes all queued batches, writes them in one transaction, syncs it with a
 * checkpoint and completes their futures (group commit). Entries that are not in Xodus yet are read
 * from the heap. The checkpoint is in the data file, so an append takes one fsync.
 *
 * <p>If the disk is full, the metadata reverts to the last sync and all queued batches fail. If the
 * sync itself ran out of space, the environment is reopened at its last checkpoint, because Xodus
 * cannot undo a committed transaction.
 */
final class XodusRaftLog implements RaftLog {

    /**
     * The number of compacted entries that one transaction deletes. Appends wait for that
     * transaction, which takes a few milliseconds.
     */
    private static final long DELETE_BATCH_SIZE = 256;

    private final StorageEnv env;

    /** Payload limit of one transaction, which is buffered on the heap. */
    private final long maxGroupBytes;

    private final XodusSettings settings;
    private final AutoCloseable directoryLock;
    private final FailureLatch failureLatch;
    private final IoThread writer = new IoThread("quorate-log-write");

    /** The read lock is held to read the environment, and the write lock to reopen it. */
    private final ReentrantReadWriteLock environmentLock = new ReentrantReadWriteLock();

    private volatile XodusDatabase database;

    // Guarded by lock, which is never held during I/O.
    private final Object lock = new Object();
    private final ArrayDeque<Batch> queue = new ArrayDeque<>();
    private final TreeMap<Long, LogEntry> pendingEntries =
            new TreeMap<>(); // not written to Xodus yet
    private LogMetadata metadata; // includes all appended batches
    private LogMetadata durableMetadata; // includes acknowledged batches and all compactions
    private long durableIndex;
    private boolean writerScheduled;
    private boolean closed;

    // The index range that is stored in Xodus. Confined to the writer thread.
    private long firstStoredIndex;
    private long lastStoredIndex;

    /**
     * An atomic change to the log.
     *
     * @param metadataAfter the metadata once the change is applied
     */
    private record Batch(
            Change change, LogMetadata metadataAfter, CompletableFuture<Void> future) {}

    private sealed interface Change {}

    private record Append(List<LogEntry> entries, @Nullable HardState hardState)
            implements Change {}

    private record Reset() implements Change {}

    private record Initialize() implements Change {}

    private XodusRaftLog(
            StorageEnv env,
            XodusSettings settings,
            AutoCloseable directoryLock,
            FailureLatch failureLatch,
            XodusDatabase database) {
        this.env = env;
        this.maxGroupBytes = Math.clamp(env.memoryBudgetBytes() / 4, 64L << 10, 32L << 20);
        this.settings = settings;
        this.directoryLock = directoryLock;
        this.failureLatch = failureLatch;
        this.database = database;
        loadMetadata();
    }

    /** Opens and recovers the log in a directory, or creates a new one. */
    static XodusRaftLog open(StorageEnv env) {
        XodusSettings settings = XodusSettings.forLog(env);
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread openerThread = new IoThread("quorate-log-open");
        try {
            XodusRaftLog log = openerThread.call(() -> openLocked(env, settings, directoryLock));
            opened = true;
            GcTimer.start(log.writer, () -> log.failureLatch.runInBackground(log::reclaimSpace));
            return log;
        } finally {
            openerThread.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static XodusRaftLog openLocked(
            StorageEnv env, XodusSettings settings, AutoCloseable directoryLock) {
        FailureLatch failureLatch = new FailureLatch(env);
        try {
            XodusDatabase database =
                    CurrentGeneration.openCurrent(
                            env, StorageProvider.Part.LOG, settings, failureLatch);
            try {
                return new XodusRaftLog(env, settings, directoryLock, failureLatch, database);
            } catch (RuntimeException e) {
                database.close();
                throw e;
            }
        } catch (IOException e) {
            throw StorageException.of("cannot open the log in " + env.directory(), e);
        }
    }

    private void loadMetadata() {
        XodusDatabase openedDatabase = database;
        Transaction transaction = openedDatabase.beginReadTransaction();
        try {
            durableMetadata =
                    XodusDatabase.callXodus(
                            () -> LogRecords.loadMetadata(openedDatabase, transaction));
        } finally {
            transaction.abort();
        }
        metadata = durableMetadata;
        durableIndex = durableMetadata.lastIndex();
        firstStoredIndex = durableMetadata.baseIndex() + 1;
        lastStoredIndex = durableMetadata.lastIndex();
    }

    /**
     * Returns the metadata, unless the log is closed or has failed. The caller must hold {@link
     * #lock}.
     */
    private LogMetadata currentMetadata() {
        if (closed) throw new StorageException.ClosedException("Xodus raft log");
        failureLatch.throwIfFailed();
        return metadata;
    }

    /** Throws whatever {@link #currentMetadata} throws, for callers that do not need its result. */
    private void requireUsable() {
        currentMetadata();
    }

    @Override
    public @Nullable LogIdentity identity() {
        synchronized (lock) {
            return currentMetadata().identity();
        }
    }

    @Override
    public long baseIndex() {
        synchronized (lock) {
            return currentMetadata().baseIndex();
        }
    }

    @Override
    public long baseTerm() {
        synchronized (lock) {
            return currentMetadata().baseTerm();
        }
    }

    @Override
    public long lastIndex() {
        synchronized (lock) {
            return currentMetadata().lastIndex();
        }
    }

    @Override
    public long durableIndex() {
        synchronized (lock) {
            requireUsable();
            return durableIndex;
        }
    }

    @Override
    public HardState hardState() {
        synchronized (lock) {
            return currentMetadata().hardState();
        }
    }

    @Override
    public long term(long index) {
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            if (index != currentMetadata.baseIndex()) requireInRange(currentMetadata, index);
            return currentMetadata.term(index);
        }
    }

    private static void requireInRange(LogMetadata metadata, long index) {
        if (index > metadata.baseIndex() && index <= metadata.lastIndex()) return;
        throw new IllegalArgumentException(
                "entry "
                        + index
                        + " is out of range ("
                        + metadata.baseIndex()
                        + ", "
                        + metadata.lastIndex()
                        + "]");
    }

    @Override
    public void initialize(LogIdentity newIdentity) {
        CompletableFuture<Void> future;
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            if (currentMetadata.identity() != null
                    && !currentMetadata.identity().equals(newIdentity)) {
                throw new IllegalArgumentException(
                        "the log belongs to " + currentMetadata.identity());
            }
            future = enqueue(new Initialize(), currentMetadata.withIdentity(newIdentity));
        }
        IoThread.await(future);
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            if (!entries.isEmpty()) {
                requireContiguous(currentMetadata, entries);
                long firstIndex = entries.getFirst().index();
                pendingEntries.tailMap(firstIndex, true).clear();
                for (LogEntry entry : entries) pendingEntries.put(entry.index(), entry);
                durableIndex = Math.min(durableIndex, firstIndex - 1);
            }
            return enqueue(
                    new Append(List.copyOf(entries), hardState),
                    currentMetadata.afterAppend(entries, hardState));
        }
    }

    private static void requireContiguous(LogMetadata metadata, List<LogEntry> entries) {
        long nextIndex = entries.getFirst().index();
        if (nextIndex > metadata.lastIndex() + 1) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " leaves a gap after " + metadata.lastIndex());
        }
        long lastCommittedIndex = Math.min(metadata.hardState().commit(), metadata.lastIndex());
        if (nextIndex <= Math.max(metadata.baseIndex(), lastCommittedIndex)) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " would replace a committed entry");
        }
        for (LogEntry entry : entries) {
            if (entry.index() != nextIndex++) {
                throw new IllegalArgumentException(
                        "expected entry " + (nextIndex - 1) + ", but got " + entry.index());
            }
        }
    }

    @Override
    public void reset(long index, long term) {
        CompletableFuture<Void> future;
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            pendingEntries.clear();
            durableIndex = Math.min(durableIndex, index);
            future = enqueue(new Reset(), currentMetadata.afterReset(index, term));
        }
        IoThread.await(future);
    }

    /** Queues a change for the writer thread. The caller must hold {@link #lock}. */
    private CompletableFuture<Void> enqueue(Change change, LogMetadata metadataAfter) {
        metadata = metadataAfter;
        CompletableFuture<Void> future = new CompletableFuture<>();
        queue.add(new Batch(change, metadataAfter, future));
        scheduleWriter();
        return future;
    }

    private void scheduleWriter() {
        if (writerScheduled) return;
        writerScheduled = true;
        writer.execute(this::processQueue);
    }

    @Override
    public void compact(long index) {
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            if (index <= currentMetadata.baseIndex()) return;
            if (index > durableIndex) {
                throw new IllegalArgumentException(
                        "cannot compact to " + index + ": the durable index is " + durableIndex);
            }
            metadata = currentMetadata.afterCompaction(index, currentMetadata.term(index));
            durableMetadata = durableMetadata.afterCompaction(index, currentMetadata.term(index));
            scheduleWriter();
        }
    }

    // ---- writer thread ----

    private void processQueue() {
        while (true) {
            List<Batch> group = takeGroup();
            if (group.isEmpty()) {
                boolean deleted = deleteCompacted(DELETE_BATCH_SIZE);
                synchronized (lock) {
                    if (deleted || !queue.isEmpty()) continue;
                    writerScheduled = false;
                    return;
                }
            }
            try {
                writeAndSync(group);
            } catch (StorageException e) {
                rollBack(group, e);
                continue;
            } catch (RuntimeException | Error e) {
                failPermanently(group, e);
                continue;
            }
            acknowledge(group);
            // Delete faster than entries are added, because the queue may never become empty.
            deleteCompacted(Math.max(DELETE_BATCH_SIZE, 2 * countEntries(group)));
        }
    }

    private static long countEntries(List<Batch> group) {
        long count = 0;
        for (Batch batch : group) {
            if (batch.change instanceof Append append) count += append.entries.size();
        }
        return count;
    }

    private List<Batch> takeGroup() {
        List<Batch> group = new ArrayList<>();
        long bytes = 0;
        synchronized (lock) {
            while (!queue.isEmpty() && bytes < maxGroupBytes) {
                Batch batch = queue.remove();
                group.add(batch);
                if (batch.change instanceof Append append) {
                    for (LogEntry entry : append.entries) bytes += entry.data().length;
                }
            }
        }
        return group;
    }

    private void writeAndSync(List<Batch> group) {
        failureLatch.throwIfFailed();
        long startNanos = System.nanoTime();
        XodusDatabase target = database;
        long previousFirstIndex = firstStoredIndex;
        long previousLastIndex = lastStoredIndex;
        boolean written = false;
        try {
            target.update(transaction -> {
                for (Batch batch : group) apply(target, transaction, batch);
            });
            written = true;
        } finally {
            if (!written) {
                firstStoredIndex = previousFirstIndex;
                lastStoredIndex = previousLastIndex;
            }
        }
        long writtenNanos = System.nanoTime();
        env.observe(StorageEnv.Timing.LOG_WRITE, writtenNanos - startNanos);
        syncOrReopen();
        env.observe(StorageEnv.Timing.LOG_FSYNC, System.nanoTime() - writtenNanos);
    }

    private void syncOrReopen() {
        try {
            database.syncWithTrailer();
        } catch (StorageException.NoSpaceException e) {
            if (!reopenAtLastCheckpoint()) throw e;
        }
    }

    private void apply(XodusDatabase target, Transaction transaction, Batch batch) {
        switch (batch.change) {
            case Append(var entries, var hardState) -> {
                if (!entries.isEmpty()) putEntries(target, transaction, entries);
                if (hardState != null) LogRecords.putHardState(target, transaction, hardState);
            }
            case Reset() -> {
                LogRecords.deleteEntries(target, transaction, firstStoredIndex, lastStoredIndex);
                LogMetadata metadataAfter = batch.metadataAfter;
                LogRecords.putBase(
                        target, transaction, metadataAfter.baseIndex(), metadataAfter.baseTerm());
                LogRecords.putHardState(target, transaction, metadataAfter.hardState());
                firstStoredIndex = metadataAfter.baseIndex() + 1;
                lastStoredIndex = metadataAfter.baseIndex();
            }
            case Initialize() ->
                    LogRecords.putIdentity(
                            target,
                            transaction,
                            Objects.requireNonNull(batch.metadataAfter.identity()));
        }
    }

    private void putEntries(XodusDatabase target, Transaction transaction, List<LogEntry> entries) {
        long firstIndex = entries.getFirst().index();
        if (firstIndex <= lastStoredIndex) {
            LogRecords.deleteEntries(target, transaction, firstIndex, lastStoredIndex);
        }
        for (LogEntry entry : entries) LogRecords.append(target, transaction, entry);
        lastStoredIndex = entries.getLast().index();
    }

    private void acknowledge(List<Batch> group) {
        synchronized (lock) {
            Batch lastBatch = group.getLast();
            // A compaction can happen while an append is in flight, but not during a reset, which
            // blocks its caller.
            durableMetadata =
                    lastBatch.change instanceof Reset
                            ? lastBatch.metadataAfter
                            : lastBatch.metadataAfter.afterCompaction(
                                    durableMetadata.baseIndex(), durableMetadata.baseTerm());
            for (Batch batch : group) {
                if (!(batch.change instanceof Append append)) continue;
                // Keep entries that a later append has put at the same index.
                for (LogEntry entry : append.entries) pendingEntries.remove(entry.index(), entry);
            }
            long firstPendingIndex =
                    pendingEntries.isEmpty() ? Long.MAX_VALUE : pendingEntries.firstKey();
            durableIndex =
                    Math.min(
                            durableMetadata.lastIndex(),
                            Math.min(firstPendingIndex - 1, metadata.lastIndex()));
        }
        for (Batch batch : group) batch.future.complete(null);
    }

    /** Rolls back a group and all batches queued after it, and fails their futures. */
    private void rollBack(List<Batch> group, StorageException cause) {
        List<Batch> failedBatches = new ArrayList<>(group);
        synchronized (lock) {
            failedBatches.addAll(queue);
            queue.clear();
            pendingEntries.clear();
            metadata = durableMetadata;
            durableIndex = metadata.lastIndex();
        }
        for (Batch batch : failedBatches) batch.future.completeExceptionally(cause);
    }

    private void failPermanently(List<Batch> group, Throwable e) {
        StorageException.FatalException fatalException =
                new StorageException.FatalException("the raft log writer failed: " + e, e);
        failureLatch.markFailed(fatalException);
        rollBack(group, fatalException);
    }

    /**
     * Reopens the environment at its last checkpoint. Returns true if that is the checkpoint whose
     * write reported a full disk, in which case the group is durable after all.
     */
    private boolean reopenAtLastCheckpoint() {
        environmentLock.writeLock().lock();
        try {
            long durableAddress = database.durableAddress();
            database.close();
            database =
                    CurrentGeneration.openCurrent(
                            env, StorageProvider.Part.LOG, settings, failureLatch);
            XodusDatabase openedDatabase = database;
            Transaction transaction = openedDatabase.beginReadTransaction();
            LogMetadata recoveredMetadata =
                    XodusDatabase.callXodus(
                            () -> LogRecords.loadMetadata(openedDatabase, transaction));
            transaction.abort();
            firstStoredIndex = recoveredMetadata.baseIndex() + 1;
            lastStoredIndex = recoveredMetadata.lastIndex();
            return openedDatabase.durableAddress() > durableAddress;
        } catch (IOException | StorageException e) {
            throw markReopenFailed(e);
        } finally {
            environmentLock.writeLock().unlock();
        }
    }

    /** Fails the log permanently, because it no longer has an open environment. */
    private StorageException markReopenFailed(Exception e) {
        var fatalException =
                new StorageException.FatalException("cannot reopen the log after a full disk", e);
        failureLatch.markFailed(fatalException);
        return fatalException;
    }

    /**
     * Deletes up to {@code maxEntries} compacted entries. The deletion becomes durable with the
     * next sync. Returns false if there was nothing to delete or the deletion failed.
     */
    private boolean deleteCompacted(long maxEntries) {
        long baseIndex;
        synchronized (lock) {
            // Use the durable base index. The current one may come from a reset that can still fail
            // on a full disk.
            baseIndex = durableMetadata.baseIndex();
        }
        if (firstStoredIndex > baseIndex || failureLatch.hasFailed()) return false;
        long lastIndexToDelete = Math.min(baseIndex, firstStoredIndex + maxEntries - 1);
        XodusDatabase target = database;
        try {
            target.update(transaction -> {
                long term = LogRecords.read(target, transaction, lastIndexToDelete).term();
                LogRecords.deleteEntries(target, transaction, firstStoredIndex, lastIndexToDelete);
                LogRecords.putBase(target, transaction, lastIndexToDelete, term);
            });
            firstStoredIndex = lastIndexToDelete + 1;
            return true;
        } catch (StorageException e) {
            // On a full disk, this is retried after the next group. Any other failure is permanent,
            // and is thrown by the next call.
            target.onReadFailure(e);
            return false;
        }
    }

    /**
     * Runs periodically on the writer thread, between groups. While appends keep that thread busy,
     * their syncs delete the garbage-collected files instead.
     */
    private void reclaimSpace() {
        synchronized (lock) {
            if (closed || failureLatch.hasFailed()) return;
        }
        if (database.claimRewrite()) rewrite();
        database.collectGarbage();
        if (database.hasGarbage()) syncOrReopen();
    }

    /** Replaces the environment with a copy of its live records. Appends wait meanwhile. */
    private void rewrite() {
        XodusDatabase original = database;
        XodusDatabase copy =
                CurrentGeneration.replaceWithCopy(env, original, settings, failureLatch);
        environmentLock.writeLock().lock();
        try {
            database = copy;
        } finally {
            environmentLock.writeLock().unlock();
        }
        original.close();
        original.delete();
    }

    // ---- reads ----

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        environmentLock.readLock().lock();
        try {
            return readLocked(from, toExclusive, maxBytes);
        } finally {
            environmentLock.readLock().unlock();
        }
    }

    private List<LogEntry> readLocked(long from, long toExclusive, long maxBytes) {
        XodusDatabase source;
        Transaction transaction;
        List<LogEntry> unwrittenEntries =
                new ArrayList<>(); // a suffix of the range, possibly all of it
        synchronized (lock) {
            LogMetadata currentMetadata = currentMetadata();
            if (from >= toExclusive) return List.of();
            requireInRange(currentMetadata, from);
            requireInRange(currentMetadata, toExclusive - 1);
            unwrittenEntries.addAll(pendingEntries.subMap(from, toExclusive).values());
            if (unwrittenEntries.size() == toExclusive - from) {
                return concatWithinLimit(List.of(), unwrittenEntries, maxBytes);
            }
            source = database;
            transaction = source.beginReadTransaction();
        }
        try {
            long storedEnd = toExclusive - unwrittenEntries.size();
            List<LogEntry> storedEntries =
                    XodusDatabase.callXodus(
                            () -> LogRecords.read(source, transaction, from, storedEnd, maxBytes));
            return storedEntries.size() < storedEnd - from
                    ? storedEntries
                    : concatWithinLimit(storedEntries, unwrittenEntries, maxBytes);
        } catch (StorageException e) {
            throw source.onReadFailure(e);
        } finally {
            transaction.abort();
        }
    }

    private static List<LogEntry> concatWithinLimit(
            List<LogEntry> first, List<LogEntry> second, long maxBytes) {
        List<LogEntry> result = new ArrayList<>(first);
        long totalBytes = 0;
        for (LogEntry entry : first) totalBytes += entry.data().length;
        for (LogEntry entry : second) {
            totalBytes += entry.data().length;
            if (totalBytes > maxBytes && !result.isEmpty()) break;
            result.add(entry);
        }
        return result;
    }

    @Override
    public long sizeOnDisk() {
        synchronized (lock) {
            requireUsable();
        }
        return database.sizeOnDisk();
    }

    @Override
    public long memoryBytes() {
        synchronized (lock) {
            requireUsable();
        }
        return database.memoryBytes();
    }

    @Override
    public void close() {
        synchronized (lock) {
            if (closed) return;
            closed = true;
        }
        writer.call(this::syncBeforeClose);
        writer.shutdown();
        environmentLock.writeLock().lock();
        try {
            database.close();
        } finally {
            environmentLock.writeLock().unlock();
            DirectoryLock.release(directoryLock);
        }
    }

    /**
     * Moves the last checkpoint to the checkpoint file, and syncs the deletion of compacted
     * entries. The entries may reappear after a crash, but should not after a clean close.
     */
    private Void syncBeforeClose() {
        try {
            if (!failureLatch.hasFailed()) database.sync();
        } catch (StorageException e) {
            // The entries reappear at the next start, and are deleted again.
        }
        return null;
    }
}
