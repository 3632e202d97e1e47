package io.quorate.engine.state.command;

import io.quorate.engine.v2store.V2Command;

import java.util.List;
import java.util.function.ToIntFunction;

/** Estimates how many bytes a command adds to the store, for the storage quota. */
public final class QuotaCost {
    private static final int KEY_OVERHEAD_BYTES = 256;
    private static final int LEASE_OVERHEAD_BYTES = 64;

    private QuotaCost() {}

    /**
     * Returns the cost in bytes. A command with cost 0 is accepted even if the quota is exceeded.
     */
    public static long of(Command command) {
        return of(command, key -> 0);
    }

    /**
     * Like {@link #of(Command)}, but also counts the values that puts with {@code ignoreValue}
     * write again.
     *
     * @param storedBytes returns the size of the current record of a key, or 0 if there is none
     */
    public static long of(Command command, ToIntFunction<byte[]> storedBytes) {
        return switch (command) {
            case Command.Put put -> putCost(put, storedBytes);
            case Command.Txn txn -> txnCost(txn, storedBytes);
            case Command.V2Write(V2Command change) -> v2WriteCost(change);
            case Command.DeleteRange delete -> 0;
            case Command.LeaseGrant grant -> LEASE_OVERHEAD_BYTES;
            case Command.LeaseRevoke revoke -> 0;
            case Command.LeaseCheckpoint checkpoint -> 0;
            case Command.Compact compact -> 0;
            case Command.MemberAdd add -> 0;
            case Command.MemberRemove remove -> 0;
            case Command.MemberUpdate update -> 0;
            case Command.MemberPromote promote -> 0;
            case Command.MemberAttributes attributes -> 0;
            case Command.ClusterVersion version -> 0;
            case Command.BeginRestore restore -> 0;
            case Command.CompleteRestore restore -> 0;
            case Command.RaiseAlarm raise -> 0;
            case Command.ClearAlarm clear -> 0;
            case Command.Downgrade downgrade -> 0;
            case AuthCommand auth -> 0;
        };
    }

    private static long v2WriteCost(V2Command change) {
        return switch (change) {
            case V2Command.Set set -> v2NodeCost(set.path(), set.value());
            case V2Command.Create create -> v2NodeCost(create.path(), create.value());
            case V2Command.Update update -> v2NodeCost(update.path(), update.value());
            case V2Command.CompareAndSwap swap -> v2NodeCost(swap.path(), swap.value());
            case V2Command.Delete delete -> 0;
            case V2Command.CompareAndDelete delete -> 0;
            case V2Command.Expire expire -> 0;
        };
    }

    private static long v2NodeCost(String path, String value) {
        return (long) KEY_OVERHEAD_BYTES + path.length() + value.length();
    }

    private static long putCost(Command.Put put, ToIntFunction<byte[]> storedBytes) {
        int valueBytes =
                put.request().getIgnoreValue()
                        ? storedBytes.applyAsInt(put.key())
                        : put.request().getValue().size();
        return (long) KEY_OVERHEAD_BYTES + put.request().getKey().size() + valueBytes;
    }

    /**
     * Returns the cost of the more expensive branch, because it is not known yet which one will
     * run.
     */
    private static long txnCost(Command.Txn txn, ToIntFunction<byte[]> storedBytes) {
        return Math.max(opsCost(txn.success(), storedBytes), opsCost(txn.failure(), storedBytes));
    }

    private static long opsCost(List<Command.Op> ops, ToIntFunction<byte[]> storedBytes) {
        long sum = 0;
        for (Command.Op op : ops) {
            sum +=
                    switch (op) {
                        case Command.Put put -> putCost(put, storedBytes);
                        case Command.Txn txn -> txnCost(txn, storedBytes);
                        case Command.RangeOp range -> 0;
                        case Command.DeleteRange delete -> 0;
                        case Command.EmptyOp empty -> 0;
                    };
        }
        return sum;
    }
}
