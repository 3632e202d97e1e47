package io.quorate.engine.node.storage;

import io.quorate.api.metrics.Gauge;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ForwardingStateStore;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Counts the open read views of any backend. A leaked view prevents the backend from reclaiming
 * space.
 */
public final class InstrumentedStateStore extends ForwardingStateStore {
    private final Gauge openViews;

    public InstrumentedStateStore(StateStore store, Gauge openViews) {
        super(store);
        this.openViews = openViews;
    }

    @Override
    public ReadView view() {
        ReadView view = super.view();
        openViews.add(1);
        return new CountedView(view, openViews);
    }

    /** A counted view. Closing is idempotent, as in the backends. */
    private static final class CountedView implements ReadView {
        private final ReadView view;
        private final Gauge openViews;
        private final AtomicBoolean closed = new AtomicBoolean();

        private CountedView(ReadView view, Gauge openViews) {
            this.view = view;
            this.openViews = openViews;
        }

        @Override
        public LogPosition applied() {
            return view.applied();
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            return view.get(keyspace, key);
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            return view.cursor(keyspace, from, toExclusive, descending);
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                openViews.add(-1);
            }
            view.close();
        }
    }
}
