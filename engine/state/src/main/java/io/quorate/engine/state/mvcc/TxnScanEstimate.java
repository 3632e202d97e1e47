package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.RangeQuery;

/**
 * How much data a transaction would scan on the apply thread. The estimate reads only the key
 * index, and counts both branches at each level. Immutable once it has been returned.
 */
public final class TxnScanEstimate {
    /** Visiting a key in the index takes about as long as reading this many bytes of values. */
    private static final int BYTES_PER_KEY = 128;

    /** The minimum for a range, which concurrent writes may fill after the estimate. */
    private static final int BYTES_PER_RANGE = 1024;

    /** More keys than the ranges of a transaction read before they are deferred. */
    private static final int INLINE_KEYS = 256;

    private final long limitBytes;
    private long bytes;
    private int scans;
    private long puts;
    private int remainingInlineKeys = INLINE_KEYS;
    private boolean hasDeletion;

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

    /** Returns the number of ranges and of compared values. */
    public int scans() {
        return scans;
    }

    private void add(Command.Txn txn, KeyIndex.Node root) {
        for (Command.Compare compare : txn.compares()) {
            boolean readsValues = compare.target() == Command.Target.VALUE;
            if (readsValues || compare.rangeEnd().length > 0) {
                addScan(KeyRange.of(compare.key(), compare.rangeEnd()), readsValues, root);
            }
        }
        for (Command.Op op : txn.success()) add(op, root);
        for (Command.Op op : txn.failure()) add(op, root);
    }

    private void add(Command.Op op, KeyIndex.Node root) {
        if (op instanceof Command.TxnOp(var nested)) {
            add(nested, root);
        } else if (op instanceof Command.PutOp) {
            puts++;
        } else if (op instanceof Command.RangeOp(var query) && query.rangeEnd().length > 0) {
            addRead(query, root);
        } else if (op instanceof Command.DeleteRangeOp(var delete)) {
            if (delete.rangeEnd().length > 0) {
                addScan(KeyRange.of(delete.key(), delete.rangeEnd()), false, root);
            }
            hasDeletion = true;
        }
    }

    /** A plain range is deferred after a few keys, but must first pass the deleted ones. */
    private void addRead(RangeQuery query, KeyIndex.Node root) {
        // These are only counted on the apply thread, in logarithmic time.
        if ((query.needsSort() || query.countOnly()) && query.revision() <= 0) return;
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        if (query.hasRevisionFilters() || query.revision() > 0 || hasDeletion) {
            addScan(range, false, root);
            return;
        }
        scans++;
        KeyIndex.Visitor visitor =
                entry ->
                        addKey(entry.key.length)
                                && (entry.tombstone() || remainingInlineKeys-- > 0);
        if (query.hasDescendingKeyOrder()) range.descend(root, visitor);
        else range.ascend(root, visitor);
    }

    private void addScan(KeyRange range, boolean readsValues, KeyIndex.Node root) {
        scans++;
        // The earlier puts of the transaction are not in the index yet, and may be in the range.
        if (!range.single()) bytes += BYTES_PER_RANGE + puts * BYTES_PER_KEY;
        range.ascend(root, entry -> addKey(readsValues ? entry.recordBytes() : entry.key.length));
    }

    /** Returns whether the estimate is still within its limit. */
    private boolean addKey(int dataBytes) {
        bytes += BYTES_PER_KEY + dataBytes;
        return bytes <= limitBytes;
    }
}
