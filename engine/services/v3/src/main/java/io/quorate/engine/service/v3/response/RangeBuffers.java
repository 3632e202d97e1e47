package io.quorate.engine.service.v3.response;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.mvcc.RangeCursor;
import io.quorate.engine.state.mvcc.RangeScan;

import java.nio.ByteBuffer;
import java.util.function.LongSupplier;

/**
 * Provides the memory for reading deferred ranges. Sorting uses a separate pool, so that a long
 * sort does not delay other reads. Thread-safe.
 */
final class RangeBuffers {
    private final PreemptiblePool records;
    private final PreemptiblePool sorts;

    /** Uses half of the given share. */
    RangeBuffers(MemoryPool share, LongSupplier nanoClock) {
        records = new PreemptiblePool(share.partition(share.capacityBytes() / 4), nanoClock);
        sorts = new PreemptiblePool(share.partition(share.capacityBytes() / 4), nanoClock);
    }

    /** Returns a cursor whose memory is accounted for. The caller must close it. */
    Cursor open(RangeScan scan) {
        // Leave room for small sorts, such as the one that finds the owner of a lock.
        RangeCursor cursor = new RangeCursor(scan, sorts.capacityBytes() / 4 * 3);
        PreemptiblePool pool = scan.query().needsSort() ? sorts : records;
        return new Cursor(scan, cursor, pool.reservation(cursor.memoryBytes(), cursor::trim));
    }

    /** A {@link RangeCursor} whose methods first wait for memory. */
    record Cursor(RangeScan scan, RangeCursor cursor, PreemptiblePool.Reservation memory)
            implements AutoCloseable {
        long encodedBytes() {
            if (!cursor.sortsToMeasure()) return cursor.encodedBytes();
            long[] bytes = {0};
            memory.use(scan.reader()::check, () -> bytes[0] = cursor.encodedBytes());
            return bytes[0];
        }

        void read(int fieldNumber, ByteBuffer target) {
            memory.use(scan.reader()::check, () -> cursor.read(fieldNumber, target));
        }

        @Override
        public void close() {
            memory.close();
        }
    }
}
