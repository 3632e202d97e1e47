package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.storage.StableStorage;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The log of one incarnation. Appends become durable when the disk syncs; a crash keeps a prefix of
 * the unsynced appends.
 */
final class SimulatedLog implements RaftLog {
    private final VirtualDisk disk;
    private final NodeIncarnation incarnation;
    private final SimulatedCluster cluster;
    private LogImage liveImage;
    private boolean rolledBack;

    SimulatedLog(VirtualDisk disk, NodeIncarnation incarnation, SimulatedCluster cluster) {
        this.disk = disk;
        this.incarnation = incarnation;
        this.cluster = cluster;
        this.liveImage = new LogImage(disk.durableLog());
    }

    LogImage image() {
        return liveImage;
    }

    /** Discards all writes that are not durable. */
    void rollBack() {
        liveImage = new LogImage(disk.durableLog());
        rolledBack = true;
    }

    /** Returns whether the member may know of entries that a full disk has rolled back. */
    boolean wasRolledBack() {
        return rolledBack;
    }

    @Override
    public @Nullable LogIdentity identity() {
        return liveImage.identity;
    }

    @Override
    public void initialize(LogIdentity identity) {
        applyAndWrite(new LogImage.Initialize(identity));
        disk.flush();
    }

    @Override
    public long baseIndex() {
        return liveImage.baseIndex;
    }

    @Override
    public long baseTerm() {
        return liveImage.baseTerm;
    }

    @Override
    public long lastIndex() {
        return liveImage.lastIndex();
    }

    @Override
    public long durableIndex() {
        return Math.min(disk.durableLog().lastIndex(), liveImage.lastIndex());
    }

    @Override
    public HardState hardState() {
        return liveImage.hardState;
    }

    @Override
    public long term(long index) {
        return liveImage.term(index);
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        if (!entries.isEmpty()) {
            long first = entries.getFirst().index();
            // A gap occurs when a full disk has rolled the log back and the member has not yet
            // learned of the rollback.
            if (first > liveImage.lastIndex() + 1) {
                throw new IllegalArgumentException(
                        "entry " + first + " leaves a gap after " + liveImage.lastIndex());
            }
            long committed = Math.min(liveImage.hardState.commit(), liveImage.lastIndex());
            if (first <= Math.max(liveImage.baseIndex, committed)) {
                throw new InvariantViolationError(
                        "%s overwrites entry %d in a log with entries (%d, %d] and commit index %d"
                                .formatted(
                                        incarnation,
                                        first,
                                        liveImage.baseIndex,
                                        liveImage.lastIndex(),
                                        committed));
            }
        }
        CompletableFuture<Void> durable =
                applyAndWrite(new LogImage.Append(List.copyOf(entries), hardState));
        if (disk.isInForcedStart()) {
            disk.flush();
            return CompletableFuture.completedFuture(null);
        }
        for (LogEntry entry : entries) {
            incarnation
                    .machine()
                    .checker()
                    .onAppend(incarnation, entry, liveImage.term(entry.index() - 1));
            cluster.crashInjector().onAppend(incarnation, entry);
        }
        return durable;
    }

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        List<LogEntry> result = new ArrayList<>();
        long bytes = 0;
        // Limit the count to simulate large entries, so that a message or a replayed batch can end
        // at any index.
        int limit = cluster.settings().maxReadEntries();
        long end =
                limit == 0
                        ? toExclusive
                        : Math.min(toExclusive, from + 1 + cluster.random().nextInt(limit));
        for (long index = from; index < end; index++) {
            LogEntry entry = liveImage.entry(index);
            bytes += entry.data().length;
            if (bytes > maxBytes && !result.isEmpty()) {
                break;
            }
            result.add(entry);
        }
        return result;
    }

    @Override
    public void compact(long index) {
        if (index > liveImage.baseIndex) {
            applyAndWrite(new LogImage.Compact(index));
        }
    }

    @Override
    public void reset(long index, long term) {
        applyAndWrite(new LogImage.Reset(index, term));
        disk.flush();
    }

    @Override
    public long sizeOnDisk() {
        return 64L * liveImage.entries.size();
    }

    @Override
    public void close() {
        // The disk outlives the incarnation.
    }

    private CompletableFuture<Void> applyAndWrite(LogImage.Op op) {
        liveImage.apply(op);
        return disk.write(op);
    }

    /** The writes that are not yet durable. */
    static final class PendingWrites {
        private final Deque<Write> writes = new ArrayDeque<>();

        private record Write(LogImage.Op op, CompletableFuture<Void> durable) {}

        CompletableFuture<Void> add(LogImage.Op op) {
            CompletableFuture<Void> durable = new CompletableFuture<>();
            writes.add(new Write(op, durable));
            return durable;
        }

        int size() {
            return writes.size();
        }

        /** Discards all writes and returns their futures, which the caller fails. */
        List<CompletableFuture<Void>> discardAll() {
            List<CompletableFuture<Void>> futures = writes.stream().map(Write::durable).toList();
            writes.clear();
            return futures;
        }

        /** Persists the oldest writes and returns their futures, which the caller completes. */
        List<CompletableFuture<Void>> persist(int count, LogImage log, StableStorage storage) {
            List<CompletableFuture<Void>> futures = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                Write write = writes.remove();
                log.apply(write.op);
                storage.write(write.op);
                futures.add(write.durable);
            }
            return futures;
        }

        /**
         * Simulates a power failure and returns the recovered log. It must be the durable log plus
         * a prefix of the pending writes.
         */
        LogImage crash(LogImage log, StableStorage storage) {
            List<LogImage.Op> inProgressWrites = writes.stream().map(write -> write.op).toList();
            writes.clear();
            LogImage recoveredLog = storage.crash(inProgressWrites);
            LogImage expectedLog = new LogImage(log);
            boolean matches = expectedLog.matchesRecovered(recoveredLog);
            for (int i = 0; i < inProgressWrites.size() && !matches; i++) {
                expectedLog.apply(inProgressWrites.get(i));
                matches = expectedLog.matchesRecovered(recoveredLog);
            }
            if (!matches) {
                throw new InvariantViolationError(
                        "the recovered log matches no prefix of the writes: %s; durable was %s, pending %s"
                                .formatted(recoveredLog, log, inProgressWrites));
            }
            return recoveredLog;
        }
    }
}
