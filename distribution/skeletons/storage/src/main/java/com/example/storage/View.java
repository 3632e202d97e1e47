package com.example.storage;

import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.ByteTree;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

/** A look at one {@link State}. Any thread. */
final class View implements ReadView {
    private final State state;
    private volatile boolean closed;

    View(State state) {
        this.state = state;
    }

    private State open() {
        if (closed) throw new StorageException.Closed("read view");
        return state;
    }

    @Override
    public Applied applied() {
        return state.applied();
    }

    @Override
    public byte[] get(Keyspace keyspace, byte[] key) {
        return open().tree(keyspace).get(key);
    }

    @Override
    public Cursor cursor(Keyspace keyspace, byte[] from, byte[] toExclusive, boolean descending) {
        ByteTree.Walk<byte[]> rows = open().tree(keyspace).walk(from, toExclusive, descending);
        return new Cursor() {
            @Override
            public boolean next() {
                open();
                return rows.next();
            }

            @Override
            public byte[] key() {
                return rows.key();
            }

            @Override
            public byte[] value() {
                return rows.value();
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
