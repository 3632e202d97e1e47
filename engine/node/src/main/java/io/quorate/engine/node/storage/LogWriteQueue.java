package io.quorate.engine.node.storage;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The writes to the log that raft waits for, in order. Each has messages that may leave when it,
 * and all before it, are durable.
 *
 * <p>A full disk takes a write back together with those behind it. They stay here and are written
 * again, in the same order, until the disk takes them; what comes meanwhile waits behind them. So
 * raft sees a log that is slow, and nothing that depends on a write leaves before it is durable.
 *
 * <pre>
 *             a write is refused                all are written again, and durable
 *   taking ----------------------> refusing -------------------------------------> taking
 *                                  |      ^
 *                                  +------+  every {@link DiskSpaceMonitor#RETRY_TICKS}
 * </pre>
 *
 * <p>The log may have taken writes back before anybody here has heard of it, and goes on from what
 * is left. Behind a write that appends, the next one then leaves a gap, which the log refuses. But
 * what a new leader replaces is there again, and would pass for the entries that the next write
 * belongs behind. So a write that replaces entries is under way alone.
 *
 * <p>Raft thread only.
 */
public final class LogWriteQueue {
    private final RaftLogStorage storage;
    private final DiskSpaceMonitor disk;
    private final Runnable onCompletion;
    // Given to the log, oldest first, and those that are to follow them.
    private final Deque<Write> inFlight = new ArrayDeque<>();
    private final Deque<Write> waiting = new ArrayDeque<>();
    private int writesWithEntries;
    private long lastIndex;
    // From a refusal until the disk has taken all that it refused, or that waited behind it.
    private boolean diskFull;
    // Above 0 the disk is left alone.
    private int ticksToRetry;

    /**
     * @param onCompletion told, by any thread, that {@link #pollCompleted} may have more than
     *     before
     */
    public LogWriteQueue(RaftLogStorage storage, DiskSpaceMonitor disk, Runnable onCompletion) {
        this.storage = storage;
        this.disk = disk;
        this.onCompletion = onCompletion;
    }

    /** Writes what a message of raft's to its storage carries, as one unit. */
    public void add(Message message) {
        add(message.entries(), hardState(message), message.responses());
    }

    /** The hard state that a message of raft's to its storage carries, null for none. */
    public static HardState hardState(Message message) {
        boolean present = message.term() != 0 || message.vote() != 0 || message.commit() != 0;
        return present ? new HardState(message.term(), message.vote(), message.commit()) : null;
    }

    /**
     * Writes entries, or none, and a hard state, or null, as one unit.
     *
     * @param responses what may leave when it is durable
     */
    public void add(List<Entry> entries, HardState hardState, List<Message> responses) {
        if (hardState != null) {
            storage.setHardState(hardState);
        }
        if (!entries.isEmpty()) {
            writesWithEntries++;
            lastIndex = entries.getLast().index();
        }
        add(new Write(entries, responses, storage.commit()));
    }

    /**
     * Writes the term and the vote that come with a snapshot. Its commit index is not for the log
     * as it is: that ends before it, or holds entries there that never were committed.
     */
    public void addBeforeSnapshot(HardState hardState) {
        storage.setHardState(hardState);
        add(new Write(List.of(), List.of(), 0));
    }

    private void add(Write write) {
        waiting.add(write);
        submitWaiting();
    }

    private void submitWaiting() {
        while (!waiting.isEmpty() && ticksToRetry == 0 && canSubmit(waiting.peek())) {
            submit(waiting.remove());
        }
    }

    private boolean canSubmit(Write write) {
        if (inFlight.isEmpty()) {
            return true;
        }
        boolean exclusive = inFlight.peek().truncates || truncatesLog(write);
        return !exclusive && !inFlight.getLast().durable.isCompletedExceptionally();
    }

    private boolean truncatesLog(Write write) {
        return !write.entries.isEmpty() && write.entries.getFirst().index() <= storage.lastIndex();
    }

    private void submit(Write write) {
        boolean first = inFlight.isEmpty();
        inFlight.add(write);
        write.truncates = truncatesLog(write);
        try {
            write.durable = storage.append(write.entries, first ? write.commit : 0);
        } catch (StorageException.NoSpaceException | IllegalArgumentException e) {
            // The log may have taken back what came before, and nobody has looked yet: then this
            // one leaves a gap. Whether it was that shows when its turn comes.
            write.durable = CompletableFuture.failedFuture(e);
        }
        if (!write.durable.isDone()) {
            write.durable.whenComplete((done, thrown) -> onCompletion.run());
        }
    }

    /** The messages of the oldest write, which is durable and forgotten now; null for none. */
    public List<Message> pollCompleted() {
        Write first = inFlight.peek();
        if (first == null || !first.durable.isDone()) {
            return null;
        }
        if (first.durable.isCompletedExceptionally()
                && first.durable.exceptionNow()
                        instanceof StorageException.NoSpaceException noSpace) {
            onNoSpace(noSpace);
            return null;
        }
        first.durable.join();
        inFlight.remove();
        writesWithEntries -= first.entries.isEmpty() ? 0 : 1;
        submitWaiting();
        if (diskFull && isEmpty()) {
            diskFull = false;
            disk.onSpaceAvailable(DiskSpaceMonitor.Component.LOG);
        }
        return first.responses;
    }

    /** Those behind were taken back too, or must be written behind this one. */
    private void onNoSpace(StorageException.NoSpaceException cause) {
        inFlight.reversed().forEach(waiting::addFirst);
        inFlight.clear();
        storage.onRollback();
        diskFull = true;
        ticksToRetry = DiskSpaceMonitor.RETRY_TICKS;
        disk.onNoSpace(DiskSpaceMonitor.Component.LOG, cause);
    }

    public void tick() {
        if (ticksToRetry > 0) {
            ticksToRetry--;
            submitWaiting();
        }
    }

    public boolean isEmpty() {
        return inFlight.isEmpty() && waiting.isEmpty();
    }

    /** Whether entries are on their way to the disk. */
    public boolean hasPendingEntries() {
        return writesWithEntries > 0;
    }

    /** Index of the last entry that was to be written, 0 before the first. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Whether the disk is full, as far as is known. */
    public boolean isDiskFull() {
        return diskFull;
    }

    private static final class Write {
        private final List<Entry> entries;
        private final List<Message> responses;
        // As raft had it then; it may speak of these entries and of all before.
        private final long commit;
        // Both as of the last time that the log was given it.
        private boolean truncates;
        private CompletableFuture<Void> durable;

        private Write(List<Entry> entries, List<Message> responses, long commit) {
            this.entries = entries;
            this.responses = responses;
            this.commit = commit;
        }
    }
}
