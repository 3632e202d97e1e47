package com.example.storage;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.ByteTree;

/** A read view of one {@link HeapState}. Thread-safe. */
final class HeapReadView implements ReadView {
    private final HeapState state;
    private volatile boolean closed;

    HeapReadView(HeapState state) {
        this.state = state;
    }

    private HeapState requireOpen() {
        if (closed) throw new StorageException.ClosedException("read view");
        return state;
    }

    @Override
    public LogPosition applied() {
        return state.applied();
    }

    @Override
    public byte[] get(Keyspace keyspace, byte[] key) {
        return requireOpen().tree(keyspace).get(key);
    }

    @Override
    public Cursor cursor(Keyspace keyspace, byte[] from, byte[] toExclusive, boolean descending) {
        ByteTree.RangeIterator<byte[]> iterator =
                requireOpen().tree(keyspace).iterator(from, toExclusive, descending);
        return new Cursor() {
            @Override
            public boolean next() {
                requireOpen();
                return iterator.next();
            }

            @Override
            public byte[] key() {
                return iterator.key();
            }

            @Override
            public byte[] value() {
                return iterator.value();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void close() {
        closed = true;
    }
}
