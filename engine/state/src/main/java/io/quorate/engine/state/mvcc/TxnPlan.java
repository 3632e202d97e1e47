package io.quorate.engine.state.mvcc;

import io.quorate.api.proto.Compare;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The branches that a transaction takes. As in etcd, all compares, including those of nested
 * transactions, are evaluated against the state before the transaction.
 *
 * @param outcomes whether the compares hold, for the transaction and then for each nested one that
 *     runs, in pre-order. The plan keeps no operations, because they may be decoded on demand
 */
public record TxnPlan(Command.Txn txn, List<Boolean> outcomes) {
    public static TxnPlan choose(ReadTxn readTxn, Command.Txn txn) {
        List<Boolean> outcomes = new ArrayList<>();
        choose(readTxn, txn, outcomes);
        return new TxnPlan(txn, outcomes);
    }

    private static void choose(ReadTxn readTxn, Command.Txn txn, List<Boolean> outcomes) {
        boolean succeeded = true;
        for (Compare compare : txn.compares()) {
            succeeded = succeeded && readTxn.evaluate(compare);
        }
        outcomes.add(succeeded);
        for (Command.Op op : txn.branch(succeeded)) {
            if (op instanceof Command.Txn nested) choose(readTxn, nested, outcomes);
        }
    }

    /**
     * Validates all operations before anything is changed, so that the transaction cannot fail
     * halfway.
     *
     * @throws EtcdException for the first operation that would fail
     */
    public void check(ReadTxn readTxn, LongPredicate leaseExists) {
        check(txn, outcomes.iterator(), readTxn, leaseExists, new ArrayList<>());
    }

    /**
     * Validates the operations of the selected branch and of its nested transactions.
     *
     * @param deletedRanges the ranges that earlier operations delete
     */
    private static void check(
            Command.Txn txn,
            Iterator<Boolean> outcomes,
            ReadTxn readTxn,
            LongPredicate leaseExists,
            List<KeyRange> deletedRanges) {
        for (Command.Op op : txn.branch(outcomes.next())) {
            switch (op) {
                case Command.RangeOp(RangeQuery query) -> readTxn.checkTxnRange(query);
                case Command.Put put -> checkPut(readTxn, leaseExists, put, deletedRanges);
                case Command.DeleteRange delete ->
                        deletedRanges.add(KeyRange.of(delete.key(), delete.rangeEnd()));
                case Command.Txn nested ->
                        check(nested, outcomes, readTxn, leaseExists, deletedRanges);
                case Command.EmptyOp ignored -> throw EtcdError.KEY_NOT_FOUND.exception();
            }
        }
    }

    /** Validates the lease and the ignore flags of a put against the state before the command. */
    public static void checkPut(
            ReadTxn readTxn,
            LongPredicate leaseExists,
            Command.Put put,
            List<KeyRange> deletedRanges) {
        if (put.request().getLease() != 0 && !leaseExists.test(put.request().getLease())) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        if (!put.request().getIgnoreValue() && !put.request().getIgnoreLease()) return;
        boolean deletedEarlier =
                deletedRanges.stream().anyMatch(range -> range.contains(put.key()));
        if (deletedEarlier || readTxn.current(put.key()) == null) {
            throw EtcdError.KEY_NOT_FOUND.exception();
        }
    }

    /**
     * Executes a plan that contains only range operations.
     *
     * @throws IllegalArgumentException if the plan contains any other operation
     */
    public Result.Txn executeReadOnly(ReadTxn readTxn, InlineBudget budget) {
        boolean succeeded = outcomes.getFirst();
        List<Command.Op> ops = txn.branch(succeeded);
        List<Result.OpResult> results = new ArrayList<>(ops.size());
        for (Command.Op op : ops) {
            if (!(op instanceof Command.RangeOp(RangeQuery query))) {
                throw new IllegalArgumentException("a transaction with writes must be proposed");
            }
            results.add(new Result.RangeOpResult(readTxn.range(query, budget)));
        }
        return new Result.Txn(readTxn.revision(), succeeded, results);
    }

    public static IllegalArgumentException emptyOpException() {
        return new IllegalArgumentException(
                "the transaction has an empty operation; validate it with RequestValidator before"
                        + " proposing it");
    }
}
