package io.quorate.backend.xodus;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A read view that has exclusive use of one Xodus read transaction until it is closed. */
final class XodusReadView implements ReadView {
    private final ReadSnapshot snapshot;
    private final BooleanSupplier storeClosed;
    private final Consumer<ReadSnapshot> onClose;
    private boolean closed; // guarded by this

    XodusReadView(
            ReadSnapshot snapshot, BooleanSupplier storeClosed, Consumer<ReadSnapshot> onClose) {
        this.snapshot = snapshot;
        this.storeClosed = storeClosed;
        this.onClose = onClose;
    }

    @Override
    public LogPosition applied() {
        return snapshot.applied();
    }

    @Override
    public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
        return read(() -> database().get(transaction(), StateWriter.toXodusKey(keyspace, key)));
    }

    private XodusDatabase database() {
        return snapshot.database();
    }

    private Transaction transaction() {
        return snapshot.transaction();
    }

    private byte[] decode(ByteIterable storedValue) {
        return database().chunkedValues().decode(transaction(), storedValue);
    }

    /**
     * Runs a read. Synchronized, because a Xodus tree reads its pages through one shared iterator.
     * An exception caused by closing the store concurrently is not treated as corruption.
     */
    private synchronized <T> T read(Supplier<T> operation) {
        if (closed || storeClosed.getAsBoolean()) {
            throw new StorageException.ClosedException("read view");
        }
        try {
            return XodusDatabase.callXodus(operation);
        } catch (StorageException e) {
            if (storeClosed.getAsBoolean()) throw new StorageException.ClosedException("read view");
            throw database().onReadFailure(e);
        }
    }

    @Override
    public Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        return read(() -> new XodusCursor(keyspace, from, toExclusive, descending));
    }

    /** Closes the view, after waiting for any read in progress on another thread. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        onClose.accept(snapshot);
    }

    private final class XodusCursor implements Cursor {
        private final quorate.shaded.jetbrains.exodus.env.Cursor cursor;
        private final byte[] from; // prefixed with the keyspace ID
        private final byte @Nullable [] toExclusive; // likewise; null for the end of keyspace 255
        private final boolean descending;
        private boolean started;
        private byte @Nullable [] key;
        private byte @Nullable [] value; // loaded lazily

        XodusCursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            this.descending = descending;
            this.from = prefixed(keyspace, from == null ? new byte[0] : from);
            byte[] end = keyspace.id() == 255 ? null : new byte[] {(byte) (keyspace.id() + 1)};
            this.toExclusive = toExclusive == null ? end : prefixed(keyspace, toExclusive);
            cursor = database().dataStore().openCursor(transaction());
        }

        private static byte[] prefixed(Keyspace keyspace, byte[] key) {
            return XodusDatabase.toByteArray(StateWriter.toXodusKey(keyspace, key));
        }

        @Override
        public boolean next() {
            value = null;
            key = read(this::nextKey);
            return key != null;
        }

        /** Advances and returns the key without its keyspace prefix, or null at the end. */
        private byte @Nullable [] nextKey() {
            boolean found = started ? advance() : seekFirst();
            started = true;
            if (!found) return null;
            byte[] prefixedKey = XodusDatabase.toByteArray(cursor.getKey());
            boolean inRange =
                    Arrays.compareUnsigned(prefixedKey, from) >= 0
                            && (toExclusive == null
                                    || Arrays.compareUnsigned(prefixedKey, toExclusive) < 0);
            return inRange ? Arrays.copyOfRange(prefixedKey, 1, prefixedKey.length) : null;
        }

        private boolean advance() {
            if (key == null) return false;
            return descending ? cursor.getPrev() : cursor.getNext();
        }

        private boolean seekFirst() {
            if (!descending) {
                return cursor.getSearchKeyRange(XodusDatabase.toByteIterable(from)) != null;
            }
            boolean hasKeyAfterRange =
                    toExclusive != null
                            && cursor.getSearchKeyRange(XodusDatabase.toByteIterable(toExclusive))
                                    != null;
            return hasKeyAfterRange ? cursor.getPrev() : cursor.getLast();
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the cursor is positioned
        public byte[] key() {
            return key;
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the cursor is positioned
        public byte[] value() {
            if (value == null && key != null) value = read(() -> decode(cursor.getValue()));
            return value;
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            ChunkedValues values = database().chunkedValues();
            return read(() ->
                    values.readPrefixAndSuffix(transaction(), cursor.getValue(), prefix, suffix));
        }

        @Override
        public void close() {
            synchronized (XodusReadView.this) {
                // Once the view is closed, another view may be using its transaction.
                if (!closed) cursor.close();
            }
        }
    }
}
