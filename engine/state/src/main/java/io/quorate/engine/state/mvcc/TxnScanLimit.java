package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.List;

/**
 * Limits the data that a transaction scans on the apply thread. Without a limit, one small request
 * could scan the whole store thousands of times, which stops all writes on every member, and again
 * at each replay. etcd has no such limit.
 *
 * <p>The limit is checked before the proposal, so the result of an entry does not depend on it. The
 * estimate reads only the key index, and counts both branches of each transaction. Not thread-safe.
 */
public final class TxnScanLimit {
    /** What a transaction may scan in addition to the size of the store. */
    private static final long BASE_BYTES = 1L << 30;

    /** Visiting a key in the index takes about as long as reading this many bytes of values. */
    private static final int BYTES_PER_KEY = 128;

    /** More keys than the ranges of a transaction read before they are deferred. */
    private static final int INLINE_KEYS = 1024;

    /** One scan of a range, or this many comparisons of single values, need no check. */
    private static final int RANGE_WEIGHT = 128;

    private final KeyIndex.Node root;
    private long remainingBytes;
    private int remainingInlineKeys = INLINE_KEYS;
    private boolean hasDeletedRange;

    private TxnScanLimit(KeyIndex.Node root, long limitBytes) {
        this.root = root;
        this.remainingBytes = limitBytes;
    }

    /** Returns whether a transaction may scan the same keys often enough to need {@link #check}. */
    public static boolean needsCheck(Command.Txn txn) {
        return weight(txn) > RANGE_WEIGHT;
    }

    private static long weight(Command.Txn txn) {
        long weight = weight(txn.success()) + weight(txn.failure());
        for (Command.Compare compare : txn.compares()) {
            if (compare.rangeEnd().length > 0) weight += RANGE_WEIGHT;
            else if (compare.target() == Command.Target.VALUE) weight++;
        }
        return weight;
    }

    private static long weight(List<Command.Op> branch) {
        long weight = 0;
        for (Command.Op op : branch) {
            if (op instanceof Command.TxnOp(var nested)) weight += weight(nested);
            else if (scansRange(op)) weight += RANGE_WEIGHT;
        }
        return weight;
    }

    private static boolean scansRange(Command.Op op) {
        return op instanceof Command.RangeOp(var query) && query.rangeEnd().length > 0
                || op instanceof Command.DeleteRangeOp(var delete) && delete.rangeEnd().length > 0;
    }

    /**
     * Checks a transaction against the current keys. Takes time in proportion to the limit, at
     * most.
     *
     * @param storeBytes the size of the store's live data
     * @throws EtcdException TXN_SCANS_TOO_MUCH if it may scan more than that size plus 1 GiB
     */
    public static void check(Command.Txn txn, IndexSnapshot index, long storeBytes) {
        new TxnScanLimit(index.root(), BASE_BYTES + storeBytes).charge(txn);
    }

    private void charge(Command.Txn txn) {
        for (Command.Compare compare : txn.compares()) {
            chargeScan(
                    KeyRange.of(compare.key(), compare.rangeEnd()),
                    compare.target() == Command.Target.VALUE);
        }
        txn.success().forEach(this::charge);
        txn.failure().forEach(this::charge);
    }

    private void charge(Command.Op op) {
        switch (op) {
            case Command.RangeOp(RangeQuery query) -> chargeRead(query);
            case Command.DeleteRangeOp(Command.DeleteRange delete) -> {
                chargeScan(KeyRange.of(delete.key(), delete.rangeEnd()), false);
                hasDeletedRange |= delete.rangeEnd().length > 0;
            }
            case Command.TxnOp(Command.Txn nested) -> charge(nested);
            case Command.PutOp _, Command.EmptyOp _ -> {}
        }
    }

    /** A plain range is deferred after a few keys, but must first pass the deleted ones. */
    private void chargeRead(RangeQuery query) {
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        if (query.hasRevisionFilters() || query.revision() > 0 || hasDeletedRange) {
            chargeScan(range, false);
            return;
        }
        KeyIndex.Visitor visitor =
                entry -> {
                    chargeBytes(BYTES_PER_KEY + entry.key.length);
                    return entry.tombstone() || remainingInlineKeys-- > 0;
                };
        if (query.hasDescendingKeyOrder()) range.descend(root, visitor);
        else range.ascend(root, visitor);
    }

    private void chargeScan(KeyRange range, boolean readsValues) {
        range.ascend(
                root,
                entry -> {
                    chargeBytes(
                            BYTES_PER_KEY + (readsValues ? entry.recordBytes() : entry.key.length));
                    return true;
                });
    }

    private void chargeBytes(long bytes) {
        remainingBytes -= bytes;
        if (remainingBytes < 0) throw EtcdError.TXN_SCANS_TOO_MUCH.exception();
    }
}
