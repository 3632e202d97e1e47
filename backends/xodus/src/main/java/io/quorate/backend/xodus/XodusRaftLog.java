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

import jetbrains.exodus.env.Transaction;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The log in an environment of Xodus. An append changes the image in the heap at once; one thread
 * takes all units that wait, writes them in one transaction, forces it with its mark, and completes
 * their futures. What is not yet in Xodus is read from the heap.
 *
 * <p>When the disk is full, the image goes back to the last force and all that waited fails. If it
 * is the mark that found no space, the environment is opened again as of the mark before, since
 * Xodus cannot take a transaction back.
 */
final class XodusRaftLog implements RaftLog {
    /** Payload that goes into one transaction, which lives in the heap. */
    private static final long MAX_GROUP_BYTES = 32L << 20;

    /** Compacted rows that one transaction removes, some milliseconds in which appends wait. */
    private static final long DELETE_BATCH_SIZE = 256;

    private final StorageEnv env;
    private final XodusSettings settings;
    private final AutoCloseable directoryLock;
    private final FailureLatch failure;
    private final IoThread writer = new IoThread("quorate-log-write");

    /** Held for reading to read the environment, for writing to open it again. */
    private final ReentrantReadWriteLock environmentLock = new ReentrantReadWriteLock();

    private volatile XodusDatabase database;

    // Guarded by lock, which is never held over I/O.
    private final Object lock = new Object();
    private final ArrayDeque<Batch> queue = new ArrayDeque<>();
    private final TreeMap<Long, LogEntry> pending = new TreeMap<>(); // not in Xodus yet
    private LogMetadata metadata; // with everything that was appended
    private LogMetadata durable; // with what is acknowledged, and as compacted as the image
    private long durableIndex;
    private boolean scheduled;
    private boolean closed;

    // The entries that are in Xodus; used by the writer thread.
    private long storedFirst;
    private long storedLast;

    /** Something to be written as a whole. {@code after} is the image with it. */
    private record Batch(Change change, LogMetadata after, CompletableFuture<Void> future) {}

    private sealed interface Change {}

    private record Append(List<LogEntry> countEntries, HardState state) implements Change {}

    private record Reset() implements Change {}

    private record Initialize() implements Change {}

    private XodusRaftLog(
            StorageEnv env,
            XodusSettings settings,
            AutoCloseable directoryLock,
            FailureLatch failure,
            XodusDatabase database) {
        this.env = env;
        this.settings = settings;
        this.directoryLock = directoryLock;
        this.failure = failure;
        this.database = database;
        loadMetadata();
    }

    /** Opens and recovers, or creates, the log of a directory. */
    static XodusRaftLog open(StorageEnv env) {
        XodusSettings settings = XodusSettings.ofLog(env.settings());
        AutoCloseable directoryLock = DirectoryLock.acquire(env);
        boolean opened = false;
        IoThread opener = new IoThread("quorate-log-open");
        try {
            XodusRaftLog log = opener.call(() -> openLocked(env, settings, directoryLock));
            opened = true;
            return log;
        } finally {
            opener.shutdown();
            if (!opened) DirectoryLock.release(directoryLock);
        }
    }

    private static XodusRaftLog openLocked(
            StorageEnv env, XodusSettings settings, AutoCloseable directoryLock) {
        FailureLatch failure = new FailureLatch(env);
        try {
            XodusDatabase database =
                    CurrentGeneration.openCurrent(env, StorageProvider.Part.LOG, settings, failure);
            return new XodusRaftLog(env, settings, directoryLock, failure, database);
        } catch (IOException e) {
            throw StorageException.of("cannot open the log in " + env.directory(), e);
        }
    }

    private void loadMetadata() {
        XodusDatabase opened = database;
        Transaction transaction = opened.snapshot();
        try {
            durable = XodusDatabase.callXodus(() -> LogRecords.load(opened, transaction));
        } finally {
            transaction.abort();
        }
        metadata = durable;
        durableIndex = durable.lastIndex();
        storedFirst = durable.baseIndex() + 1;
        storedLast = durable.lastIndex();
    }

