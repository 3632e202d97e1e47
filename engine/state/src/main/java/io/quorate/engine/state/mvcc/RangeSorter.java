package io.quorate.engine.state.mvcc;

import io.quorate.api.common.FairYield;
import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sorts a range with one scan, which keeps the first keys of the order in a heap. Memory is
 * proportional to the result, not to the range; see {@link RangeScan#sortBytes}. Ties are in
 * ascending key order. Not thread-safe.
 */
final class RangeSorter implements RangeScan.Visitor {
    private static final byte[] EMPTY = new byte[0];
    private static final int ITEM_OVERHEAD_BYTES = 48;

    /** A sort that may read more bytes of values than this first yields its carrier. */
    private static final long YIELD_BYTES = 64 << 10;

    /**
     * A key of the result.
     *
     * @param number the revision or version to sort by, or 0
     * @param value the value to sort by, or empty
     * @param elementBytes the size of the key's element in the response
     */
    record Item(byte[] key, long number, byte[] value, int elementBytes) {}

    private final RangeScan scan;

    /** The selected items, with the last one on top. */
    private final PriorityQueue<Item> heap = new PriorityQueue<>((a, b) -> compare(b, a));

    private RangeSorter(RangeScan scan) {
        this.scan = scan;
    }

    /** Returns the heap that the item for a key occupies. */
    static long itemBytes(IndexEntry entry, boolean withValue) {
        long valueBytes = withValue ? HeapSize.ofArray(entry.recordBytes()) : 0;
        return ITEM_OVERHEAD_BYTES + HeapSize.ofArray(entry.key.length) + valueBytes;
    }

    /** Returns the keys of a range's result, in order. */
    static List<Item> sort(RangeScan scan) {
        // Otherwise, new requests would wait for the first slices of all concurrent sorts.
        if (scan.sortsByValue() && (long) scan.matches() * scan.maxRecordBytes() > YIELD_BYTES) {
            FairYield.yieldCarrier();
        }
        RangeSorter sorter = new RangeSorter(scan);
        scan.scan(null, scan.maxKeyBytes(), sorter);
        List<Item> items = new ArrayList<>(sorter.heap.size());
        var fairYield = new FairYield();
        while (!sorter.heap.isEmpty()) {
            items.add(sorter.heap.remove());
            fairYield.yieldIfDue();
        }
        return items.reversed();
    }

    /** Returns the revision or version by which a query sorts a key, or 0. */
    static long numberOf(IndexEntry entry, RangeQuery query) {
        return switch (query.request().getSortTarget()) {
            case VERSION -> entry.version();
            case CREATE -> entry.createRevision();
            case MOD -> entry.mainRevision;
            case VALUE, KEY, UNRECOGNIZED -> 0;
        };
    }

    @Override
    public boolean visit(IndexEntry entry, RecordReader records) {
        long number = numberOf(entry, scan.query());
        byte[] value =
                scan.sortsByValue()
                        ? KeyValueCodec.decode(entry, scan.record(entry, records)).value()
                        : EMPTY;
        heap.add(new Item(entry.key, number, value, scan.elementBytes(entry)));
        if (heap.size() > scan.size()) heap.remove();
        return true;
    }

    private int compare(Item a, Item b) {
        int order = Long.compare(a.number, b.number);
        if (order == 0) order = Arrays.compareUnsigned(a.value, b.value);
        if (order == 0) return Arrays.compareUnsigned(a.key, b.key);
        return scan.query().isDescending() ? -order : order;
    }
}
