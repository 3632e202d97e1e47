package io.quorate.spi.toolkit;

import static io.quorate.spi.toolkit.WriteBuffer.treeKey;

import static java.util.Objects.requireNonNull;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.WriteBuffer.Change;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.function.BooleanSupplier;

/** A view with the changes of a {@link WriteBuffer}, which it may already contain. Thread-safe. */
final class BufferedReadView implements ReadView {
    private static final int LAST_KEYSPACE_ID = 255;

    private final ReadView base;
    private final WriteBuffer buffer;
    private final BooleanSupplier storeClosed;
    private volatile boolean closed;

    private BufferedReadView(ReadView base, WriteBuffer buffer, BooleanSupplier storeClosed) {
        this.base = base;
        this.buffer = buffer;
        this.storeClosed = storeClosed;
    }

    /** Returns a view that owns {@code base}. */
    static ReadView of(ReadView base, WriteBuffer buffer, BooleanSupplier storeClosed) {
        return buffer.isEmpty() ? base : new BufferedReadView(base, buffer, storeClosed);
    }

    @Override
    public LogPosition applied() {
        return requireNonNull(buffer.applied());
    }

    @Override
    public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
        requireOpen();
        Change change = buffer.changes().get(treeKey(keyspace, key));
        return change == null ? base.get(keyspace, key) : change.value;
    }

    @Override
    public Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        byte[] start = treeKey(keyspace, from == null ? new byte[0] : from);
        byte[] nextKeyspace =
                keyspace.id() == LAST_KEYSPACE_ID ? null : new byte[] {(byte) (keyspace.id() + 1)};
        byte[] end = toExclusive == null ? nextKeyspace : treeKey(keyspace, toExclusive);
        var changes = buffer.changes().iterator(start, end, descending);
        Cursor stored = base.cursor(keyspace, from, toExclusive, descending);
        return changes.next() ? new MergingCursor(stored, changes, descending) : stored;
    }

    private void requireOpen() {
        if (closed || storeClosed.getAsBoolean()) {
            throw new StorageException.ClosedException("read view");
        }
    }

    @Override
    public void close() {
        closed = true;
        base.close();
    }

    private final class MergingCursor implements Cursor {
        private final Cursor stored;
        private final ByteTree.RangeIterator<Change> changes;
        private final boolean descending;
        private boolean hasChange = true;
        private boolean hasStored;
        private boolean storedIsConsumed = true;

        /** Null while the current record is that of {@link #stored}. */
        private @Nullable Change current;

        /** Creates a cursor from an iterator that is on its first change. */
        MergingCursor(Cursor stored, ByteTree.RangeIterator<Change> changes, boolean descending) {
            this.stored = stored;
            this.changes = changes;
            this.descending = descending;
        }

        @Override
        public boolean next() {
            requireOpen();
            while (true) {
                if (storedIsConsumed) hasStored = stored.next();
                int order = compareStoredToChange();
                storedIsConsumed = hasStored && order <= 0;
                current = order < 0 ? null : changes.value();
                if (current == null) return hasStored;
                hasChange = changes.next();
                if (current.value != null) return true;
            }
        }

        /** Compares in the order of iteration, in which an exhausted source is last. */
        private int compareStoredToChange() {
            if (!hasChange) return -1;
            if (!hasStored) return 1;
            int order = Integer.signum(Arrays.compareUnsigned(stored.key(), changes.value().key));
            return descending ? -order : order;
        }

        @Override
        public byte[] key() {
            return current == null ? stored.key() : current.key;
        }

        @Override
        public byte[] value() {
            return current == null ? stored.value() : requireNonNull(current.value);
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return current == null
                    ? stored.readValuePrefixAndSuffix(prefix, suffix)
                    : Cursor.super.readValuePrefixAndSuffix(prefix, suffix);
        }

        @Override
        public void close() {
            stored.close();
        }
    }
}
