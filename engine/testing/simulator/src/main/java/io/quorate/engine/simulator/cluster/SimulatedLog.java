package io.quorate.engine.simulator.cluster;

import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.storage.StableStorage;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The log of one life of a member. What was appended gets durable when the disk says so; a crash
 * keeps a prefix of the rest.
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

    /** Nothing is left of what is not durable. */
    void rollBack() {
        live = new LogImage(disk.log());
        rolledBack = true;
    }

    /** Whether its user may know entries that a full disk has not taken yet. */
    boolean wasRolledBack() {
        return rolledBack;
    }

    @Override
    public LogIdentity identity() {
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
    public CompletableFuture<Void> append(List<LogEntry> entries, HardState hardState) {
        if (!entries.isEmpty()) {
            long first = entries.getFirst().index();
            // Right after a full disk took entries back, before the member has heard of it.
            if (first > live.lastIndex() + 1) {
                throw new IllegalArgumentException(
                        "entry " + first + " leaves a gap after " + live.lastIndex());
            }
            long committed = Math.min(live.hardState.commit(), live.lastIndex());
            if (first <= Math.max(live.baseIndex, committed)) {
                throw new InvariantViolationError(
                        "%s writes entry %d to a log of (%d, %d] that is committed to %d"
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
        // The disk belongs to the machine.
    }

    private CompletableFuture<Void> perform(LogImage.Op op) {
        live.apply(op);
        return disk.write(op);
    }

    /** Writes on their way to the platter. */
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

        /** Forgets all; returns what to fail for it. */
        List<CompletableFuture<Void>> discardAll() {
            List<CompletableFuture<Void>> failed = writes.stream().map(Write::durable).toList();
            writes.clear();
            return failed;
        }

        /** Moves the oldest writes to the platter; returns what to complete for it. */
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

        /** The power fails; returns the log as it is found afterwards, given as it was before. */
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
                        "a log came back as nobody wrote it: %s; durable was %s, then %s"
                                .formatted(recovered, log, inProgress));
            }
            return recovered;
        }
    }
}
