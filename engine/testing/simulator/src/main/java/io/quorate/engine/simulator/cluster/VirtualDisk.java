package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.storage.StableStorage;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * The disk of one machine, holding its log, its state store and its index checkpoints. One fsync of
 * the log runs at a time and covers the writes made before it began. A crash keeps a random prefix
 * of the unsynced log writes and, independently, of the unflushed state store commits.
 */
final class VirtualDisk implements IdentityStore {
    private static final long MICRO = 1_000;
    private static final long MILLI = 1_000 * MICRO;
    private static final int MAX_LAZY_COMMITS = 512;

    private final EventScheduler scheduler;
    private final RandomGenerator random;
    private final String name;
    private final StableStorage storage;
    private final int commitsPerFlush;
    private LogImage durableLog = new LogImage();
    private final SimulatedLog.PendingWrites pendingWrites = new SimulatedLog.PendingWrites();
    // The durable version of the state store, followed by the unflushed versions in commit order.
    // The last is the current one.
    private final Deque<SimulatedStore.StateVersion> states = new ArrayDeque<>();
    private final SimulatedCheckpoints checkpoints = new SimulatedCheckpoints(this);

    private @Nullable NodeIncarnation incarnation;
    private int writesBeingSynced;
    private long syncGeneration;
    private long stalledUntil;
    private long slowUntil;
    private long slowLatencyNanos;
    private long fullUntil;
    private ByteString identity = ByteString.EMPTY;
    private ByteString timeline = ByteString.EMPTY;
    // Null if no action is registered.
    private EventScheduler.@Nullable Action afterNextWrite;

    VirtualDisk(
            EventScheduler scheduler,
            RandomGenerator random,
            String name,
            StableStorage storage,
            int commitsPerFlush) {
        this.commitsPerFlush = commitsPerFlush;
        this.storage = storage;
        this.scheduler = scheduler;
        this.random = random;
        this.name = name;
        states.add(SimulatedStore.StateVersion.EMPTY);
    }

    /** Attaches the disk to a new incarnation. */
    void mount(NodeIncarnation owner) {
        incarnation = owner;
    }

    /** Returns whether the member is in a forced start, which blocks on its writes. */
    boolean isInForcedStart() {
        return incarnation != null
                && incarnation.machine().forceNewCluster
                && !incarnation.machine().isUp();
    }

    /** Fills this new disk with the durable content of another. */
    void copyFrom(VirtualDisk original) {
        LogImage log = original.durableLog;
        List<LogImage.Op> writes = new ArrayList<>();
        if (log.identity != null) writes.add(new LogImage.Initialize(log.identity));
        if (log.baseIndex > 0) writes.add(new LogImage.Reset(log.baseIndex, log.baseTerm));
        writes.add(new LogImage.Append(List.copyOf(log.entries), log.hardState));
        writes.forEach(storage::write);
        durableLog = new LogImage(log);
        states.clear();
        states.add(original.durableState());
        checkpoints.copyFrom(original.checkpoints);
        identity = original.identity;
        timeline = original.timeline;
    }

    SimulatedCheckpoints checkpoints() {
        return checkpoints;
    }

    /** Returns the durable content of the log. */
    LogImage durableLog() {
        return durableLog;
    }

    SimulatedStore.StateVersion currentState() {
        return states.getLast();
    }

    SimulatedStore.StateVersion durableState() {
        return states.getFirst();
    }

    /** Tests whether every write to the log is durable. */
    boolean isSynced() {
        return pendingWrites.size() == 0;
    }

    /** Delays all syncs for the given time. */
    void stall(long nanos) {
        stalledUntil = scheduler.now() + nanos;
    }

    /** Makes each sync take between half and one and a half times a latency, for the given time. */
    void slowDown(long latencyNanos, long nanos) {
        slowLatencyNanos = latencyNanos;
        slowUntil = scheduler.now() + nanos;
    }

    /** Makes the disk full for the given time. Writes made meanwhile are rolled back. */
    void simulateFull(long nanos) {
        fullUntil = scheduler.now() + nanos;
    }

    /**
     * Checks for free space.
     *
     * @throws StorageException.NoSpaceException if the disk is full
     */
    void requireSpace() {
        if (isFull()) {
            throw noSpace();
        }
    }

    boolean isFull() {
        return scheduler.now() < fullUntil;
    }

    private static StorageException.NoSpaceException noSpace() {
        return new StorageException.NoSpaceException("the simulated disk is full", null);
    }

    /** Simulates a power failure. */
    void crash() {
        durableLog = pendingWrites.crash(durableLog, storage);
        writesBeingSynced = 0;
        syncGeneration++;
        for (int lostCount = random.nextInt(states.size()); lostCount > 0; lostCount--) {
            states.removeLast();
        }
        while (states.size() > 1) {
            states.removeFirst();
        }
        incarnation = null;
    }

    // ---- identity

    @Override
    public ByteString read() {
        return identity;
    }

    @Override
    public void write(ByteString newIdentity) {
        identity = newIdentity;
    }

    /** Whether the disk has no space left, except that which the log has preallocated. */
    boolean rejectsNewFiles;

