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
 * Snapshots that raft asked for, as views of the state that wait to be sent. A snapshot is what the
 * last commit of the state left; the log reaches back to it, for it is cut behind the durable state
 * only. Raft thread only.
 */
public final class OutgoingSnapshots {

    /** A view that raft did not send after so many ticks will not be sent. */
    private static final int MAX_AGE_TICKS = 10;

    private final Supplier<ReadView> views;
    private final SnapshotFormat format;
    private final Deque<PendingView> pending = new ArrayDeque<>();

    /**
     * @param views opens a view of the state
     */
    public OutgoingSnapshots(Supplier<ReadView> views, SnapshotFormat format) {
        this.format = format;
        this.views = views;
    }

    /** Takes a snapshot. */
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

    /** The view of a snapshot that is to be sent now; the caller closes it. */
    public ReadView removeView(long index) {
        for (Iterator<PendingView> iterator = pending.iterator(); iterator.hasNext(); ) {
            ReadView view = iterator.next().view;
            if (view.applied().index() == index) {
                iterator.remove();
                return view;
            }
        }
        throw new IllegalStateException("no snapshot at " + index + " was taken");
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
