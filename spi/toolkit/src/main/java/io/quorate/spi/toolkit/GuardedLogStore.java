package io.quorate.spi.toolkit;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;

/**
 * Makes the calls to a {@link LogStore}. It turns every failure into a {@link StorageException},
 * remembers a permanent one, and keeps calls from overlapping with the close. The rules for threads
 * are those of the store.
 */
final class GuardedLogStore implements LogStore.Host {
    private final StorageEnv env;
    private final IoThread writer;
    private final AtomicReference<@Nullable StorageException> failure = new AtomicReference<>();

    /** The read lock is held for a call, and the write lock for the close. */
    private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();

    /** Null unless the store is open. */
    private volatile @Nullable LogStore store;

    // Confined to the writer thread.
    private @Nullable LogWatermark watermark;
    private long syncStartNanos;

    private interface Call<T> {
        T on(LogStore store) throws IOException;
    }

    GuardedLogStore(StorageEnv env, IoThread writer) {
        this.env = env;
        this.writer = writer;
    }

    /** Opens the store, and returns its header. The caller must close it, also after a failure. */
    LogHeader open(LogStore.Opener opener, boolean hasWatermark) {
        try {
            if (hasWatermark) LogWatermark.createIfNew(env);
            LogStore opened = opener.open(this);
            store = opened;
            LogHeader header = opened.header();
            if (hasWatermark) watermark = LogWatermark.open(env, header);
            return header;
        } catch (IOException e) {
            throw StorageException.of("cannot open the Raft log in " + env.directory(), e);
        }
    }

    void write(LogStore.Change change) {
        long startNanos = System.nanoTime();
        syncStartNanos = startNanos;
        call(open -> {
            open.write(change);
            env.observe(StorageEnv.Timing.LOG_WRITE, syncStartNanos - startNanos);
            env.observe(StorageEnv.Timing.LOG_FSYNC, System.nanoTime() - syncStartNanos);
            if (watermark != null) watermark.advance(change.header());
            return change;
        });
    }

    void deleteOldest(LogStore.Change change) {
        call(open -> {
            open.deleteOldest(change);
            return change;
        });
    }

    void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
        call(open -> {
            open.read(from, toExclusive, consumer);
            return consumer;
        });
    }

    long sizeOnDisk() {
        return call(LogStore::sizeOnDisk);
    }

    long memoryBytes() {
        return call(LogStore::memoryBytes);
    }

    private <T> T call(Call<T> call) {
        closeLock.readLock().lock();
        try {
            LogStore open = store;
            if (open == null) throw new StorageException.ClosedException("the Raft log");
            throwIfFailed();
            return call.on(open);
        } catch (IOException e) {
            throw failIfPermanent(
                    StorageException.of("cannot use the Raft log in " + env.directory(), e));
        } catch (StorageException e) {
            throw failIfPermanent(e);
        } catch (RuntimeException | Error e) {
            throw failIfPermanent(
                    new StorageException.FatalException(
                            "the Raft log has failed: " + e + "; restart this member", e));
        } finally {
            closeLock.readLock().unlock();
        }
    }

    /** Returns the exception to throw for a failure. */
    StorageException failIfPermanent(StorageException e) {
        if (e instanceof StorageException.NoSpaceException
                || e instanceof StorageException.ClosedException) {
            return e;
        }
        fail(e);
        return requireNonNull(failure.get());
    }

    void throwIfFailed() {
        StorageException first = failure.get();
        if (first != null) throw first;
    }

    @Override
    public void fail(StorageException e) {
        if (failure.compareAndSet(null, e)) env.reportFailure(e);
    }

    @Override
    public Executor writer() {
        return writer::execute;
    }

    @Override
    public void beginSync() {
        syncStartNanos = System.nanoTime();
    }

    /** Closes the store if it is open, and returns whether it was. */
    boolean close() {
        closeLock.writeLock().lock();
        LogStore open = store;
        store = null;
        try {
            try {
                if (watermark != null) watermark.close();
            } finally {
                if (open != null) open.close();
            }
            return open != null;
        } catch (IOException e) {
            throw StorageException.of("cannot close the Raft log in " + env.directory(), e);
        } finally {
            closeLock.writeLock().unlock();
        }
    }
}
