package io.quorate.spi.toolkit;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.WriteBuffer.Change;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;

/**
 * Collects lazy commits on the heap, and passes them to another store as large batches in the
 * background. Use it for an engine whose transactions have a high fixed cost, such as a B-tree or
 * an SQL database: the server commits after each group of requests, and their responses wait for
 * that. etcd buffers its bbolt transactions for the same reason.
 *
 * <p>The buffer is flushed after one second, or when a quarter of it is used. A commit waits for
 * the other store only if it is synced, clears a keyspace, does not fit in the buffer, or follows a
 * failed flush. It then flushes the buffer itself, so a full disk rejects it without effect. Views,
 * {@link #sizeInUse} and {@link #memoryBytes} include the buffer. An open view retains the buffer
 * that it was opened with.
 *
 * <p>This class meets the contract of {@link StateStore}, including its thread safety, if the other
 * store does. That store gets its commits from one thread at a time, but not always from the same
 * one.
 */
@Stable(since = "1.2")
public final class BufferedStateStore extends ForwardingStateStore {
    private static final long FLUSH_DELAY_MILLIS = 1000;
    private static final byte[] NO_BYTES = {};

    private final long capacityBytes;
    private final ScheduledThreadPoolExecutor flusher =
            new ScheduledThreadPoolExecutor(
                    1,
                    Thread.ofPlatform().daemon().name("quorate-state-flush").factory(),
                    new ThreadPoolExecutor.DiscardPolicy());

    // The locks are acquired in this order.

    /** Held to change the other store. */
    private final Object flushLock = new Object();

    /** Held to change the buffers. */
    private final Object bufferLock = new Object();

    /** Readers hold it while they combine the buffers with the other store. */
    private final ReentrantReadWriteLock swapLock = new ReentrantReadWriteLock();

    /** Takes the commits. */
    private volatile WriteBuffer active = WriteBuffer.EMPTY;

    /** Is being flushed, or has failed to be. The other store may already contain it. */
    private volatile WriteBuffer frozen = WriteBuffer.EMPTY;

    /** The other store's size in use without {@link #frozen}, unless that is empty. */
    private long sizeBeforeFrozen;

    /** An upper bound of the keys, by keyspace ID. Guarded by {@link #bufferLock}. */
    private final Map<Integer, byte[]> highestKeys = new HashMap<>();

    private volatile boolean flushFailed;
    private volatile boolean closed;

    /**
     * Wraps a store, which nothing else may then change. Closing this store discards the buffer,
     * and closes the other one.
     *
     * @param capacityBytes the heap size of the buffer, as a part of {@link
     *     io.quorate.spi.storage.StorageEnv#memoryBudgetBytes()}; at most the other store's largest
     *     batch. A few MiB are enough
     * @throws IllegalArgumentException if the capacity is not positive
     */
    public BufferedStateStore(StateStore store, long capacityBytes) {
        super(store);
        if (capacityBytes <= 0) {
            throw new IllegalArgumentException("capacityBytes must be positive: " + capacityBytes);
        }
        this.capacityBytes = capacityBytes;
        flusher.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        long appliedIndex = applied().index();
        if (position.index() < appliedIndex) {
            throw new IllegalArgumentException(
                    "cannot commit at index %d: already at index %d"
                            .formatted(position.index(), appliedIndex));
        }
        if (durability == Durability.LAZY && !flushFailed && tryBuffer(batch, position)) {
            return CompletableFuture.completedFuture(null);
        }
        synchronized (flushLock) {
            flush();
            synchronized (bufferLock) {
                highestKeys.clear();
            }
            return super.commit(batch, position, durability);
        }
    }

