package io.quorate.engine.node;

import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.spi.storage.ForwardingStateStore;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * A state in the heap whose lazy commits are lost by a crash unless a force came after. Commits can
 * be held up or made to fail.
 */
public final class SimulatedStore extends ForwardingStateStore {
    private final StateStore memory;
    private final List<Commit> commits = new ArrayList<>();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition released = lock.newCondition();
    private int durableCommits;
    private boolean commitsStalled;
    private boolean installsStalled;
    private boolean flushesStalled;
    private final List<CompletableFuture<Void>> flushes = new ArrayList<>();
    private int commitsToFlush;
    private boolean installsFail;
    private StorageException failure;
    private boolean outOfMemory;
    private int outOfMemoryCommits;
    private boolean closed;

    public SimulatedStore() {
        this(new MemoryStorageProvider().openState(TestStorage.env(null)));
    }

    private SimulatedStore(StateStore memory) {
        super(memory);
        this.memory = memory;
    }

    /** The state as a crash at this moment may leave it. */
    public SimulatedStore crash(RandomGenerator random) {
        lock.lock();
        try {
            SimulatedStore survivor = new SimulatedStore();
            int kept = durableCommits + random.nextInt(commits.size() - durableCommits + 1);
            for (Commit commit : commits.subList(0, kept)) {
                survivor.commit(commit.batch, commit.position, Durability.SYNC);
            }
            return survivor;
        } finally {
            lock.unlock();
        }
    }

    /** Log and state as a crash of both at one moment may leave them. */
    public Survivors crash(SimulatedLog log, RandomGenerator random) {
        lock.lock();
        try {
            synchronized (log) {
                return new Survivors(log.crash(random), crash(random));
            }
        } finally {
            lock.unlock();
        }
    }

    public record Survivors(SimulatedLog log, SimulatedStore store) {}

    /** Commits, of snapshots too, block from now on, until {@link #release}. */
    void stall() {
        lock.lock();
        commitsStalled = true;
        installsStalled = true;
        lock.unlock();
    }

    /** The same, for snapshots only. */
    void stallInstalls() {
        lock.lock();
        installsStalled = true;
        lock.unlock();
    }

    /** Forces do not end from now on, until {@link #release}; they take their commits at once. */
    void stallFlushes() {
        lock.lock();
        flushesStalled = true;
        lock.unlock();
    }

    /** Whether a force is under way. */
    boolean isFlushing() {
        lock.lock();
        try {
            return !flushes.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** There is no space for a snapshot, until {@link #release}. */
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
        List<CompletableFuture<Void>> completed = List.copyOf(flushes);
        flushes.clear();
        durableCommits = Math.max(durableCommits, commitsToFlush);
        lock.unlock();
        completed.forEach(flush -> flush.complete(null));
    }

    /** A test that has failed does not release; the member must be able to stop all the same. */
    private void await(BooleanSupplier released) {
        long remainingNanos = TimeUnit.SECONDS.toNanos(120);
        while (!released.getAsBoolean()) {
            if (remainingNanos <= 0) {
                throw new IllegalStateException("nobody released the store");
            }
            try {
                remainingNanos = this.released.awaitNanos(remainingNanos);
            } catch (InterruptedException e) {
                throw new IllegalStateException("nobody may interrupt the member's threads", e);
            }
        }
    }

    void failNextCommit(StorageException thrown) {
        lock.lock();
        failure = thrown;
        lock.unlock();
    }

    /** Each commit from now on finds no memory. */
    void exhaustMemory() {
        lock.lock();
        outOfMemory = true;
        lock.unlock();
    }

    /** Commits that found no memory. */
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
            // The batch is reused by nobody, so it can be replayed after a crash.
            commits.add(new Commit(batch, position));
            if (durability == Durability.SYNC && flushesStalled) {
                var unused = memory.commit(batch, position, Durability.LAZY);
                flushes.add(new CompletableFuture<>());
                commitsToFlush = commits.size();
                return flushes.getLast();
            }
            if (durability == Durability.SYNC) {
                durableCommits = commits.size();
            }
            return memory.commit(batch, position, durability);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public LogPosition durableApplied() {
        lock.lock();
        try {
            return durableCommits == 0
                    ? LogPosition.NONE
                    : commits.get(durableCommits - 1).position;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        SnapshotInstaller installer = memory.beginInstall(position);
        WriteBatch all = new WriteBatch();
        return new SnapshotInstaller() {
            @Override
            public void put(Keyspace keyspace, byte[] key, byte[] value) {
                installer.put(keyspace, key, value);
                all.put(keyspace, key, value);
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
                    commits.add(new Commit(all, position));
                    durableCommits = 1;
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
        memory.close();
    }

    private record Commit(WriteBatch batch, LogPosition position) {}
}
