package io.quorate.engine.node;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingStateStore;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * An in-memory state store that loses unflushed commits in a crash. Commits can be stalled or made
 * to fail.
 */
public final class SimulatedStore extends ForwardingStateStore {
    private final StateStore memoryStore;
    private final List<Commit> commits = new ArrayList<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition released = lock.newCondition();
    private int durableCommitCount;
    private boolean commitsStalled;
    private boolean installsStalled;
    private boolean flushesStalled;
    private final List<CompletableFuture<Void>> pendingFlushes = new ArrayList<>();
    private int commitsToFlush;
    private boolean installsFail;
    private StorageException failure;
    private boolean outOfMemory;
    private int outOfMemoryCommits;
    private boolean closed;

    public SimulatedStore() {
        this(new MemoryStorageProvider().openState(TestStorage.env(null)));
    }

    private SimulatedStore(StateStore memoryStore) {
        super(memoryStore);
        this.memoryStore = memoryStore;
    }

    /** Returns a store that a crash at this moment could leave behind. */
    public SimulatedStore copyAfterCrash(RandomGenerator random) {
        lock.lock();
        try {
            SimulatedStore survivor = new SimulatedStore();
            int survivingCommitCount =
                    durableCommitCount + random.nextInt(commits.size() - durableCommitCount + 1);
            for (Commit commit : commits.subList(0, survivingCommitCount)) {
                survivor.commit(commit.batch, commit.position, Durability.SYNC);
            }
            return survivor;
        } finally {
            lock.unlock();
        }
    }

    /** Crashes the log and the store at the same moment. */
    public SurvivingStorage copyAfterCrash(SimulatedLog log, RandomGenerator random) {
        lock.lock();
        try {
            synchronized (log) {
                return new SurvivingStorage(log.copyAfterCrash(random), copyAfterCrash(random));
            }
        } finally {
            lock.unlock();
        }
    }

    public record SurvivingStorage(SimulatedLog log, SimulatedStore store) {}

    /** Blocks commits and snapshot installs until {@link #release}. */
    void stall() {
        lock.lock();
        commitsStalled = true;
        installsStalled = true;
        lock.unlock();
    }

    /** Blocks snapshot installs until {@link #release}. */
    void stallInstalls() {
        lock.lock();
        installsStalled = true;
        lock.unlock();
    }

    /**
     * Delays the completion of flushes until {@link #release}. Their commits are visible
     * immediately.
     */
    void stallFlushes() {
        lock.lock();
        flushesStalled = true;
        lock.unlock();
    }

    /** Returns whether a flush is in progress. */
    boolean isFlushing() {
        lock.lock();
        try {
            return !pendingFlushes.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Makes snapshot installs fail for lack of space until {@link #release}. */
    void failInstalls() {
        lock.lock();
        installsFail = true;
        lock.unlock();
    }

    void release() {
        lock.lock();
        installsFail = false;
        commitsStalled = false;
        installsStalled = false;
        flushesStalled = false;
        released.signalAll();
        List<CompletableFuture<Void>> completedFlushes = List.copyOf(pendingFlushes);
        pendingFlushes.clear();
        durableCommitCount = Math.max(durableCommitCount, commitsToFlush);
        lock.unlock();
        completedFlushes.forEach(flush -> flush.complete(null));
    }

    /**
     * Waits with a timeout, so that the member can still stop if a failed test never releases the
     * store.
     */
    private void await(BooleanSupplier condition) {
        long remainingNanos = TimeUnit.SECONDS.toNanos(120);
        while (!condition.getAsBoolean()) {
            if (remainingNanos <= 0) {
                throw new IllegalStateException("the store was never released");
            }
            try {
                remainingNanos = this.released.awaitNanos(remainingNanos);
            } catch (InterruptedException e) {
                throw new IllegalStateException("the member's threads must not be interrupted", e);
            }
        }
    }

    /**
     * Makes all further commits throw the given exception. Pass null to let commits succeed again.
     */
    void failCommitsWith(StorageException thrown) {
        lock.lock();
        failure = thrown;
        lock.unlock();
    }

    /** Makes all further commits throw {@link OutOfMemoryError}. */
    void exhaustMemory() {
        lock.lock();
        outOfMemory = true;
        lock.unlock();
    }

    /** Returns the number of commits that threw {@link OutOfMemoryError}. */
    int outOfMemoryCommits() {
        lock.lock();
        try {
            return outOfMemoryCommits;
        } finally {
            lock.unlock();
        }
    }

    public boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        lock.lock();
        try {
            await(() -> !commitsStalled);
            if (outOfMemory) {
                outOfMemoryCommits++;
                throw new OutOfMemoryError("simulated");
            }
            if (failure != null) {
                throw failure;
            }
            // Batches are never reused, so this one can be replayed after a crash.
            commits.add(new Commit(batch, position));
            if (durability == Durability.SYNC && flushesStalled) {
                var unused = memoryStore.commit(batch, position, Durability.LAZY);
                pendingFlushes.add(new CompletableFuture<>());
                commitsToFlush = commits.size();
                return pendingFlushes.getLast();
            }
            if (durability == Durability.SYNC) {
                durableCommitCount = commits.size();
            }
            return memoryStore.commit(batch, position, durability);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public LogPosition durableApplied() {
        lock.lock();
        try {
            return durableCommitCount == 0
                    ? LogPosition.NONE
                    : commits.get(durableCommitCount - 1).position;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        SnapshotInstaller installer = memoryStore.beginInstall(position);
        WriteBatch installedRecords = new WriteBatch();
        return new SnapshotInstaller() {
            @Override
            public void put(Keyspace keyspace, byte[] key, byte[] value) {
                installer.put(keyspace, key, value);
                installedRecords.put(keyspace, key, value);
            }

            @Override
            public void prepare() {
                lock.lock();
                try {
                    if (installsFail) {
                        throw new StorageException.NoSpaceException(
                                "the simulated disk is full", null);
                    }
                } finally {
                    lock.unlock();
                }
            }

            @Override
            public void commit() {
                lock.lock();
                try {
                    SimulatedStore.this.await(() -> !installsStalled);
                    installer.commit();
                    commits.clear();
                    commits.add(new Commit(installedRecords, position));
                    durableCommitCount = 1;
                } finally {
                    lock.unlock();
                }
            }

            @Override
            public void close() {
                installer.close();
            }
        };
    }

    @Override
    public void close() {
        lock.lock();
        closed = true;
        lock.unlock();
        memoryStore.close();
    }

    private record Commit(WriteBatch batch, LogPosition position) {}
}
