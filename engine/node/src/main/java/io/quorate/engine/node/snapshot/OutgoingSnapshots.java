package io.quorate.engine.node.snapshot;

import io.quorate.engine.node.codec.ConfStates;
import io.quorate.engine.raft.LogStorage.SnapshotPendingException;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Supplier;

/**
 * Holds the read views behind the snapshots that Raft has requested but not yet sent. A snapshot is
 * the state as of its last commit. The log always continues from there, because it is compacted
 * only up to the durable state. Confined to the Raft thread.
 */
public final class OutgoingSnapshots {

    /** A view that Raft has not sent after this many ticks is closed. */
    private static final int MAX_AGE_TICKS = 10;

    private final Supplier<ReadView> views;
    private final SnapshotFormat format;
    private final Deque<PendingView> pending = new ArrayDeque<>();

    /**
     * Creates an empty set of snapshots.
     *
     * @param views opens a read view of the state
     */
    public OutgoingSnapshots(Supplier<ReadView> views, SnapshotFormat format) {
        this.format = format;
        this.views = views;
    }

    /** Creates a snapshot of the current state. */
    public Snapshot create() throws SnapshotPendingException {
        ReadView view = views.get();
        LogPosition position = view.applied();
        if (position.index() == 0) {
            view.close();
            throw new SnapshotPendingException();
        }
        pending.add(new PendingView(view));
        return new Snapshot(
                position.index(), position.term(), ConfStates.of(view), format.data(view));
    }

    /** Removes and returns the view of the snapshot at an index. The caller closes it. */
    public ReadView removeView(long index) {
        for (Iterator<PendingView> iterator = pending.iterator(); iterator.hasNext(); ) {
            ReadView view = iterator.next().view;
            if (view.applied().index() == index) {
                iterator.remove();
                return view;
            }
        }
        throw new IllegalStateException("no pending snapshot at index " + index);
    }

    public void tick() {
        for (Iterator<PendingView> iterator = pending.iterator(); iterator.hasNext(); ) {
            PendingView next = iterator.next();
            if (++next.age > MAX_AGE_TICKS) {
                next.view.close();
                iterator.remove();
            }
        }
    }

    public void close() {
        pending.forEach(each -> each.view.close());
        pending.clear();
    }

    private static final class PendingView {
        private final ReadView view;
        private int age;

        private PendingView(ReadView view) {
            this.view = view;
        }
    }
}
