package io.quorate.engine.node.metrics;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToIntBiFunction;

/**
 * Counts operations as etcd's MVCC store does ({@code mvcc/metrics_txn.go}). A compare and the
 * lookup of a previous value are ranges, and any group of several operations is a transaction.
 * Thread-safe.
 */
public final class MvccMetrics {
    private final Counter puts;
    private final Counter deletes;
    private final Counter ranges;
    private final Counter txns;
    private final Gauge putBytes;

    public MvccMetrics(MetricRegistry registry) {
        puts = registry.counter("etcd_mvcc_put_total", "Total number of puts seen by this member.");
        deletes =
                registry.counter(
                        "etcd_mvcc_delete_total", "Total number of deletes seen by this member.");
        ranges =
                registry.counter(
                        "etcd_mvcc_range_total", "Total number of ranges seen by this member.");
        txns = registry.counter("etcd_mvcc_txn_total", "Total number of txns seen by this member.");
        putBytes =
                registry.gauge(
                        "etcd_debugging_mvcc_total_put_size_in_bytes",
                        "The total size of put kv pairs seen by this member.");
    }

    /** Counts a range outside a transaction. */
    public void recordRange() {
        ranges.increment();
    }

    /** Counts a read-only transaction, whose compares and ranges are one group. */
    public void recordRead(Command.Txn txn, Result.Txn result) {
        endGroup(countCompares(txn, outcomes(result)) + countOperations(txn, outcomes(result)));
    }

    /** Counts an applied write, whose compares are a separate group. */
    public void recordWrite(Command.Op write, Result result) {
        endGroup(countCompares(write, outcomes(result)));
        endGroup(countOperations(write, outcomes(result)));
    }

    /** Counts the deletion of a revoked lease's keys. */
    public void recordRevocation(long keys) {
        deletes.add(keys);
        endGroup(keys);
    }

    private void endGroup(long operations) {
        if (operations > 1) txns.increment();
    }

    /** Unlike etcd, also counts the compares after the first that fails. */
    private int countCompares(Command.Op op, Iterator<Boolean> outcomes) {
        if (!(op instanceof Command.Txn txn)) return 0;
        ranges.add(txn.compares().size());
        return txn.compares().size() + sumOverBranch(txn, outcomes, this::countCompares);
    }

    private int countOperations(Command.Op op, Iterator<Boolean> outcomes) {
        return switch (op) {
            case Command.RangeOp _ -> count(ranges);
            case Command.Put(var put) -> {
                putBytes.add(put.getKey().size() + put.getValue().size());
                boolean readsKey = put.getPrevKv() || put.getIgnoreValue() || put.getIgnoreLease();
                yield count(puts) + (readsKey ? count(ranges) : 0);
            }
            case Command.DeleteRange(var delete) ->
                    count(deletes) + (delete.getPrevKv() ? count(ranges) : 0);
            case Command.Txn txn -> sumOverBranch(txn, outcomes, this::countOperations);
            case Command.EmptyOp _ -> 0;
        };
    }

    private static int count(Counter counter) {
        counter.increment();
        return 1;
    }

    private static int sumOverBranch(
            Command.Txn txn,
            Iterator<Boolean> outcomes,
            ToIntBiFunction<Command.Op, Iterator<Boolean>> count) {
        int sum = 0;
        for (Command.Op op : txn.branch(outcomes.next())) sum += count.applyAsInt(op, outcomes);
        return sum;
    }

    /**
     * Returns the outcomes of the transactions in pre-order, for both forms of a {@link
     * Result.Txn}.
     */
    private static Iterator<Boolean> outcomes(Result result) {
        if (!(result instanceof Result.Txn)) return Collections.emptyIterator();
        List<Boolean> outcomes = new ArrayList<>();
        addOutcomes(result, outcomes);
        return outcomes.iterator();
    }

    private static void addOutcomes(Result result, List<Boolean> outcomes) {
        if (!(result instanceof Result.Txn txn)) return;
        outcomes.add(txn.succeeded());
        for (Result.OpResult nested : txn.results()) addOutcomes(nested, outcomes);
    }
}
