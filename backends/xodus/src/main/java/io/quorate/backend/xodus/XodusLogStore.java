package io.quorate.backend.xodus;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;

import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.io.IOException;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The entries of a Raft log in a Xodus environment. A write is one transaction, synced with a
 * checkpoint. The checkpoint is in the data file, so a write takes one fsync.
 *
 * <p>If the sync runs out of space, the environment is reopened at its last checkpoint, because
 * Xodus cannot undo a committed transaction.
 */
final class XodusLogStore implements LogStore {
    private final StorageEnv env;
    private final XodusSettings settings;
    private final Host host;
    private final FailureLatch failureLatch;

    /** The read lock is held to read the environment, and the write lock to replace it. */
    private final ReentrantReadWriteLock environmentLock = new ReentrantReadWriteLock();

    private volatile XodusDatabase database;

    // Confined to the writer thread.
    private LogHeader stored = LogHeader.EMPTY;
    private LogPosition base = LogPosition.NONE;
    private boolean closed;

    /** Opens and recovers the log in a directory, or creates a new one. */
    XodusLogStore(StorageEnv env, XodusSettings settings, Host host) throws IOException {
        this.env = env;
        this.settings = settings;
        this.host = host;
        failureLatch = new FailureLatch(env, host::fail);
        database =
                CurrentGeneration.openCurrent(
                        env, StorageProvider.Part.LOG, settings, failureLatch);
        GcTimer.start(host.writer(), () -> failureLatch.runInBackground(this::reclaimSpace));
    }

    @Override
    public LogHeader header() {
        stored = loadHeader();
        return stored;
    }

    private LogHeader loadHeader() {
        LogHeader header = query(transaction -> LogRecords.loadHeader(database, transaction));
        base = header.base();
        return header;
    }

    @Override
    public void write(Change change) {
        apply(change);
        host.beginSync();
        try {
            database.syncWithTrailer();
        } catch (StorageException.NoSpaceException e) {
            if (!reopenAtLastCheckpoint()) throw e;
        }
        stored = change.header();
    }

    @Override
    public void deleteOldest(Change change) {
        apply(change);
        stored = change.header();
    }

    private void apply(Change change) {
        database.update(
                transaction -> LogRecords.apply(database, transaction, stored, base, change));
        base = change.header().base();
    }

    /**
     * Reopens the environment at its last checkpoint. Returns true if that is the checkpoint whose
     * write reported a full disk, in which case the change is durable after all.
     */
    private boolean reopenAtLastCheckpoint() {
        environmentLock.writeLock().lock();
        try {
            long durableAddress = database.durableAddress();
            database.close();
            database =
                    CurrentGeneration.openCurrent(
                            env, StorageProvider.Part.LOG, settings, failureLatch);
            loadHeader();
            return database.durableAddress() > durableAddress;
        } catch (IOException | StorageException e) {
            throw failureLatch.markFailed(
                    new StorageException.FatalException(
                            "cannot reopen the log after a full disk", e));
        } finally {
            environmentLock.writeLock().unlock();
        }
    }

    /** Runs periodically between writes. While those keep the thread busy, their syncs suffice. */
    private void reclaimSpace() {
        if (closed || failureLatch.hasFailed()) return;
        if (database.claimRewrite()) rewrite();
        database.collectGarbage();
        try {
            if (database.hasGarbage()) database.syncWithTrailer();
        } catch (StorageException.NoSpaceException e) {
            reopenAtLastCheckpoint();
        }
    }

    /** Replaces the environment with a copy of its live records. Writes wait meanwhile. */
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

    @Override
    public void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
        query(transaction -> LogRecords.read(database, transaction, from, toExclusive, consumer));
    }

    private <T> T query(Function<Transaction, T> query) {
        environmentLock.readLock().lock();
        try {
            Transaction transaction = database.beginReadTransaction();
            try {
                return XodusDatabase.callXodus(() -> query.apply(transaction));
            } catch (StorageException e) {
                throw database.onReadFailure(e);
            } finally {
                transaction.abort();
            }
        } finally {
            environmentLock.readLock().unlock();
        }
    }

    @Override
    public long sizeOnDisk() {
        return database.sizeOnDisk();
    }

    @Override
    public long memoryBytes() {
        return database.memoryBytes();
    }

    /**
     * Moves the last checkpoint to the checkpoint file, and syncs the deletion of compacted
     * entries. The entries may reappear after a crash, but should not after a clean close.
     */
    @Override
    public void close() {
        closed = true;
        try {
            if (!failureLatch.hasFailed()) database.sync();
        } catch (StorageException e) {
            // The entries reappear at the next start, and are deleted again.
        } finally {
            database.close();
        }
    }
}