    IdentityStore timelineStore() {
        return new IdentityStore() {
            @Override
            public ByteString read() {
                return timeline;
            }

            @Override
            public void write(ByteString value) {
                if ((rejectsNewFiles || scheduler.now() < fullUntil) && !value.isEmpty()) {
                    // Like the real file, this does not tell a full disk from other errors.
                    throw StorageException.of("cannot write", new IOException("no space left"));
                }
                timeline = value;
            }

            @Override
            public CompletableFuture<Void> probe() {
                return rejectsNewFiles || isFull()
                        ? CompletableFuture.failedFuture(noSpace())
                        : CompletableFuture.completedFuture(null);
            }
        };
    }

    // ---- log

    /** Runs an action shortly after the next log write, usually before that write is durable. */
    void onNextWrite(EventScheduler.Action action) {
        afterNextWrite = action;
    }

    CompletableFuture<Void> write(LogImage.Op op) {
        CompletableFuture<Void> durable = pendingWrites.add(op);
        if (afterNextWrite != null) {
            scheduler.schedule(random.nextLong(MILLI), afterNextWrite);
            afterNextWrite = null;
        }
        startSyncIfIdle();
        return durable;
    }

    private void startSyncIfIdle() {
        if (writesBeingSynced == 0 && pendingWrites.size() > 0) {
            writesBeingSynced = pendingWrites.size();
            scheduler.schedule(randomLatency(), new SyncFinished(this, syncGeneration));
        }
    }

    private void onSyncFinished() {
        if (isFull()) {
            writesBeingSynced = 0;
            syncGeneration++;
            // Roll the log back immediately. An append that the member makes before it learns of
            // the failure therefore goes to the rolled-back log.
            List<CompletableFuture<Void>> failedWrites = pendingWrites.discardAll();
            requireNonNull(incarnation).log().rollBack();
            scheduler.schedule(randomLatency(), incarnation, new WritesFailed(name, failedWrites));
        } else {
            completeSync();
        }
    }

    private void completeSync() {
        List<CompletableFuture<Void>> persistedWrites =
                pendingWrites.persist(writesBeingSynced, durableLog, storage);
        writesBeingSynced = 0;
        syncGeneration++;
        scheduler.schedule(0, incarnation, new WritesCompleted(name, persistedWrites));
        startSyncIfIdle();
    }

    /** Makes all pending writes durable immediately, even if the disk is full. */
    void flush() {
        writesBeingSynced = pendingWrites.size();
        completeSync();
    }

    private long randomLatency() {
        long remainingStallNanos = Math.max(0, stalledUntil - scheduler.now());
        return remainingStallNanos
                + (scheduler.now() < slowUntil
                        ? slowLatencyNanos / 2 + random.nextLong(slowLatencyNanos)
                        : 50 * MICRO + random.nextLong(2 * MILLI));
    }

    private record SyncFinished(VirtualDisk disk, long syncGeneration)
            implements EventScheduler.Action {
        @Override
        public void run() {
            if (syncGeneration == disk.syncGeneration) {
                disk.onSyncFinished();
            }
        }

        @Override
        public String toString() {
            return disk.name + ": log synced";
        }
    }

    private record WritesCompleted(String name, List<CompletableFuture<Void>> durable)
            implements EventScheduler.Action {
        @Override
        public void run() {
            durable.forEach(future -> future.complete(null));
        }

        @Override
        public String toString() {
            return name + ": " + durable.size() + " writes durable";
        }
    }

    private record WritesFailed(String name, List<CompletableFuture<Void>> writes)
            implements EventScheduler.Action {
        @Override
        public void run() {
            writes.forEach(future -> future.completeExceptionally(noSpace()));
        }

        @Override
        public String toString() {
            return name + ": no space for " + writes.size() + " writes";
        }
    }

    // ---- state

    void commit(SimulatedStore.StateVersion next) {
        states.add(next);
        // Backends sometimes flush in the background.
        if (states.size() > MAX_LAZY_COMMITS || random.nextInt(commitsPerFlush) == 0) {
            for (int flushedCount = 1 + random.nextInt(states.size() - 1);
                    flushedCount > 0;
                    flushedCount--) {
                states.removeFirst();
            }
        }
    }

    CompletableFuture<Void> flushState() {
        CompletableFuture<Void> durable = new CompletableFuture<>();
        scheduler.schedule(
                5 * randomLatency(), incarnation, new StateFlushed(this, currentState(), durable));
        return durable;
    }

    private record StateFlushed(
            VirtualDisk disk,
            SimulatedStore.StateVersion currentState,
            CompletableFuture<Void> durable)
            implements EventScheduler.Action {
        @Override
        public void run() {
            // Another flush or a snapshot install may have overtaken this one.
            while (disk.states.contains(currentState) && disk.durableState() != currentState) {
                disk.states.removeFirst();
            }
            durable.complete(null);
        }

        @Override
        public String toString() {
            return disk.name + ": state durable at " + currentState.applied().index();
        }
    }

    void install(SimulatedStore.StateVersion installed) {
        states.clear();
        states.add(installed);
    }
}
