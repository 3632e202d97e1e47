package io.quorate.engine.state.schema;

import io.quorate.engine.state.index.ForwardingReadView;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/**
 * The marker of a revision whose records are in the store although its command is not.
 *
 * <p>A command that changes too many keys for one batch commits its records in several, each at the
 * log position of the previous command and with this marker. The commit that advances the position
 * removes the marker. Until then, and after a crash, the records from the marked revision onward
 * are not part of the state.
 */
public final class PartialRevision {

    private static final byte[] MARKER = MetaStore.key("partialRevision");

    private PartialRevision() {}

    /** Marks a revision as partial. */
    public static void mark(long revision, WriteBatch batch) {
        batch.put(Keyspaces.META, MARKER, RevisionKey.of(revision, 0, false));
    }

    /** Removes the marker. */
    public static void unmark(WriteBatch batch) {
        batch.delete(Keyspaces.META, MARKER);
    }

    /** Returns the lowest record key of the partial revision, or null if there is none. */
    public static byte @Nullable [] firstKey(ReadView view) {
        return view.get(Keyspaces.META, MARKER);
    }

    /**
     * Returns a view of exactly the state at the applied position, without the partial revision and
     * its marker. It takes ownership of the given view.
     */
    public static ReadView hide(ReadView view) {
        try {
            byte[] firstKey = firstKey(view);
            return firstKey == null ? view : new FilteredView(view, firstKey);
        } catch (RuntimeException e) {
            view.close();
            throw e;
        }
    }

    private static final class FilteredView implements ForwardingReadView {
        private final ReadView view;
        private final byte[] firstKey;

        FilteredView(ReadView view, byte[] firstKey) {
            this.view = view;
            this.firstKey = firstKey;
        }

        @Override
        public ReadView view() {
            return view;
        }

        private boolean isHidden(Keyspace keyspace, byte[] key) {
            return keyspace.equals(Keyspaces.KEY)
                    ? Arrays.compareUnsigned(key, firstKey) >= 0
                    : keyspace.equals(Keyspaces.META) && Arrays.equals(key, MARKER);
        }

        @Override
        public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
            return isHidden(keyspace, key) ? null : view.get(keyspace, key);
        }

        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            Cursor cursor = view.cursor(keyspace, from, toExclusive, descending);
            return new Cursor() {
                @Override
                public boolean next() {
                    while (cursor.next()) {
                        if (!isHidden(keyspace, cursor.key())) return true;
                    }
                    return false;
                }

                @Override
                public byte[] key() {
                    return cursor.key();
                }

                @Override
                public byte[] value() {
                    return cursor.value();
                }

                @Override
                public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
                    return cursor.readValuePrefixAndSuffix(prefix, suffix);
                }

                @Override
                public void close() {
                    cursor.close();
                }
            };
        }
    }
}
