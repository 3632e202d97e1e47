package io.quorate.backend.memory;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An in-memory Raft log. Append futures are already complete when they are returned. Thread-safe.
 */
final class MemoryRaftLog implements RaftLog {
    private static final CompletableFuture<Void> COMPLETED_FUTURE =
            CompletableFuture.completedFuture(null);

    // All fields are guarded by this.
    private final ArrayList<LogEntry> entries = new ArrayList<>();
    private @Nullable LogIdentity identity;
    private HardState hardState = HardState.EMPTY;
    private long baseIndex;
    private long baseTerm;
    private long payloadBytes;
    private boolean closed;

    @Override
    public synchronized @Nullable LogIdentity identity() {
        requireOpen();
        return identity;
    }

    @Override
    public synchronized void initialize(LogIdentity newIdentity) {
        requireOpen();
        if (identity != null && !identity.equals(newIdentity)) {
            throw new IllegalArgumentException("the log belongs to " + identity);
        }
        identity = newIdentity;
    }

    @Override
    public synchronized long baseIndex() {
        requireOpen();
        return baseIndex;
    }

    @Override
    public synchronized long baseTerm() {
        requireOpen();
        return baseTerm;
    }

    @Override
    public synchronized long lastIndex() {
        requireOpen();
        return baseIndex + entries.size();
    }

    @Override
    public synchronized long durableIndex() {
        return lastIndex();
    }

    @Override
    public synchronized HardState hardState() {
        requireOpen();
        return hardState;
    }

    @Override
    public synchronized long term(long index) {
        requireOpen();
        if (index == baseIndex) return baseTerm;
        requireInRange(index);
        return entry(index).term();
    }

    @Override
    public synchronized CompletableFuture<Void> append(
            List<LogEntry> newEntries, @Nullable HardState newHardState) {
        requireOpen();
        if (!newEntries.isEmpty()) {
            requireContiguous(newEntries);
            truncateSuffix(newEntries.getFirst().index());
            for (LogEntry entry : newEntries) {
                entries.add(entry);
                payloadBytes += entry.data().length;
            }
        }
        if (newHardState != null) hardState = newHardState;
        return COMPLETED_FUTURE;
    }

    @Override
    public synchronized List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        requireOpen();
        if (from >= toExclusive) return List.of();
        requireInRange(from);
        requireInRange(toExclusive - 1);
        List<LogEntry> result = new ArrayList<>();
        long totalBytes = 0;
        for (long index = from; index < toExclusive; index++) {
            LogEntry entry = entry(index);
            totalBytes += entry.data().length;
            if (totalBytes > maxBytes && !result.isEmpty()) break;
            result.add(entry);
        }
        return result;
    }

    @Override
    public synchronized void compact(long index) {
        requireOpen();
        if (index <= baseIndex) return;
        requireInRange(index);
        long term = entry(index).term();
        List<LogEntry> removedEntries = entries.subList(0, (int) (index - baseIndex));
        for (LogEntry entry : removedEntries) payloadBytes -= entry.data().length;
        removedEntries.clear();
        baseIndex = index;
        baseTerm = term;
    }

    @Override
    public synchronized void reset(long index, long term) {
        requireOpen();
        entries.clear();
        payloadBytes = 0;
        baseIndex = index;
        baseTerm = term;
        long commit = Math.max(hardState.commit(), index);
        hardState = new HardState(hardState.term(), hardState.vote(), commit);
    }

    @Override
    public synchronized long sizeOnDisk() {
        requireOpen();
        return payloadBytes;
    }

    @Override
    public long memoryBytes() {
        return sizeOnDisk();
    }

    @Override
    public synchronized void close() {
        closed = true;
        entries.clear();
    }

    private LogEntry entry(long index) {
        return entries.get((int) (index - baseIndex - 1));
    }

    private void truncateSuffix(long index) {
        int retainedCount = (int) (index - baseIndex - 1);
        List<LogEntry> removedEntries = entries.subList(retainedCount, entries.size());
        for (LogEntry entry : removedEntries) payloadBytes -= entry.data().length;
        removedEntries.clear();
    }

    private void requireContiguous(List<LogEntry> newEntries) {
        long nextIndex = newEntries.getFirst().index();
        if (nextIndex > lastIndex() + 1) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " leaves a gap after " + lastIndex());
        }
        if (nextIndex <= Math.max(baseIndex, Math.min(hardState.commit(), lastIndex()))) {
            throw new IllegalArgumentException(
                    "entry " + nextIndex + " would replace a committed entry");
        }
        for (LogEntry entry : newEntries) {
            if (entry.index() != nextIndex++) {
                throw new IllegalArgumentException(
                        "expected entry " + (nextIndex - 1) + ", but got " + entry.index());
            }
        }
    }

    private void requireInRange(long index) {
        if (index <= baseIndex || index > baseIndex + entries.size()) {
            throw new IllegalArgumentException(
                    "entry "
                            + index
                            + " is out of range ("
                            + baseIndex
                            + ", "
                            + (baseIndex + entries.size())
                            + "]");
        }
    }

    private void requireOpen() {
        if (closed) throw new StorageException.ClosedException("in-memory raft log");
    }
}
