package io.quorate.engine.node;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.random.RandomGenerator;

/**
 * An in-memory log whose disk can stall, fill up, fail and lose power. It records every operation;
 * a crash replays the durable ones and a random prefix of the rest.
 */
public final class SimulatedLog implements RaftLog {
    private final List<Op> ops = new ArrayList<>();
    private final List<LogEntry> entries = new ArrayList<>();
    private final Deque<PendingSync> pendingSyncs = new ArrayDeque<>();
    private final ExecutorService syncExecutor =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    private int durableOpCount;
    private long durableIndex;
    private LogIdentity identity;
    private HardState hardState = HardState.EMPTY;
    private long baseIndex;
    private long baseTerm;
    private boolean stalled;
    private boolean diskFull;
    private boolean resetsFail;
    private int failedResets;
    private StorageException failure;
    private boolean closed;

    /** Returns a log that a crash at this moment could leave behind. */
    public synchronized SimulatedLog copyAfterCrash(RandomGenerator random) {
        SimulatedLog survivor = new SimulatedLog();
        int survivingOpCount = durableOpCount + random.nextInt(ops.size() - durableOpCount + 1);
        for (Op op : ops.subList(0, survivingOpCount)) {
            survivor.execute(op);
        }
        survivor.ops.addAll(ops.subList(0, survivingOpCount));
        survivor.durableOpCount = survivingOpCount;
        survivor.durableIndex = survivor.lastIndex();
        return survivor;
    }

    /** Stops making writes durable until {@link #release}. */
    public synchronized void stall() {
        stalled = true;
    }

    public void release() {
        synchronized (this) {
            stalled = false;
            if (closed) {
                return;
            }
        }
        syncExecutor.execute(this::sync);
    }

    /** Makes the next fsync and all later ones fail. */
    synchronized void failSyncs() {
        failure = new StorageException.FatalException("the simulated disk failed", null);
    }

    /** Makes appends and resets fail for lack of space until {@link #freeSpace}. */
    public synchronized void fillDisk() {
        diskFull = true;
    }

    public synchronized void freeSpace() {
        diskFull = false;
        resetsFail = false;
    }

    /** Makes resets fail for lack of space until {@link #freeSpace}. */
    synchronized void failResets() {
        resetsFail = true;
    }

    /** Returns the number of resets that failed for lack of space. */
    synchronized int failedResets() {
        return failedResets;
    }

    /** Discards all batches that are not durable. */
    private void rollBack() {
        List<Op> durableOperations = List.copyOf(ops.subList(0, durableOpCount));
        ops.clear();
        entries.clear();
        identity = null;
        hardState = HardState.EMPTY;
        baseIndex = 0;
        baseTerm = 0;
        durableOperations.forEach(this::executeAndRecord);
        durableIndex = lastIndex();
    }

