package io.quorate.engine.node.storage;

import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.Histogram;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.state.index.ForwardingReadView;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ForwardingStateStore;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Counts the open read views of any backend, and times its lazy commits. A leaked view prevents the
 * backend from reclaiming space, and a slow commit, such as a write stall, delays the apply loop.
 */
public final class InstrumentedStateStore extends ForwardingStateStore {
    private final Gauge openViews;
    private final Histogram commitDuration;
    private final LongSupplier nanoTime;

    public InstrumentedStateStore(StateStore store, NodeMetrics metrics, LongSupplier nanoTime) {
        super(store);
        this.openViews = metrics.openViews;
        this.commitDuration = metrics.stateCommitDuration;
        this.nanoTime = nanoTime;
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        long start = nanoTime.getAsLong();
        CompletableFuture<Void> future = super.commit(batch, position, durability);
        // The backend reports a synced commit itself, once it is durable.
        if (durability == Durability.LAZY) {
            commitDuration.observeNanos(nanoTime.getAsLong() - start);
        }
        return future;
    }

    @Override
    public ReadView view() {
        ReadView view = super.view();
        openViews.add(1);
        return new CountedView(view, openViews, new AtomicBoolean());
    }

    /** A counted view. Closing is idempotent, as in the backends. */
    private record CountedView(ReadView view, Gauge openViews, AtomicBoolean closed)
            implements ForwardingReadView {
        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                openViews.add(-1);
            }
            view.close();
        }
    }
}
