package io.quorate.engine.state.mvcc;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;

/**
 * How much data a transaction would scan on the apply thread. The estimate reads only the key
 * index, and counts both branches at each level. Immutable once it has been returned.
 */
public final class TxnScanEstimate {
    /** Visiting a key in the index takes about as long as reading this many bytes of values. */
    private static final int BYTES_PER_KEY = 128;

    /** The fixed cost of reading a record from the store, in the same unit. */
    private static final int BYTES_PER_RECORD = 4 << 10;

    /** What a range, and a single value, may grow by until the transaction is applied. */
    private static final int GROWTH_BYTES_PER_RANGE = 256 << 10;

    private static final int GROWTH_BYTES_PER_VALUE = 16 << 10;

    /** More keys than the ranges of a transaction read before they are deferred. */
    private static final int INLINE_KEYS = 256;

    private final long limitBytes;
    private long bytes;
    private long growthBytes;
    private int scans;
    private long puts;
    private int remainingInlineKeys = INLINE_KEYS;

    private TxnScanEstimate(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /**
     * Estimates a transaction against the keys of a snapshot.
     *
     * @param limitBytes the estimate stops scanning above this, which bounds its own cost
     */
    public static TxnScanEstimate of(Command.Txn txn, IndexSnapshot index, long limitBytes) {
        var estimate = new TxnScanEstimate(limitBytes);
        estimate.add(txn, index.root());
        return estimate;
    }

    /** Returns the size of the keys and values, or a lower bound if it exceeds the limit. */
    public long bytes() {
        return bytes;
    }

    /**
     * Returns an allowance for the writes that are applied between the estimate and the
     * transaction. They may fill a range that was empty.
     */
    public long growthBytes() {
        return growthBytes;
    }

    /** Returns the number of ranges, and of values that are compared or written again. */
    public int scans() {
        return scans;
    }

    private void add(Command.Txn txn, KeyIndex.Node root) {
        for (Compare compare : txn.compares()) {
            boolean readsValues = compare.getTarget() == CompareTarget.VALUE;
            if (readsValues || !compare.getRangeEnd().isEmpty()) {
                addScan(
                        KeyRange.of(
                                ZeroCopyBytes.of(compare.getKey()),
                                ZeroCopyBytes.of(compare.getRangeEnd())),
                        KeyRange.NEWEST,
                        readsValues,
                        root);
            }
        }
        for (Command.Op op : txn.success()) add(op, root);
        for (Command.Op op : txn.failure()) add(op, root);
    }

    private void add(Command.Op op, KeyIndex.Node root) {
        if (op instanceof Command.Txn nested) {
            add(nested, root);
        } else if (op instanceof Command.Put put) {
            puts++;
            if (put.request().getIgnoreValue()) {
                addScan(new KeyRange(put.key(), put.key(), true), KeyRange.NEWEST, true, root);
            }
        } else if (op instanceof Command.RangeOp(var query) && query.rangeEnd().length > 0) {
            addRead(query, root);
        } else if (op instanceof Command.DeleteRange delete && delete.rangeEnd().length > 0) {
            addScan(KeyRange.of(delete.key(), delete.rangeEnd()), KeyRange.NEWEST, false, root);
        }
    }

    /** A plain range is deferred after a few keys, but must first pass the deleted ones. */
    private void addRead(RangeQuery query, KeyIndex.Node root) {
        // These are only counted on the apply thread, in logarithmic time.
        if ((query.needsSort() || query.countOnly()) && query.revision() <= 0) return;
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        if (query.hasRevisionFilters() || query.revision() > 0) {
            // Counting the keys at a past revision also visits those that were deleted later.
            addScan(range, query.revision() > 0 ? query.revision() : KeyRange.NEWEST, false, root);
            return;
        }
        scans++;
        KeyIndex.Visitor visitor =
                entry ->
                        addKey(entry.key.length)
                                && (entry.tombstone() || remainingInlineKeys-- > 0);
        if (query.hasDescendingKeyOrder()) range.descend(root, KeyRange.NEWEST, visitor);
        else range.ascend(root, KeyRange.NEWEST, visitor);
    }

    private void addScan(KeyRange range, long revision, boolean readsValues, KeyIndex.Node root) {
        scans++;
        growthBytes += range.single() ? GROWTH_BYTES_PER_VALUE : GROWTH_BYTES_PER_RANGE;
        // The earlier puts of the transaction are not in the index yet, and may be in the range.
        if (!range.single()) bytes += puts * BYTES_PER_KEY;
        range.ascend(
                root,
                revision,
                entry ->
                        addKey(
                                readsValues && !entry.tombstone()
                                        ? BYTES_PER_RECORD + entry.recordBytes()
                                        : entry.key.length));
    }

    /** Returns whether the estimate is still within its limit. */
    private boolean addKey(int dataBytes) {
        bytes += BYTES_PER_KEY + dataBytes;
        return bytes <= limitBytes;
    }
}
