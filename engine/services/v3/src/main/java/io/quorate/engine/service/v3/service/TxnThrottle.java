package io.quorate.engine.service.v3.service;

import io.quorate.engine.node.Kv;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.state.StorageReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.TxnScanEstimate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits the data that proposed transactions scan on the apply thread. Thread-safe.
 *
 * <p>A small request can scan the whole store thousands of times, and a burst of requests can do
 * the same. That would stop all writes on every member, and again at each replay. The limits, which
 * etcd does not have, apply before the proposal, so the result of an entry does not depend on them.
 */
final class TxnThrottle {
    /** A transaction that scans less is not throttled. */
    private static final int NEGLIGIBLE_BYTES = 64 << 10;

    /** A larger transaction runs alone, and its estimate is too slow for a carrier thread. */
    private static final int SMALL_BYTES = 4 << 20;

    /** What the pending transactions may scan together. */
    private static final int MAX_PENDING_BYTES = 64 << 20;

    /** What one transaction may scan in addition to the size of the store. */
    private static final long MAX_EXTRA_BYTES = 1L << 30;

    private final Kv kv;
    private final StorageReader storage;
    private final ScanExecutor scans;
    private final Duration maxWait;
    private final Semaphore pendingBytes = new Semaphore(MAX_PENDING_BYTES, /* fair= */ true);

    TxnThrottle(Kv kv, StorageReader storage, ScanExecutor scans, Duration maxWait) {
        this.kv = kv;
        this.storage = storage;
        this.scans = scans;
        this.maxWait = maxWait;
    }

    /**
     * Waits until a transaction may be proposed, and then runs the proposal.
     *
     * @throws EtcdException TXN_SCANS_TOO_MUCH if it has several scans that exceed the size of the
     *     store by 1 GiB, or OVERLOADED if other transactions keep it waiting for too long
     */
    <T> T propose(Command.Txn txn, Caller caller, RequestContext context, Supplier<T> proposal) {
        TxnScanEstimate estimate = kv.reader().estimateScan(txn, SMALL_BYTES);
        long bytes = estimate.bytes() + estimate.growthBytes();
        if (bytes <= NEGLIGIBLE_BYTES) return proposal.get();
        // A caller without permission must not hold permits, or probe the size of ranges.
        context.requirePermission(caller, txn);
        boolean isLarge = estimate.bytes() > SMALL_BYTES || bytes >= MAX_PENDING_BYTES;
        int permits = isLarge ? MAX_PENDING_BYTES : (int) bytes;
        acquire(permits);
        try {
            if (isLarge) checkLimit(txn, context);
            if (context.isCancelled()) throw EtcdError.CANCELED.exception();
            return proposal.get();
        } finally {
            pendingBytes.release(permits);
        }
    }

    /** Like a transaction, a put that keeps its value costs more than the size of its request. */
    <T> T propose(Command.Put put, Caller caller, RequestContext context, Supplier<T> proposal) {
        if (!put.request().getIgnoreValue()) return proposal.get();
        var txn = new Command.Txn(List.of(), List.of(put), List.of());
        return propose(txn, caller, context, proposal);
    }

    private void checkLimit(Command.Txn txn, RequestContext context) {
        // Also waits for an earlier transaction that has timed out, and so released its permits.
        context.awaitReadIndex();
        long limit = storage.sizeInUse() + MAX_EXTRA_BYTES;
        TxnScanEstimate estimate =
                scans.await(context::isCancelled, () -> kv.reader().estimateScan(txn, limit));
        if (estimate.bytes() > limit && estimate.scans() > 1) {
            throw EtcdError.TXN_SCANS_TOO_MUCH.exception();
        }
    }

    private void acquire(int permits) {
        try {
            if (pendingBytes.tryAcquire(permits, maxWait.toNanos(), TimeUnit.NANOSECONDS)) return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw EtcdError.OVERLOADED.exception();
    }
}
