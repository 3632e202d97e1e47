package io.quorate.engine.node.raft;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.LogWriteQueue;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Replaces the state store and the log of this member with a received snapshot. It persists the
 * term and vote, replaces the state store, and then resets the log. A crash between the last two
 * steps leaves the state store ahead of the log, which the next start repairs.
 *
 * <pre>
 * state      activity                       next state  trigger
 *
 * IDLE       none                           OFFERED     offer
 * OFFERED    Raft examines the snapshot     WRITING     accept
 *                                           IDLE        discardIfIgnored
 * WRITING    term and vote are persisted    REPLACING   onWritesCompleted
 * REPLACING  the apply thread installs it   IDLE        resetLog, then finish
 *                                           DISK_FULL   resetLog fails
 * DISK_FULL  new state, old log             IDLE        resetLog is retried after tick
 * </pre>
 *
 * <p>From WRITING onward this class owns the log: later writes belong after the snapshot and are
 * deferred. Confined to the Raft thread.
 */
final class SnapshotApplier {
    private enum State {
        IDLE,
        OFFERED,
        WRITING,
        REPLACING,
        DISK_FULL
    }

    private final RaftLogStorage storage;
    private final DiskSpaceMonitor diskMonitor;
    private final LogWriteQueue writes;
    private final Consumer<ReceivedSnapshot> replaceState;
    private final List<Message> deferredMessages = new ArrayList<>();
    private State state = State.IDLE;
    // Set from OFFERED onward.
    private @Nullable ReceivedSnapshot snapshot;
    // The STORAGE_APPEND message with the snapshot; set from WRITING onward.
    private @Nullable Message appendMessage;
    private long lastAcceptedIndex;
    // The snapshot position and the countdown to the next log reset attempt; used only in
    // DISK_FULL.
    private @Nullable LogPosition installedPosition;
    private int ticksUntilRetry;

    /**
     * Creates an idle applier.
     *
     * @param replaceState installs a snapshot after all entries that are queued for apply
     */
    SnapshotApplier(
            RaftLogStorage storage,
            DiskSpaceMonitor diskMonitor,
            LogWriteQueue writes,
            Consumer<ReceivedSnapshot> replaceState) {
        this.storage = storage;
        this.diskMonitor = diskMonitor;
        this.writes = writes;
        this.replaceState = replaceState;
    }

    boolean isIdle() {
        return state == State.IDLE;
    }

    /** Returns whether a snapshot is being installed, so that log writes must be deferred. */
    boolean ownsLog() {
        return state.compareTo(State.WRITING) >= 0;
    }

    /** Returns the index of the last snapshot that Raft accepted, or 0. */
    long lastAcceptedIndex() {
        return lastAcceptedIndex;
    }

    /**
     * Registers a received snapshot before it is stepped into Raft. If another is in progress,
     * fails it and returns false.
     */
    boolean offer(ReceivedSnapshot receivedSnapshot) {
        if (state != State.IDLE) {
            receivedSnapshot.fail(new IllegalStateException("another snapshot is being installed"));
            return false;
        }
        snapshot = receivedSnapshot;
        state = State.OFFERED;
        return true;
    }

    /** Starts installing the offered snapshot, which Raft has accepted. */
    void accept(Message message) {
        if (state != State.OFFERED
                || requireSnapshot().message().requireSnapshot().index()
                        != message.requireSnapshot().index()) {
            throw new IllegalStateException("Raft accepted a snapshot that was not offered");
        }
        appendMessage = message;
        lastAcceptedIndex = message.requireSnapshot().index();
        state = State.WRITING;
        writes.addBeforeSnapshot(requireNonNull(LogWriteQueue.hardState(message)));
    }

    /** Discards the offered snapshot if Raft ignored it as stale. */
    void discardIfIgnored() {
        if (state == State.OFFERED) {
            requireSnapshot().ignore();
            clear();
        }
    }

    /** Defers a log write. Allowed only while {@link #ownsLog} is true. */
    void defer(Message message) {
        deferredMessages.add(message);
    }

    /** Starts replacing the state store once all queued log writes are durable. */
    void onWritesCompleted() {
        if (state == State.WRITING && writes.isEmpty()) {
            state = State.REPLACING;
            replaceState.accept(requireSnapshot());
        }
    }

    /**
     * Resets the log after the state store has been replaced. Returns false if the disk is full.
     */
    boolean resetLog(LogPosition position) {
        try {
            storage.reset(position.index(), position.term());
        } catch (StorageException.NoSpaceException e) {
            state = State.DISK_FULL;
            installedPosition = position;
            ticksUntilRetry = DiskSpaceMonitor.RETRY_TICKS;
            diskMonitor.onNoSpace(DiskSpaceMonitor.Component.LOG, e);
            return false;
        }
        if (state == State.DISK_FULL) {
            diskMonitor.onSpaceAvailable(DiskSpaceMonitor.Component.LOG);
        }
        return true;
    }

    /** Returns the installed position if {@link #resetLog} is due for a retry. */
    Optional<LogPosition> tick() {
        boolean due = state == State.DISK_FULL && --ticksUntilRetry == 0;
        return due ? Optional.of(requireNonNull(installedPosition)) : Optional.empty();
    }

    /**
     * Completes the installation and queues Raft's responses. Returns the deferred writes, oldest
     * first.
     */
    List<Message> finish() {
        writes.add(List.of(), null, requireNonNull(appendMessage).responses());
        requireSnapshot().future().complete(null);
        clear();
        List<Message> deferredWrites = List.copyOf(deferredMessages);
        deferredMessages.clear();
        return deferredWrites;
    }

    /** Returns the snapshot in progress. Must not be called in IDLE. */
    private ReceivedSnapshot requireSnapshot() {
        return requireNonNull(snapshot);
    }

    private void clear() {
        state = State.IDLE;
        snapshot = null;
        appendMessage = null;
    }

    /** Fails the snapshot in progress with STOPPED. */
    void close() {
        if (snapshot != null) {
            snapshot.future().completeExceptionally(EtcdError.STOPPED.exception());
        }
    }
}