    private boolean tryBuffer(WriteBatch batch, LogPosition position) {
        List<Change> changes = new ArrayList<>();
        long heapBytes = 0;
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put put ->
                        changes.add(new Change(put.keyspace(), put.key(), put.value()));
                case WriteBatch.Delete delete ->
                        changes.add(new Change(delete.keyspace(), delete.key(), null));
                case WriteBatch.Clear _ -> {
                    return false;
                }
            }
            heapBytes += changes.getLast().heapBytes();
            if (heapBytes > capacityBytes) return false;
        }
        synchronized (bufferLock) {
            if (bufferedBytes() + heapBytes > capacityBytes) return false;
            WriteBuffer before = active;
            ByteTree.Editor<Change> editor = before.changes().edit();
            long liveBytesDelta = before.liveBytesDelta();
            for (Change change : changes) {
                liveBytesDelta += change.liveBytes() - replace(editor, change);
            }
            active =
                    new WriteBuffer(
                            editor.build(),
                            position,
                            before.heapBytes() + heapBytes,
                            liveBytesDelta);
            scheduleFlush(before);
            return true;
        }
    }

    /** Adds a change, and returns the size of the record that it replaces. */
    private long replace(ByteTree.Editor<Change> editor, Change change) {
        byte[] treeKey = WriteBuffer.treeKey(change.keyspace, change.key);
        Change previous = editor.put(treeKey, change);
        // Most records are new revisions, which need no lookup.
        if (Arrays.compareUnsigned(change.key, highestKey(change.keyspace)) > 0) {
            highestKeys.put(change.keyspace.id(), change.key);
            return 0;
        }
        if (previous == null) previous = frozen.changes().get(treeKey);
        return previous == null ? storedBytes(change.keyspace, change.key) : previous.liveBytes();
    }

    private byte[] highestKey(Keyspace keyspace) {
        return highestKeys.computeIfAbsent(
                keyspace.id(),
                _ -> {
                    try (ReadView view = super.view();
                            Cursor cursor =
                                    view.cursor(keyspace, null, null, /* descending= */ true)) {
                        return cursor.next() ? cursor.key() : NO_BYTES;
                    }
                });
    }

    /** Uses a cursor, which can tell the length of a value without reading it. */
    private long storedBytes(Keyspace keyspace, byte[] key) {
        try (ReadView view = super.view();
                Cursor cursor =
                        view.cursor(keyspace, key, Arrays.copyOf(key, key.length + 1), false)) {
            if (!cursor.next()) return 0;
            return (long) key.length + cursor.readValuePrefixAndSuffix(NO_BYTES, NO_BYTES);
        }
    }

    private void scheduleFlush(WriteBuffer before) {
        long threshold = capacityBytes / 4;
        if (before.heapBytes() <= threshold && active.heapBytes() > threshold) {
            flusher.execute(this::flushInBackground);
        } else if (flusher.getQueue().isEmpty()) {
            var _ =
                    flusher.schedule(
                            this::flushInBackground, FLUSH_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void flushInBackground() {
        try {
            flush();
        } catch (RuntimeException e) {
            // The next commit tries again, and throws. A store reports a fatal failure itself.
        }
    }

    /** Passes all commits so far to the other store. After a failure, they remain buffered. */
    private void flush() {
        synchronized (flushLock) {
            boolean flushed = false;
            try {
                writeFrozen();
                swap(() -> {
                    sizeBeforeFrozen = super.sizeInUse();
                    frozen = active;
                    active = WriteBuffer.EMPTY;
                });
                writeFrozen();
                flushed = true;
            } finally {
                flushFailed = !flushed;
            }
        }
    }

    private void writeFrozen() {
        if (frozen.isEmpty()) return;
        var _ = super.commit(frozen.toBatch(), requireNonNull(frozen.applied()), Durability.LAZY);
        swap(() -> frozen = WriteBuffer.EMPTY);
    }

    private void swap(Runnable action) {
        synchronized (bufferLock) {
            swapLock.writeLock().lock();
            try {
                action.run();
            } finally {
                swapLock.writeLock().unlock();
            }
        }
    }

    private <T> T read(Supplier<T> action) {
        swapLock.readLock().lock();
        try {
            return action.get();
        } finally {
            swapLock.readLock().unlock();
        }
    }

    @Override
    public LogPosition applied() {
        return read(() -> {
            // Throws if the store is closed or has failed.
            LogPosition stored = super.applied();
            LogPosition buffered = (active.isEmpty() ? frozen : active).applied();
            return buffered == null ? stored : buffered;
        });
    }

    @Override
    public ReadView view() {
        return read(() -> {
            // First: the other store can take an unbuffered commit while the buffers are empty, and
            // a buffer that follows it must not be combined with a view that precedes it.
            WriteBuffer latest = active;
            ReadView base = BufferedReadView.of(super.view(), frozen, () -> closed);
            return BufferedReadView.of(base, latest, () -> closed);
        });
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        return new Installer(super.beginInstall(position));
    }

    @Override
    public long sizeInUse() {
        return read(() -> {
            long stored = super.sizeInUse();
            if (!frozen.isEmpty()) stored = sizeBeforeFrozen + frozen.liveBytesDelta();
            return Math.max(0, stored + active.liveBytesDelta());
        });
    }

    @Override
    public long sizeOnDisk() {
        return read(() ->
                super.sizeOnDisk()
                        + Math.max(0, frozen.liveBytesDelta())
                        + Math.max(0, active.liveBytesDelta()));
    }

    @Override
    public long memoryBytes() {
        return read(() -> super.memoryBytes() + bufferedBytes());
    }

    private long bufferedBytes() {
        return frozen.heapBytes() + active.heapBytes();
    }

    @Override
    public void defragment() {
        flush();
        super.defragment();
    }

    @Override
    public void close() {
        closed = true;
        flusher.shutdown();
        synchronized (flushLock) {
            super.close();
        }
    }

    /** Discards the buffers together with the old state. New views wait for its commit. */
    private final class Installer implements SnapshotInstaller {
        private final SnapshotInstaller installer;

        Installer(SnapshotInstaller installer) {
            this.installer = installer;
        }

        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {
            installer.put(keyspace, key, value);
        }

        @Override
        public void prepare() {
            installer.prepare();
        }

        @Override
        public void commit() {
            synchronized (flushLock) {
                swap(() -> {
                    installer.commit();
                    active = WriteBuffer.EMPTY;
                    frozen = WriteBuffer.EMPTY;
                    highestKeys.clear();
                });
            }
        }

        @Override
        public void close() {
            installer.close();
        }
    }
}