    /** Returns the number of entries in each batch appended so far. */
    public synchronized List<Integer> batchSizes() {
        return ops.stream()
                .filter(op -> op instanceof Append)
                .map(op -> ((Append) op).entries.size())
                .toList();
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized LogIdentity identity() {
        return identity;
    }

    @Override
    public synchronized void initialize(LogIdentity value) {
        executeAndRecord(new Initialize(value));
        markAllDurable();
    }

    @Override
    public synchronized long baseIndex() {
        return baseIndex;
    }

    @Override
    public synchronized long baseTerm() {
        return baseTerm;
    }

    @Override
    public synchronized long lastIndex() {
        return baseIndex + entries.size();
    }

    @Override
    public synchronized long durableIndex() {
        return durableIndex;
    }

    @Override
    public synchronized HardState hardState() {
        return hardState;
    }

    @Override
    public synchronized long term(long index) {
        return index == baseIndex ? baseTerm : entries.get(slot(index)).term();
    }

    @Override
    public synchronized CompletableFuture<Void> append(
            List<LogEntry> batch, HardState newHardState) {
        if (closed) {
            throw new StorageException.ClosedException("the simulated log");
        }
        if (!batch.isEmpty()
                && (batch.getFirst().index() > lastIndex() + 1
                        || batch.getFirst().index() <= hardState.commit())) {
            throw new IllegalArgumentException(
                    "the append leaves a gap or overwrites a committed entry");
        }
        executeAndRecord(new Append(List.copyOf(batch), newHardState));
        CompletableFuture<Void> durable = new CompletableFuture<>();
        pendingSyncs.add(new PendingSync(ops.size(), lastIndex(), durable));
        syncExecutor.execute(this::sync);
        return durable;
    }

    @Override
    public synchronized List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        List<LogEntry> result = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index < toExclusive; index++) {
            LogEntry entry = entries.get(slot(index));
            bytes += entry.data().length;
            if (bytes > maxBytes && !result.isEmpty()) {
                break;
            }
            result.add(entry);
        }
        return result;
    }

    @Override
    public synchronized void compact(long index) {
        if (index > lastIndex()) {
            throw new IllegalArgumentException("entry " + index + " is not in the log");
        }
        executeAndRecord(new Compact(index));
    }

    @Override
    public synchronized void reset(long index, long term) {
        if (diskFull || resetsFail) {
            failedResets++;
            throw new StorageException.NoSpaceException("the simulated disk is full", null);
        }
        executeAndRecord(new Reset(index, term));
        markAllDurable();
    }

    @Override
    public synchronized long sizeOnDisk() {
        return entries.stream().mapToLong(entry -> entry.data().length + 24L).sum();
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        syncExecutor.shutdown();
    }

    private void sync() {
        List<PendingSync> completedSyncs = new ArrayList<>();
        StorageException thrown;
        synchronized (this) {
            if (stalled) {
                return;
            }
            thrown =
                    diskFull
                            ? new StorageException.NoSpaceException(
                                    "the simulated disk is full", null)
                            : failure;
            completedSyncs.addAll(pendingSyncs);
            pendingSyncs.clear();
            if (diskFull && !completedSyncs.isEmpty()) {
                rollBack();
            }
            if (thrown == null && !completedSyncs.isEmpty()) {
                durableOpCount = Math.max(durableOpCount, completedSyncs.getLast().opCount);
                durableIndex = completedSyncs.getLast().lastIndex;
            }
        }
        for (PendingSync pending : completedSyncs) {
            if (thrown == null) {
                pending.durable.complete(null);
            } else {
                pending.durable.completeExceptionally(thrown);
            }
        }
    }

    private void executeAndRecord(Op op) {
        execute(op);
        ops.add(op);
    }

    private void markAllDurable() {
        durableOpCount = ops.size();
        durableIndex = lastIndex();
    }

    private void execute(Op op) {
        switch (op) {
            case Initialize(LogIdentity value) -> identity = value;
            case Append(List<LogEntry> batch, HardState newHardState) -> {
                if (!batch.isEmpty()) {
                    int from = slot(batch.getFirst().index());
                    entries.subList(from, entries.size()).clear();
                    entries.addAll(batch);
                }
                hardState = newHardState == null ? hardState : newHardState;
            }
            case Compact(long index) -> {
                long term = term(index);
                entries.subList(0, slot(index) + 1).clear();
                baseIndex = index;
                baseTerm = term;
            }
            case Reset(long index, long term) -> {
                entries.clear();
                baseIndex = index;
                baseTerm = term;
                hardState = new HardState(hardState.term(), hardState.vote(), index);
            }
        }
    }

    private int slot(long index) {
        return (int) (index - baseIndex - 1);
    }

    private sealed interface Op {}

    private record Initialize(LogIdentity identity) implements Op {}

    private record Append(List<LogEntry> entries, HardState hardState) implements Op {}

    private record Compact(long index) implements Op {}

    private record Reset(long index, long term) implements Op {}

    private record PendingSync(int opCount, long lastIndex, CompletableFuture<Void> durable) {}
}
