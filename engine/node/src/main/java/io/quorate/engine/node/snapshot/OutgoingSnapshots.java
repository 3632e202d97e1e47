package io.quorate.engine.node.snapshot;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.ConfStates;
import io.quorate.engine.raft.LogStorage.SnapshotPendingException;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Supplier;

/**
 * Holds the read views behind the snapshots that Raft has requested but not yet sent. A snapshot is
 * the state store as of its last commit. The log always continues from there, because it is
 * compacted only up to the last checkpoint. Confined to the Raft thread.
 */
public final class OutgoingSnapshots {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** A view that Raft has not sent after this many ticks is closed. */
    private static final int MAX_AGE_TICKS = 10;

    /** The delay after a failure. An attempt can block the Raft loop, and Raft retries often. */
    private static final int RETRY_TICKS = 100;

    /** No other snapshot is created while one with more data than this is being sent. */
    private static final int LARGE_DATA_BYTES = 1 << 20;

    private final Supplier<ReadView> viewSupplier;
    private final SnapshotFormat format;
    private final Deque<PendingView> pendingViews = new ArrayDeque<>();
    private int ticksUntilRetry;
    private boolean largeSnapshotInFlight;

    /**
     * Creates an empty set of snapshots.
     *
     * @param viewSupplier opens a read view of the state store
     */
    public OutgoingSnapshots(Supplier<ReadView> viewSupplier, SnapshotFormat format) {
        this.format = format;
        this.viewSupplier = viewSupplier;
    }

    /** Creates a snapshot of the current state. */
    public Snapshot create() throws SnapshotPendingException {
        if (ticksUntilRetry > 0 || largeSnapshotInFlight) throw new SnapshotPendingException();
        ReadView view = viewSupplier.get();
        LogPosition position = view.applied();
        if (position.index() == 0) {
            view.close();
            throw new SnapshotPendingException();
        }
        byte[] data;
        try {
            data = format.data(view);
        } catch (IOException e) {
            view.close();
            LOG.log(
                    WARNING,
                    "failed to prepare a snapshot; will retry",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            ticksUntilRetry = RETRY_TICKS;
            throw new SnapshotPendingException();
        }
        largeSnapshotInFlight = data.length > LARGE_DATA_BYTES;
        pendingViews.add(new PendingView(view));
        return new Snapshot(position.index(), position.term(), ConfStates.of(view), data);
    }

    /** Removes and returns the view of the snapshot at an index. The caller closes it. */
    public ReadView removeView(long index) {
        for (Iterator<PendingView> iterator = pendingViews.iterator(); iterator.hasNext(); ) {
            ReadView view = iterator.next().view;
            if (view.applied().index() == index) {
                iterator.remove();
                return view;
            }
        }
        throw new IllegalStateException("no pending snapshot at index " + index);
    }

    /** Signals that no transfer is in progress any more. */
    public void onAllSent() {
        if (pendingViews.isEmpty()) largeSnapshotInFlight = false;
    }

    public void tick() {
        if (ticksUntilRetry > 0) ticksUntilRetry--;
        for (Iterator<PendingView> iterator = pendingViews.iterator(); iterator.hasNext(); ) {
            PendingView pendingView = iterator.next();
            if (++pendingView.ageTicks > MAX_AGE_TICKS) {
                pendingView.view.close();
                iterator.remove();
                largeSnapshotInFlight = false;
            }
        }
    }

    public void close() {
        pendingViews.forEach(pendingView -> pendingView.view.close());
        pendingViews.clear();
    }

    private static final class PendingView {
        private final ReadView view;
        private int ageTicks;

        private PendingView(ReadView view) {
            this.view = view;
        }
    }
}
