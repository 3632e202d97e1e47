package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The branches that a transaction takes. As in etcd, all compares, including those of nested
 * transactions, are evaluated against the state before the transaction.
 *
 * @param ops the operations of the selected branch
 * @param nested the plans of the nested transactions in that branch, in order
 */
public record TxnPlan(boolean succeeded, List<Command.Op> ops, List<TxnPlan> nested) {
    public static TxnPlan choose(ReadTxn readTxn, Command.Txn txn) {
        boolean succeeded = txn.compares().stream().allMatch(readTxn::evaluate);
        List<Command.Op> ops = succeeded ? txn.success() : txn.failure();
        List<TxnPlan> nested = new ArrayList<>();
        for (Command.Op op : ops) {
            if (op instanceof Command.TxnOp(var inner)) nested.add(choose(readTxn, inner));
        }
        return new TxnPlan(succeeded, ops, nested);
    }

    /**
     * Validates all operations before anything is changed, so that the transaction cannot fail
     * halfway.
     *
     * @throws EtcdException for the first operation that would fail
     */
    public void check(ReadTxn readTxn, LongPredicate leaseExists) {
        check(readTxn, leaseExists, new ArrayList<>());
    }

    /**
     * Validates the operations of this branch and of its nested transactions.
     *
     * @param deletedRanges the ranges that earlier operations delete
     */
    private void check(ReadTxn readTxn, LongPredicate leaseExists, List<KeyRange> deletedRanges) {
        int nestedIndex = 0;
        for (Command.Op op : ops) {
            switch (op) {
                case Command.RangeOp(RangeQuery query) -> readTxn.checkTxnRange(query);
                case Command.PutOp(Command.Put put) ->
                        checkPut(readTxn, leaseExists, put, deletedRanges);
                case Command.DeleteRangeOp(Command.DeleteRange delete) ->
                        deletedRanges.add(KeyRange.of(delete.key(), delete.rangeEnd()));
                case Command.TxnOp ignored ->
                        nested.get(nestedIndex++).check(readTxn, leaseExists, deletedRanges);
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
        if (put.lease() != 0 && !leaseExists.test(put.lease())) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        if (!put.ignoreValue() && !put.ignoreLease()) return;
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
