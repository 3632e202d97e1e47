package io.quorate.engine.state.mvcc;

import io.quorate.api.common.FairYield;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.PriorityQueue;

/**
 * Sorts a range in bounded memory by repeated selection: each pass scans the range, and keeps as
 * many of the next keys as fit in the buffer. Ties are in ascending key order. Not thread-safe.
 *
 * <p>Values may be too large to keep, and often share a long prefix. Each is therefore represented
 * by the offset at which it differs from a reference value and by the bytes that follow
 * (offset-value coding; Conner, IBM Technical Disclosure Bulletin, 1977). Values are read again
 * only if that does not decide a comparison.
 */
final class RangeSorter {
    private static final byte[] EMPTY = new byte[0];
    private static final int ITEM_OVERHEAD_BYTES = 80;
    private static final int MIN_INFIX_BYTES = 32;

    /** The reference value, and a record and a value for each side of a comparison. */
    private static final int VALUES_IN_USE = 5;

    /** A pass that may read more bytes of values than this first yields its carrier. */
    private static final long YIELD_BYTES = 64 << 10;

    private final RangeScan scan;
    private final long bufferBytes;
    private final int infixBytes;

    RangeSorter(RangeScan scan, long maxBufferBytes) {
        this.scan = scan;
        long items = scan.size() + 1L;
        long itemBytes = ITEM_OVERHEAD_BYTES + scan.maxKeyBytes();
        long spareBytes = Math.min(maxBufferBytes / items - itemBytes, scan.maxRecordBytes());
        infixBytes = scan.sortsByValue() ? (int) Math.max(MIN_INFIX_BYTES, spareBytes) : 0;
        bufferBytes = Math.min(maxBufferBytes, items * (itemBytes + infixBytes));
    }

    /** Returns the memory that a pass needs. */
    long memoryBytes() {
        long valueBytes = scan.sortsByValue() ? (long) VALUES_IN_USE * scan.maxRecordBytes() : 0;
        return bufferBytes + 3L * scan.maxKeyBytes() + valueBytes;
    }

    /**
     * Returns the next items in order: at least one if there is any.
     *
     * @param after the last item of the previous pass, or null for the first pass
     */
    Deque<Item> select(@Nullable Item after) {
        // Otherwise, new requests would wait for the first slices of all concurrent sorts.
        if (scan.sortsByValue() && (long) scan.matches() * scan.maxRecordBytes() > YIELD_BYTES) {
            FairYield.yieldCarrier();
        }
        Pass pass = new Pass(after);
        scan.scan(null, scan.maxKeyBytes(), pass);
        Deque<Item> items = new ArrayDeque<>(pass.heap.size());
        while (!pass.heap.isEmpty()) items.addFirst(pass.heap.remove());
        return items;
    }

    private int compare(Item a, Item b) {
        int order = Long.compare(a.code, b.code);
        if (order == 0) order = Arrays.compareUnsigned(a.infix, b.infix);
        if (order == 0 && (a.truncated || b.truncated)) {
            order = Arrays.compareUnsigned(readValue(a), readValue(b));
        }
        if (order == 0) return Arrays.compareUnsigned(a.key, b.key);
        return scan.query().isDescending() ? -order : order;
    }

    private byte[] readValue(Item item) {
        return scan.reader().read((root, records) -> value(scan.get(root, item.key), records));
    }

    private byte[] value(IndexEntry entry, RecordReader records) {
        return KeyValueCodec.decode(entry, scan.record(entry, records)).value();
    }

    /** A key and its place in the order. */
    static final class Item {
        final byte[] key;
        private final long code;
        private final byte[] infix;

        /** Whether the value continues after the infix. */
        private final boolean truncated;

        private Item(byte[] key, long code, byte[] infix, boolean truncated) {
            this.key = key;
            this.code = code;
            this.infix = infix;
            this.truncated = truncated;
        }

        /** Returns an item that is identified by its key alone. */
        static Item of(byte[] key, long code) {
            return new Item(key, code, EMPTY, false);
        }

        int bytes() {
            return ITEM_OVERHEAD_BYTES + key.length + infix.length;
        }
    }

    private final class Pass implements RangeScan.Visitor {
        /** The selected items, with the greatest on top. */
        final PriorityQueue<Item> heap = new PriorityQueue<>((a, b) -> compare(b, a));

        private final @Nullable Item after;

        /** The least item that did not fit. */
        private @Nullable Item before;

        /** The value of the first key, which is the same in every pass. */
        private byte @Nullable [] reference;

        private long heapBytes;
        private int visited;

        Pass(@Nullable Item after) {
            this.after = after;
        }

        @Override
        public boolean visit(IndexEntry entry, RecordReader records) {
            Item item =
                    switch (scan.query().request().getSortTarget()) {
                        case KEY, UNRECOGNIZED ->
                                throw new IllegalStateException("the index is sorted by key");
                        case VERSION -> Item.of(entry.key, entry.version());
                        case CREATE -> Item.of(entry.key, entry.createRevision());
                        case MOD -> Item.of(entry.key, entry.mainRevision);
                        case VALUE -> encode(entry.key, value(entry, records));
                    };
            if ((before == null || compare(item, before) < 0)
                    && (after == null || compare(item, after) > 0)) {
                add(item);
            }
            return ++visited < scan.matches();
        }

        private void add(Item item) {
            heap.add(item);
            heapBytes += item.bytes();
            while (heap.size() > scan.size() || (heap.size() > 1 && heapBytes > bufferBytes)) {
                before = heap.remove();
                heapBytes -= before.bytes();
            }
        }

        private Item encode(byte[] key, byte[] value) {
            if (reference == null) reference = value;
            int offset = Arrays.mismatch(value, reference);
            if (offset < 0) return Item.of(key, 0);
            // The longer the common prefix, the closer the value is to the reference.
            long distance = Integer.MAX_VALUE - offset;
            long code = Arrays.compareUnsigned(value, reference) < 0 ? -distance : distance;
            int end = Math.min(value.length, offset + infixBytes);
            return new Item(key, code, Arrays.copyOfRange(value, offset, end), end < value.length);
        }
    }
}
