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
 * the rest.
 */
final class SimulatedLog implements RaftLog {
    private final VirtualDisk disk;
    private final NodeIncarnation incarnation;
    private final SimulatedCluster cluster;
    private LogImage live;
    private boolean rolledBack;

    SimulatedLog(VirtualDisk disk, NodeIncarnation incarnation, SimulatedCluster cluster) {
        this.disk = disk;
        this.incarnation = incarnation;
        this.cluster = cluster;
        this.live = new LogImage(disk.log());
    }

    LogImage image() {
        return live;
    }

    /** Discards all writes that are not durable. */
    void rollBack() {
        live = new LogImage(disk.log());
        rolledBack = true;
    }

    /** Returns whether the member may know of entries that a full disk has rolled back. */
    boolean wasRolledBack() {
        return rolledBack;
    }

    @Override
    public @Nullable LogIdentity identity() {
        return live.identity;
    }

    @Override
    public void initialize(LogIdentity identity) {
        perform(new LogImage.Initialize(identity));
        disk.flush();
    }

    @Override
    public long baseIndex() {
        return live.baseIndex;
    }

    @Override
    public long baseTerm() {
        return live.baseTerm;
    }

    @Override
    public long lastIndex() {
        return live.lastIndex();
    }

    @Override
    public long durableIndex() {
        return Math.min(disk.log().lastIndex(), live.lastIndex());
    }

    @Override
    public HardState hardState() {
        return live.hardState;
    }

    @Override
    public long term(long index) {
        return live.term(index);
    }

    @Override
    public CompletableFuture<Void> append(List<LogEntry> entries, @Nullable HardState hardState) {
        if (!entries.isEmpty()) {
            long first = entries.getFirst().index();
            // Happens after a rollback on a full disk, before the member has learned of it.
            if (first > live.lastIndex() + 1) {
                throw new IllegalArgumentException(
                        "entry " + first + " leaves a gap after " + live.lastIndex());
            }
            long committed = Math.min(live.hardState.commit(), live.lastIndex());
            if (first <= Math.max(live.baseIndex, committed)) {
                throw new InvariantViolationError(
                        "%s overwrites entry %d in a log with entries (%d, %d] and commit index %d"
                                .formatted(
                                        incarnation,
                                        first,
                                        live.baseIndex,
                                        live.lastIndex(),
                                        committed));
            }
        }
        CompletableFuture<Void> durable =
                perform(new LogImage.Append(List.copyOf(entries), hardState));
        for (LogEntry entry : entries) {
            cluster.checker().onAppend(incarnation, entry, live.term(entry.index() - 1));
            cluster.crashes().appended(incarnation, entry);
        }
        return durable;
    }

    @Override
    public List<LogEntry> read(long from, long toExclusive, long maxBytes) {
        List<LogEntry> result = new ArrayList<>();
        long bytes = 0;
        // As if the entries were large: a message or a replayed batch can then end at any index.
        int limit = cluster.settings().maxReadEntries();
        long end =
                limit == 0
                        ? toExclusive
                        : Math.min(toExclusive, from + 1 + cluster.random().nextInt(limit));
        for (long index = from; index < end; index++) {
            LogEntry entry = live.entry(index);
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
        if (index > live.baseIndex) {
            perform(new LogImage.Compact(index));
        }
    }

    @Override
    public void reset(long index, long term) {
        perform(new LogImage.Reset(index, term));
        disk.flush();
    }

    @Override
    public long sizeOnDisk() {
        return 64L * live.entries.size();
    }

    @Override
    public void close() {
        // The disk outlives the incarnation.
    }

    private CompletableFuture<Void> perform(LogImage.Op op) {
        live.apply(op);
        return disk.write(op);
    }

    /** The writes that are not yet durable. */
    static final class Pending {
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
            List<CompletableFuture<Void>> failed = writes.stream().map(Write::durable).toList();
            writes.clear();
            return failed;
        }

        /** Persists the oldest writes and returns their futures, which the caller completes. */
        List<CompletableFuture<Void>> persist(int count, LogImage log, StableStorage storage) {
            List<CompletableFuture<Void>> done = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                Write write = writes.remove();
                log.apply(write.op);
                storage.write(write.op);
                done.add(write.durable);
            }
            return done;
        }

        /**
         * Simulates a power failure and returns the recovered log. It must be the durable log plus
         * a prefix of the pending writes.
         */
        LogImage crash(LogImage log, StableStorage storage) {
            List<LogImage.Op> inProgress = writes.stream().map(write -> write.op).toList();
            writes.clear();
            LogImage recovered = storage.crash(inProgress);
            LogImage expected = new LogImage(log);
            boolean matches = expected.matchesRecovered(recovered);
            for (int i = 0; i < inProgress.size() && !matches; i++) {
                expected.apply(inProgress.get(i));
                matches = expected.matchesRecovered(recovered);
            }
            if (!matches) {
                throw new InvariantViolationError(
                        "the recovered log matches no prefix of the writes: %s; durable was %s, pending %s"
                                .formatted(recovered, log, inProgress));
            }
            return recovered;
        }
    }
}
