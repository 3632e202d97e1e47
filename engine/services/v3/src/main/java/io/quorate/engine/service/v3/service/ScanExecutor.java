package io.quorate.engine.service.v3.service;

import io.quorate.api.common.PlatformThreadPool;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.RangeQuery;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the reads whose cost is not bounded by the size of their result on platform threads.
 * Thread-safe.
 *
 * <p>They cannot yield on a virtual thread instead: each holds an index root and a view of the
 * store, so only a few may run at a time. The others wait in FIFO order.
 */
final class ScanExecutor {
    private final PlatformThreadPool threads;

    ScanExecutor(int threadCount) {
        threads = new PlatformThreadPool("kv-scan", threadCount);
    }

    /** Runs a range on the calling thread or, if it may be a long scan, waits for it. */
    <T> T read(RangeQuery query, BooleanSupplier isCancelled, Supplier<T> read) {
        return filtersKeys(query) ? await(isCancelled, read) : read.get();
    }

    /** The same for a read-only transaction. */
    <T> T read(Command.Txn txn, BooleanSupplier isCancelled, Supplier<T> read) {
        return mayScan(txn) ? await(isCancelled, read) : read.get();
    }

    /** A sorted range is deferred before any key is visited, and is then scanned in slices. */
    private static boolean filtersKeys(RangeQuery query) {
        return query.rangeEnd().length > 0 && query.hasRevisionFilters() && !query.needsSort();
    }

    private static boolean mayScan(Command.Txn txn) {
        return txn.compares().stream().anyMatch(ScanExecutor::mayScan)
                || txn.success().stream().anyMatch(ScanExecutor::mayScan)
                || txn.failure().stream().anyMatch(ScanExecutor::mayScan);
    }

    private static boolean mayScan(Compare compare) {
        return !compare.getRangeEnd().isEmpty() || compare.getTarget() == CompareTarget.VALUE;
    }

    /** Each range at a past revision counts the keys that have changed since. */
    private static boolean mayScan(Command.Op op) {
        return op instanceof Command.RangeOp(var query)
                && (filtersKeys(query) || (query.rangeEnd().length > 0 && query.revision() > 0));
    }

    /** Runs a scan and waits for it, unless it is cancelled before its turn. */
    <T> T await(BooleanSupplier isCancelled, Supplier<T> read) {
        return threads.call(() -> {
            if (isCancelled.getAsBoolean()) throw EtcdError.CANCELED.exception();
            return read.get();
        });
    }
}
