package io.quorate.engine.state.index;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;

import org.jspecify.annotations.Nullable;

/** A view that owns another view, and forwards to it every call that it does not override. */
public interface ForwardingReadView extends ReadView {
    /** Returns the other view. */
    ReadView view();

    @Override
    default LogPosition applied() {
        return view().applied();
    }

    @Override
    default byte @Nullable [] get(Keyspace keyspace, byte[] key) {
        return view().get(keyspace, key);
    }

    @Override
    default Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        return view().cursor(keyspace, from, toExclusive, descending);
    }

    @Override
    default void close() {
        view().close();
    }
}
