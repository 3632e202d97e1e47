package io.quorate.engine.service.v3.response;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.RangeCursor;
import io.quorate.engine.state.mvcc.RangeScan;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads deferred ranges in pages, within the responses share. Thread-safe.
 *
 * <p>A response may hold two things while it waits for its client:
 *
 * <ul>
 *   <li>The keys of a sorted range. It waits for that memory, and keeps it until the range is sent.
 *   <li>A record that spans pages. This is only a cache: a response that does not get the memory
 *       reads the record again for each page, so slow clients cannot block other reads.
 * </ul>
 *
 * <p>While a response waits for memory, the transport aborts the clients that have stalled.
 */
final class RangePager {
    /** Smaller amounts count as part of the call's own overhead. */
    private static final long UNRESERVED_BYTES = 8 << 10;

    /** How long a page waits for the memory to keep a record, and a sort between two checks. */
    private static final Duration WAIT = Duration.ofMillis(50);

    private final MemoryPool sorts;
    private final MemoryPool records;

    /** Admits one page at a time whose record is not reserved. Never held while a client reads. */
    private final Semaphore unreservedPage = new Semaphore(1, /* fair= */ true);

    RangePager(MemoryPool share) {
        sorts = share.partition(share.capacityBytes() / 2);
        records = share.partition(share.capacityBytes() / 4);
    }

    /** Returns the limit on {@link RangeScan#sortBytes}. */
    long maxSortBytes() {
        return sorts.capacityBytes();
    }

    /** Measures a range, and returns it as a repeated field. May wait for the memory to sort. */
    Encoding.Part field(int fieldNumber, RangeScan scan) {
        long sortBytes = scan.sortsToMeasure() ? reserveSort(scan) : 0;
        try {
            return new Field(fieldNumber, scan, scan.encodedBytes());
        } finally {
            sorts.release(sortBytes);
        }
    }

    /** Waits for the memory to sort a range, and returns the amount to release. */
    private long reserveSort(RangeScan scan) {
        long bytes = scan.sortBytes();
        if (bytes <= UNRESERVED_BYTES) return 0;
        CompletableFuture<Void> grant = sorts.acquire(bytes);
        try {
            while (!await(grant)) scan.reader().check();
            return bytes;
        } catch (RuntimeException e) {
            if (!grant.cancel(false)) sorts.release(bytes);
            throw e;
        }
    }

    private static boolean await(CompletableFuture<Void> grant) {
        try {
            grant.get(WAIT.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException | ExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CANCELED.exception();
        }
    }

    private final class Field implements Encoding.Part {
        private final int fieldNumber;
        private final RangeScan scan;
        private final long size;
        private @Nullable RangeCursor cursor;
        private long sortBytes;
        private boolean holdsRecord;

        Field(int fieldNumber, RangeScan scan, long size) {
            this.fieldNumber = fieldNumber;
            this.scan = scan;
            this.size = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public boolean isResident() {
            return false;
        }

        @Override
        public void read(int offset, ByteBuffer page) {
            if (cursor == null) {
                sortBytes = reserveSort(scan);
                cursor = new RangeCursor(scan);
            }
            if (scan.cursorBytes() <= UNRESERVED_BYTES) {
                cursor.read(fieldNumber, page);
            } else if (!holdsRecord && !records.acquire(scan.cursorBytes(), WAIT)) {
                readUnreserved(cursor, page);
            } else {
                holdsRecord = true;
                if (cursor.read(fieldNumber, page) > 0 && records.waiterCount() > 0) {
                    cursor.trim();
                    releaseRecord();
                }
            }
        }

        private void readUnreserved(RangeCursor current, ByteBuffer page) {
            unreservedPage.acquireUninterruptibly();
            try {
                current.read(fieldNumber, page);
            } finally {
                current.trim();
                unreservedPage.release();
            }
        }

        private void releaseRecord() {
            if (holdsRecord) records.release(scan.cursorBytes());
            holdsRecord = false;
        }

        @Override
        public void close() {
            cursor = null;
            releaseRecord();
            sorts.release(sortBytes);
            sortBytes = 0;
        }
    }
}