    /** Called under lock. */
    private LogMetadata currentMetadata() {
        if (closed) throw new StorageException.ClosedException("raft log xodus");
        failure.throwIfFailed();
        return metadata;
    }

    @Override
    public LogIdentity identity() {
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
            currentMetadata();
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
            LogMetadata current = currentMetadata();
            if (index != current.baseIndex()) requireInRange(current, index);
            return current.term(index);
        }
    }

    private static void requireInRange(LogMetadata metadata, long index) {
        if (index > metadata.baseIndex() && index <= metadata.lastIndex()) return;
        throw new IllegalArgumentException(
                "entry "
                        + index
                        + " is not held; the log holds ("
                        + metadata.baseIndex()
                        + ", "
                        + metadata.lastIndex()
                        + "]");
    }

    @Override
    public void initialize(LogIdentity newIdentity) {
        CompletableFuture<Void> done;
        synchronized (lock) {
            LogMetadata current = currentMetadata();
            if (current.identity() != null && !current.identity().equals(newIdentity)) {
                throw new IllegalArgumentException("the log belongs to " + current.identity());
            }
            done = enqueue(new Initialize(), current.initialize(newIdentity));
        }
        IoThread.await(done);
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, HardState state) {
        synchronized (lock) {
            LogMetadata current = currentMetadata();
            if (!entries.isEmpty()) {
                requireContiguous(current, entries);
                long first = entries.getFirst().index();
                pending.tailMap(first, true).clear();
                for (LogEntry entry : entries) pending.put(entry.index(), entry);
                durableIndex = Math.min(durableIndex, first - 1);
            }
            return enqueue(new Append(List.copyOf(entries), state), current.append(entries, state));
        }
    }

    private static void requireContiguous(LogMetadata metadata, List<LogEntry> entries) {
        long first = entries.getFirst().index();
        if (first > metadata.lastIndex() + 1) {
            throw new IllegalArgumentException(
                    "entry " + first + " leaves a gap after " + metadata.lastIndex());
        }
        long committed = Math.min(metadata.hardState().commit(), metadata.lastIndex());
        if (first <= Math.max(metadata.baseIndex(), committed)) {
            throw new IllegalArgumentException(
                    "entry " + first + " would replace a committed entry");
        }
        for (LogEntry entry : entries) {
            if (entry.index() != first++) {
                throw new IllegalArgumentException(
                        "entry " + entry.index() + " where " + (first - 1) + " was due");
            }
        }
    }

    @Override
    public void reset(long index, long term) {
        CompletableFuture<Void> done;
        synchronized (lock) {
            LogMetadata current = currentMetadata();
            pending.clear();
            durableIndex = Math.min(durableIndex, index);
            done = enqueue(new Reset(), current.reset(index, term));
        }
        IoThread.await(done);
    }

    /** Called under lock. */
    private CompletableFuture<Void> enqueue(Change change, LogMetadata after) {
        metadata = after;
        CompletableFuture<Void> future = new CompletableFuture<>();
        queue.add(new Batch(change, after, future));
        schedule();
        return future;
    }

    private void schedule() {
        if (scheduled) return;
        scheduled = true;
        writer.execute(this::processQueue);
    }

    @Override
    public void compact(long index) {
        synchronized (lock) {
            LogMetadata current = currentMetadata();
            if (index <= current.baseIndex()) return;
            if (index > durableIndex) {
                throw new IllegalArgumentException(
                        "entry " + index + " is not durable; " + durableIndex + " is");
            }
            metadata = current.compact(index, current.term(index));
            durable = durable.compact(index, current.term(index));
            schedule();
        }
    }

    // ---- the writer thread ----

    private void processQueue() {
        while (true) {
            List<Batch> group = takeGroup();
            if (group.isEmpty()) {
                boolean deleted = deleteCompacted(DELETE_BATCH_SIZE);
                synchronized (lock) {
                    if (deleted || !queue.isEmpty()) continue;
                    scheduled = false;
                    return;
                }
            }
            try {
                write(group);
            } catch (StorageException e) {
                rollBack(group, e);
                continue;
            } catch (RuntimeException | Error e) {
                fail(group, e);
                continue;
            }
            acknowledge(group);
            // Faster than rows are added, as the queue may never be empty.
            deleteCompacted(Math.max(DELETE_BATCH_SIZE, 2 * countEntries(group)));
        }
    }

    private static long countEntries(List<Batch> group) {
        long entries = 0;
        for (Batch batch : group) {
            if (batch.change instanceof Append append) entries += append.countEntries.size();
        }
        return entries;
    }

    private List<Batch> takeGroup() {
        List<Batch> group = new ArrayList<>();
        long bytes = 0;
        synchronized (lock) {
            while (!queue.isEmpty() && bytes < MAX_GROUP_BYTES) {
                Batch batch = queue.remove();
                group.add(batch);
                if (batch.change instanceof Append append) {
                    for (LogEntry entry : append.countEntries) bytes += entry.data().length;
                }
            }
        }
        return group;
    }

    private void write(List<Batch> group) {
        failure.throwIfFailed();
        long startNanos = System.nanoTime();
        XodusDatabase target = database;
        long first = storedFirst;
        long last = storedLast;
        boolean written = false;
        try {
            target.update(transaction -> {
                for (Batch batch : group) apply(target, transaction, batch);
            });
            written = true;
        } finally {
            if (!written) {
                storedFirst = first;
                storedLast = last;
            }
        }
        long writtenNanos = System.nanoTime();
        env.observe(StorageEnv.Timing.LOG_WRITE, writtenNanos - startNanos);
        try {
            target.sync();
        } catch (StorageException.NoSpaceException e) {
            if (!reopen()) throw e;
        }
        env.observe(StorageEnv.Timing.LOG_FSYNC, System.nanoTime() - writtenNanos);
    }

    private void apply(XodusDatabase target, Transaction transaction, Batch batch) {
        switch (batch.change) {
            case Append(var entries, var state) -> {
                if (!entries.isEmpty()) put(target, transaction, entries);
                if (state != null) LogRecords.putHardState(target, transaction, state);
            }
            case Reset() -> {
                LogRecords.delete(target, transaction, storedFirst, storedLast);
                LogMetadata after = batch.after;
                LogRecords.putBase(target, transaction, after.baseIndex(), after.baseTerm());
                LogRecords.putHardState(target, transaction, after.hardState());
                storedFirst = after.baseIndex() + 1;
                storedLast = after.baseIndex();
            }
            case Initialize() ->
                    LogRecords.putIdentity(target, transaction, batch.after.identity());
        }
    }

    private void put(XodusDatabase target, Transaction transaction, List<LogEntry> entries) {
        long first = entries.getFirst().index();
        if (first <= storedLast) LogRecords.delete(target, transaction, first, storedLast);
        for (LogEntry entry : entries) LogRecords.put(target, transaction, entry);
        storedLast = entries.getLast().index();
    }

    private void acknowledge(List<Batch> group) {
        synchronized (lock) {
            Batch last = group.getLast();
            // Nobody compacts while a reset is awaited, but perhaps while an append is.
            durable =
                    last.change instanceof Reset
                            ? last.after
                            : last.after.compact(durable.baseIndex(), durable.baseTerm());
            for (Batch batch : group) {
                if (!(batch.change instanceof Append append)) continue;
                // Not one that a later append has replaced meanwhile.
                for (LogEntry entry : append.countEntries) pending.remove(entry.index(), entry);
            }
            long replacedFrom = pending.isEmpty() ? Long.MAX_VALUE : pending.firstKey();
            durableIndex =
                    Math.min(durable.lastIndex(), Math.min(replacedFrom - 1, metadata.lastIndex()));
        }
        for (Batch batch : group) batch.future.complete(null);
    }

    /** Nothing of the group, nor of what waits behind it, is there any more. */
    private void rollBack(List<Batch> group, StorageException reason) {
        List<Batch> failed = new ArrayList<>(group);
        synchronized (lock) {
            failed.addAll(queue);
            queue.clear();
            pending.clear();
            metadata = durable;
            durableIndex = metadata.lastIndex();
        }
        for (Batch batch : failed) batch.future.completeExceptionally(reason);
    }

    private void fail(List<Batch> group, Throwable e) {
        StorageException.FatalException fatal =
                new StorageException.FatalException("the log's writer failed: " + e, e);
        failure.markFailed(fatal);
        rollBack(group, fatal);
    }

    /**
     * Goes back to the last mark. That is the one which found no space if enough of it was written
     * all the same: then this returns true, and the group is durable.
     */
    private boolean reopen() {
        environmentLock.writeLock().lock();
        try {
            long checkpointSequence = database.checkpointSequence();
            database.close();
            database =
                    CurrentGeneration.openCurrent(env, StorageProvider.Part.LOG, settings, failure);
            XodusDatabase opened = database;
            Transaction transaction = opened.snapshot();
            LogMetadata recovered =
                    XodusDatabase.callXodus(() -> LogRecords.load(opened, transaction));
            transaction.abort();
            storedFirst = recovered.baseIndex() + 1;
            storedLast = recovered.lastIndex();
            return opened.checkpointSequence() > checkpointSequence;
        } catch (IOException | StorageException e) {
            throw reopenFailed(e);
        } finally {
            environmentLock.writeLock().unlock();
        }
    }

    /** There is no environment any more that a later call could use. */
    private StorageException reopenFailed(Exception e) {
        var fatal =
                new StorageException.FatalException(
                        "cannot open the log again after a full disk", e);
        failure.markFailed(fatal);
        return fatal;
    }

    /**
     * Removes so many of the rows up to the base, lazily: the next force makes it durable. False
     * when there was nothing to remove, or no space to do it.
     */
    private boolean deleteCompacted(long maxEntries) {
        long base;
        synchronized (lock) {
            // Not the image's, which may begin after a reset that is yet to find its space.
            base = durable.baseIndex();
        }
        if (storedFirst > base || failure.hasFailed()) return false;
        long to = Math.min(base, storedFirst + maxEntries - 1);
        XodusDatabase target = database;
        try {
            target.update(transaction -> {
                long term = LogRecords.read(target, transaction, to).term();
                LogRecords.delete(target, transaction, storedFirst, to);
                LogRecords.putBase(target, transaction, to, term);
            });
            storedFirst = to + 1;
            return true;
        } catch (StorageException e) {
            // Without space it is tried again after the next group. Any other failure is final and
            // reported: the next call tells its caller.
            return false;
        }
    }

    // ---- reading ----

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
        List<LogEntry> unwritten = new ArrayList<>(); // the end of the range, perhaps all of it
        synchronized (lock) {
            LogMetadata current = currentMetadata();
            if (from >= toExclusive) return List.of();
            requireInRange(current, from);
            requireInRange(current, toExclusive - 1);
            unwritten.addAll(pending.subMap(from, toExclusive).values());
            if (unwritten.size() == toExclusive - from) {
                return concatWithinLimit(List.of(), unwritten, maxBytes);
            }
            source = database;
            transaction = source.snapshot();
        }
        try {
            long storedEnd = toExclusive - unwritten.size();
            List<LogEntry> storedEntries =
                    XodusDatabase.callXodus(
                            () -> LogRecords.read(source, transaction, from, storedEnd, maxBytes));
            return storedEntries.size() < storedEnd - from
                    ? storedEntries
                    : concatWithinLimit(storedEntries, unwritten, maxBytes);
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
            currentMetadata();
        }
        return database.sizeOnDisk();
    }

    @Override
    public void close() {
        synchronized (lock) {
            if (closed) return;
            closed = true;
        }
        writer.call(this::syncCompaction);
        writer.shutdown();
        environmentLock.writeLock().lock();
        try {
            database.close();
        } finally {
            environmentLock.writeLock().unlock();
            DirectoryLock.release(directoryLock);
        }
    }

    /** Rows are removed lazily; a crash may bring entries back, a close should not. */
    private Void syncCompaction() {
        try {
            if (!failure.hasFailed()) database.sync();
        } catch (StorageException e) {
            // They are there again at the next start, and are removed again.
        }
        return null;
    }
}
