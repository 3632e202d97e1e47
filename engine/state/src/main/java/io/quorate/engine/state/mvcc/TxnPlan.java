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
 * The way a transaction takes, chosen by the state before it: the branch of the outer one and, in
 * the order of their operations, those of the transactions inside that branch (TX-15).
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
     * Looks for all that could fail before anything is changed (TX-20, TX-21).
     *
     * @throws EtcdException for the first operation that cannot be done
     */
    public void check(ReadTxn readTxn, LongPredicate leaseExists) {
        check(readTxn, leaseExists, new ArrayList<>());
    }

    /**
     * @param deleted what the operations before delete
     */
    private void check(ReadTxn readTxn, LongPredicate leaseExists, List<KeyRange> deleted) {
        int next = 0;
        for (Command.Op op : ops) {
            switch (op) {
                case Command.RangeOp(RangeQuery query) -> readTxn.checkTxnRange(query);
                case Command.PutOp(Command.Put put) -> checkPut(readTxn, leaseExists, put, deleted);
                case Command.DeleteRangeOp(Command.DeleteRange delete) ->
                        deleted.add(KeyRange.of(delete.key(), delete.rangeEnd()));
                case Command.TxnOp ignored ->
                        nested.get(next++).check(readTxn, leaseExists, deleted);
                case Command.EmptyOp ignored -> throw EtcdError.KEY_NOT_FOUND.exception();
            }
        }
    }

    /** Checks a put against the state before the command (KV-33..KV-35). */
    public static void checkPut(
            ReadTxn readTxn, LongPredicate leaseExists, Command.Put put, List<KeyRange> deleted) {
        if (put.lease() != 0 && !leaseExists.test(put.lease())) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        if (!put.ignoreValue() && !put.ignoreLease()) return;
        boolean deletedEarlier = deleted.stream().anyMatch(range -> range.contains(put.key()));
        if (deletedEarlier || readTxn.current(put.key()) == null) {
            throw EtcdError.KEY_NOT_FOUND.exception();
        }
    }

    /** Answers a plan that holds ranges only. */
    public Result.Txn read(ReadTxn readTxn) {
        List<Result.OpResult> results = new ArrayList<>(ops.size());
        for (Command.Op op : ops) {
            if (!(op instanceof Command.RangeOp(RangeQuery query))) {
                throw new IllegalArgumentException("a transaction with writes must be proposed");
            }
            results.add(new Result.RangeOpResult(readTxn.range(query)));
        }
        return new Result.Txn(readTxn.revision(), succeeded, results);
    }

    public static IllegalArgumentException emptyOpException() {
        return new IllegalArgumentException(
                "an operation with nothing set; use RequestChecks before proposing");
    }
}
