package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.LogWriteQueue;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Puts a snapshot of another member in the place of this member's state and log. Term and vote are
 * written first, then the state is replaced, then the log begins anew behind it; a crash between
 * the last two leaves a state ahead of its log, which the next start makes up for (I5).
 *
 * <pre>
 * state      what goes on                                 next
 *
 * IDLE       nothing                                      OFFERED    {@link #offer}: one has arrived
 * OFFERED    raft looks at it                             WRITING    {@link #accept}: raft goes on from there
 *                                                         IDLE       {@link #discardIfIgnored}: raft is further already
 * WRITING    its term and vote are on their way to disk   REPLACING  {@link #onWritesCompleted}
 * REPLACING  the apply thread replaces the state          IDLE       {@link #resetLog} and {@link #finish}
 *                                                         REFUSED    {@link #resetLog}: the disk is full
 * REFUSED    the state is the new one, the log the old    IDLE       the same, tried again by {@link #tick}
 * </pre>
 *
 * <p>From WRITING on the log belongs to the snapshot: what raft wants written meanwhile belongs
 * behind it, and is held back. Raft thread only.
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
    private final DiskSpaceMonitor disk;
    private final LogWriteQueue writes;
    private final Consumer<ReceivedSnapshot> replaceState;
    private final List<Message> deferred = new ArrayList<>();
    private State state = State.IDLE;
    // From OFFERED on.
    private ReceivedSnapshot snapshot;
    // Raft's word on it, from WRITING on.
    private Message appendMessage;
    private long index;
    // Both in REFUSED.
    private LogPosition installedPosition;
    private int ticksToRetry;

    /**
     * @param replaceState puts a snapshot in the place of the state, behind all that is to be
     *     applied
     */
    SnapshotApplier(
            RaftLogStorage storage,
            DiskSpaceMonitor disk,
            LogWriteQueue writes,
            Consumer<ReceivedSnapshot> replaceState) {
        this.storage = storage;
        this.disk = disk;
        this.writes = writes;
        this.replaceState = replaceState;
    }

    boolean isIdle() {
        return state == State.IDLE;
    }

    /** Whether the log belongs to a snapshot: what is to be written now is held back. */
    boolean ownsLog() {
        return state.compareTo(State.WRITING) >= 0;
    }

    /** Index of the last snapshot that raft took, 0 before the first. */
    long index() {
        return index;
    }

    /** A snapshot has arrived, and raft is to see it; false, with the snapshot failed, if not. */
    boolean offer(ReceivedSnapshot received) {
        if (state != State.IDLE) {
            received.fail(new IllegalStateException("another snapshot is being put in place"));
            return false;
        }
        snapshot = received;
        state = State.OFFERED;
        return true;
    }

    /** Raft takes the snapshot that was offered: it wants to begin its log behind it. */
    void accept(Message message) {
        if (state != State.OFFERED
                || snapshot.message().snapshot().index() != message.snapshot().index()) {
            throw new IllegalStateException("raft took a snapshot that did not arrive");
        }
        appendMessage = message;
        index = message.snapshot().index();
        state = State.WRITING;
        writes.addBeforeSnapshot(LogWriteQueue.hardState(message));
    }

    /** Raft has seen the offer. What it did not take has been overtaken by entries. */
    void discardIfIgnored() {
        if (state == State.OFFERED) {
            snapshot.ignore();
            clear();
        }
    }

    /** Raft wants this written; only while {@link #ownsLog}. */
    void defer(Message message) {
        deferred.add(message);
    }

    /** Some writes have ended. When all have, the state is next. */
    void onWritesCompleted() {
        if (state == State.WRITING && writes.isEmpty()) {
            state = State.REPLACING;
            replaceState.accept(snapshot);
        }
    }

    /** The state is replaced: begins the log anew behind it. False when there is no space yet. */
    boolean resetLog(LogPosition position) {
        try {
            storage.reset(position.index(), position.term());
        } catch (StorageException.NoSpaceException e) {
            state = State.DISK_FULL;
            installedPosition = position;
            ticksToRetry = DiskSpaceMonitor.RETRY_TICKS;
            disk.onNoSpace(DiskSpaceMonitor.Component.LOG, e);
            return false;
        }
        if (state == State.DISK_FULL) {
            disk.onSpaceAvailable(DiskSpaceMonitor.Component.LOG);
        }
        return true;
    }

    /** Where the state stands, when {@link #resetLog} is to be tried again now. */
    Optional<LogPosition> tick() {
        boolean due = state == State.DISK_FULL && --ticksToRetry == 0;
        return due ? Optional.of(installedPosition) : Optional.empty();
    }

    /** All is in place. Raft is answered; returns what was held back, oldest first. */
    List<Message> finish() {
        writes.add(List.of(), null, appendMessage.responses());
        snapshot.future().complete(null);
        clear();
        List<Message> deferredWrites = List.copyOf(deferred);
        deferred.clear();
        return deferredWrites;
    }

    private void clear() {
        state = State.IDLE;
        snapshot = null;
        appendMessage = null;
    }

    /** The member ends; whoever sent the snapshot hears so. */
    void close() {
        if (snapshot != null) {
            snapshot.future().completeExceptionally(EtcdError.STOPPED.exception());
        }
    }
}
