package io.quorate.engine.node.storage;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Orders the log writes that Raft is waiting for. Each write carries messages that may be sent once
 * it and all earlier writes are durable.
 *
 * <p>When the disk is full, the log rolls back the failed write and all later ones. They stay
 * queued and are retried in the same order until they succeed; new writes wait behind them. Raft
 * therefore only sees a slow log, and no message is sent before the write that it depends on is
 * durable.
 *
 * <pre>
 *            a write fails                 all writes are retried and durable
 *   normal ----------------> disk full -----------------------------------------> normal
 *                             |     ^
 *                             +-----+  retry every {@link DiskSpaceMonitor#RETRY_TICKS}
 * </pre>
 *
 * <p>The log may roll back before this class learns of the failure. After a rolled-back append, the
 * next write leaves a gap, which the log rejects. After a rolled-back truncation, however, the old
 * entries reappear and the next write would be appended to them. A write that truncates the log is
 * therefore never in flight together with another write.
 *
 * <p>Confined to the Raft thread.
 */
public final class LogWriteQueue {
    /** The heap size of a write and its responses, without the entries. */
    private static final int WRITE_OVERHEAD_BYTES = 256;

    private final RaftLogStorage storage;
    private final DiskSpaceMonitor diskMonitor;
    private final Runnable onCompletion;
    // Writes submitted to the log, oldest first, and writes not yet submitted.
    private final Deque<Write> inFlightWrites = new ArrayDeque<>();
    private final Deque<Write> waitingWrites = new ArrayDeque<>();
    private int writesWithEntries;
    private int backlog;
    private long queuedBytes;
    // Set from a failed write until all failed and waiting writes are durable.
    private boolean diskFull;
    // No write is submitted while this is positive.
    private int ticksUntilRetry;

    /**
     * Creates an empty queue.
     *
     * @param onCompletion called on any thread when a write completes, so that {@link
     *     #pollCompleted} should be called
     */
    public LogWriteQueue(
            RaftLogStorage storage, DiskSpaceMonitor diskMonitor, Runnable onCompletion) {
        this.storage = storage;
        this.diskMonitor = diskMonitor;
        this.onCompletion = onCompletion;
    }

    /** Queues the content of a STORAGE_APPEND message as one atomic batch. */
    public void add(Message message) {
        add(message.entries(), hardState(message), message.responses());
    }

    /** Returns the hard state in a STORAGE_APPEND message, or null if it has none. */
    public static @Nullable HardState hardState(Message message) {
        boolean present = message.term() != 0 || message.vote() != 0 || message.commit() != 0;
        return present ? new HardState(message.term(), message.vote(), message.commit()) : null;
    }

    /**
     * Queues entries and a hard state as one atomic batch. Either may be absent.
     *
     * @param responses the messages to release when the batch is durable
     */
    public void add(List<Entry> entries, @Nullable HardState hardState, List<Message> responses) {
        if (hardState != null) {
            storage.setHardState(hardState);
        }
        if (!entries.isEmpty()) {
            writesWithEntries++;
        }
        add(new Write(entries, responses, storage.commit()));
    }

    /**
     * Queues the term and vote that accompany a snapshot. The commit index is omitted, because the
     * current log either ends before it or has entries there that were never committed.
     */
    public void addBeforeSnapshot(HardState hardState) {
        storage.setHardState(hardState);
        add(new Write(List.of(), List.of(), 0));
    }

    private void add(Write write) {
        queuedBytes += write.heapBytes();
        backlog += 1 + write.responses.size();
        waitingWrites.add(write);
        submitWaiting();
    }

    private void submitWaiting() {
        while (!waitingWrites.isEmpty()
                && ticksUntilRetry == 0
                && canSubmit(waitingWrites.peek())) {
            submit(waitingWrites.remove());
        }
    }

    private boolean canSubmit(Write write) {
        if (inFlightWrites.isEmpty()) {
            return true;
        }
        boolean exclusive = inFlightWrites.peek().truncates || truncatesLog(write);
        return !exclusive && !inFlightWrites.getLast().durableFuture.isCompletedExceptionally();
    }

    private boolean truncatesLog(Write write) {
        return !write.entries.isEmpty() && write.entries.getFirst().index() <= storage.lastIndex();
    }

    private void submit(Write write) {
        boolean isOnlyWrite = inFlightWrites.isEmpty();
        inFlightWrites.add(write);
        write.truncates = truncatesLog(write);
        try {
            write.durableFuture = storage.append(write.entries, isOnlyWrite ? write.commit : 0);
        } catch (StorageException.NoSpaceException | IllegalArgumentException e) {
            // The log may have rolled back an earlier write whose failure has not been observed
            // yet, so that this write leaves a gap. The cause is examined when this write reaches
            // the head of the queue.
            write.durableFuture = CompletableFuture.failedFuture(e);
        }
        if (!write.durableFuture.isDone()) {
            write.durableFuture.whenComplete((done, thrown) -> onCompletion.run());
        }
    }

    /**
     * Removes the oldest write if it is durable and returns its messages; otherwise returns null.
     */
    public @Nullable List<Message> pollCompleted() {
        Write oldestWrite = inFlightWrites.peek();
        if (oldestWrite == null || !oldestWrite.durableFuture.isDone()) {
            return null;
        }
        if (oldestWrite.durableFuture.isCompletedExceptionally()
                && oldestWrite.durableFuture.exceptionNow()
                        instanceof StorageException.NoSpaceException noSpace) {
            onNoSpace(noSpace);
            return null;
        }
        oldestWrite.durableFuture.join();
        inFlightWrites.remove();
        queuedBytes -= oldestWrite.heapBytes();
        backlog -= 1 + oldestWrite.responses.size();
        writesWithEntries -= oldestWrite.entries.isEmpty() ? 0 : 1;
        submitWaiting();
        if (diskFull && isEmpty()) {
            diskFull = false;
            diskMonitor.onSpaceAvailable(DiskSpaceMonitor.Component.LOG);
        }
        return oldestWrite.responses;
    }

    /**
     * Requeues all writes in flight, because each was either rolled back too or must follow the
     * failed write.
     */
    private void onNoSpace(StorageException.NoSpaceException cause) {
        inFlightWrites.reversed().forEach(waitingWrites::addFirst);
        inFlightWrites.clear();
        storage.onRollback();
        diskFull = true;
        ticksUntilRetry = DiskSpaceMonitor.RETRY_TICKS;
        diskMonitor.onNoSpace(DiskSpaceMonitor.Component.LOG, cause);
    }

    public void tick() {
        if (ticksUntilRetry > 0) {
            ticksUntilRetry--;
            submitWaiting();
        }
    }

    public boolean isEmpty() {
        return inFlightWrites.isEmpty() && waitingWrites.isEmpty();
    }

    /** Returns the number of queued writes plus the number of responses that wait for them. */
    public int backlog() {
        return backlog;
    }

    /** Returns the approximate heap size of the queued writes, in bytes. */
    public long queuedBytes() {
        return queuedBytes;
    }

    /** Returns whether any queued write contains entries. */
    public boolean hasPendingEntries() {
        return writesWithEntries > 0;
    }

    /** Returns whether the disk is known to be full. */
    public boolean isDiskFull() {
        return diskFull;
    }

    private static final class Write {
        private final List<Entry> entries;
        private final List<Message> responses;
        // Raft's commit index when the write was queued. It may cover these entries and all earlier
        // ones.
        private final long commit;
        // This field and the next describe the most recent submission of the write.
        private boolean truncates;

        @SuppressWarnings("NullAway.Init") // Set by submit, before the write is in flight.
        private CompletableFuture<Void> durableFuture;

        private Write(List<Entry> entries, List<Message> responses, long commit) {
            this.entries = entries;
            this.responses = responses;
            this.commit = commit;
        }

        private long heapBytes() {
            return WRITE_OVERHEAD_BYTES + Entry.heapBytes(entries);
        }
    }
}
