package io.quorate.engine.state.index;

import io.quorate.api.common.MemberScope;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

/**
 * Reports that the state does not fit in the heap, shortly before the JVM would exit with an {@link
 * OutOfMemoryError} that explains nothing. It measures the heap instead of estimating it, so it
 * never refuses a state that would have fitted with room to run.
 *
 * <p>An embedded member cannot measure its part of the heap, so its estimated state is compared
 * with its budget.
 */
public final class HeapGuard {
    private static final double COLLECT_ABOVE = 0.9;
    private static final double FAIL_ABOVE = 0.85;

    /** The amount of loaded data between two checks. */
    private static final int CHECK_INTERVAL_BYTES = 256 << 10;

    /** An upper bound on the heap that a loaded record retains, apart from its content. */
    private static final int RECORD_OVERHEAD_BYTES = 256;

    /** The part of its budget that an embedded member's state may fill: twice the state share. */
    private static final double MAX_BUDGET_FRACTION = 0.6;

    private HeapGuard() {}

    /**
     * Checks that a state, or the loaded part of it, fits in the budget if the member is embedded.
     *
     * @throws StorageException.FatalException if it does not
     */
    public static void checkBudget(long stateBytes) {
        MemberScope scope = MemberScope.current();
        if (!scope.isEmbedded() || stateBytes <= scope.heapBytes() * MAX_BUDGET_FRACTION) return;
        throw new StorageException.FatalException(
                "not enough memory for this data: the key index, leases, users and v2 keys do not fit in the member's budget; raise --memory-limit",
                null);
    }

    /**
     * Checks that the heap has room left, unless the member is embedded. Runs a full garbage
     * collection if it appears to have none.
     *
     * @throws StorageException.FatalException if the heap is almost full of live objects
     */
    public static void check() {
        if (MemberScope.current().isEmbedded() || usedFraction() < COLLECT_ABOVE) return;
        System.gc();
        if (usedFraction() < FAIL_ABOVE) return;
        throw new StorageException.FatalException(
                "not enough memory for this data: the key index, leases, users and v2 keys do not"
                        + " fit"
                        + " in a heap of %d MiB; raise the container's memory limit or --memory-limit (for etcdutl, -Xmx in QUORATE_JAVA_OPTS)"
                                .formatted(Runtime.getRuntime().maxMemory() >> 20),
                null);
    }

    private static double usedFraction() {
        Runtime runtime = Runtime.getRuntime();
        return (double) (runtime.totalMemory() - runtime.freeMemory()) / runtime.maxMemory();
    }

    /** Returns a view whose cursors call {@link #check} as they advance. It owns the given view. */
    public static ReadView guard(ReadView view) {
        return new GuardedView(view);
    }

    private record GuardedView(ReadView view) implements ForwardingReadView {
        @Override
        public Cursor cursor(
                Keyspace keyspace,
                byte @Nullable [] from,
                byte @Nullable [] toExclusive,
                boolean descending) {
            return new GuardedCursor(view.cursor(keyspace, from, toExclusive, descending));
        }
    }

    private static final class GuardedCursor implements Cursor {
        private final Cursor cursor;
        private long uncheckedBytes;

        GuardedCursor(Cursor cursor) {
            this.cursor = cursor;
        }

        @Override
        public boolean next() {
            uncheckedBytes += RECORD_OVERHEAD_BYTES;
            if (uncheckedBytes > CHECK_INTERVAL_BYTES) {
                uncheckedBytes = 0;
                check();
            }
            return cursor.next();
        }

        @Override
        public byte[] key() {
            return counted(cursor.key());
        }

        @Override
        public byte[] value() {
            return counted(cursor.value());
        }

        private byte[] counted(byte[] bytes) {
            uncheckedBytes += bytes.length;
            return bytes;
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return cursor.readValuePrefixAndSuffix(prefix, suffix);
        }

        @Override
        public void close() {
            cursor.close();
        }
    }
}
