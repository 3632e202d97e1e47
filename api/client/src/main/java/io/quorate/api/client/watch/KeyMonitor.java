package io.quorate.api.client.watch;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Notices when keys change, by comparing their revisions in batches. It checks 32,000 keys a
 * second, and each key at most every 0.4 s. Unlike a watch, a check holds no memory on a member, so
 * a member cannot refuse it for good. Thread-safe; never blocks.
 */
public final class KeyMonitor {
    private static final Duration PERIOD = Duration.ofMillis(400);

    /**
     * The limits of a monitor. The simulation uses small ones.
     *
     * @param batchKeys by default, the default limit on the operations of a transaction
     * @param maxSweeps a sweep starts in every period, and overlaps with those that wait for a slow
     *     member
     */
    public record Limits(int batchKeys, int batchesPerSweep, int maxSweeps) {
        /** The limits of every client. */
        public static final Limits DEFAULTS = new Limits(128, 100, 8);
    }

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

    /** The wait for one change of a key. */
    public final class Check {
        private final ByteString key;
        private final long modRevision;
        private final CompletableFuture<Optional<KeyValue>> changed = new CompletableFuture<>();
        private volatile boolean cancelled;

        private Check(ByteString key, long modRevision) {
            this.key = key;
            this.modRevision = modRevision;
        }

        /**
         * Starts the check, and returns a future for the key as a linearizable read has found it.
         * The future fails if the user may not read the key. Its stages must not block.
         */
        public CompletableFuture<Optional<KeyValue>> start() {
            checks.add(this);
            if (cancelled) checks.remove(this);
            scheduleSweep();
            return changed;
        }

        /**
         * Ends the check, also before its start. A read in flight may still complete the future.
         */
        public void cancel() {
            cancelled = true;
            checks.remove(this);
        }

        /** Orders the checks in the same way in each run of a simulation. */
        @Override
        public int hashCode() {
            return key.hashCode();
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return this == other;
        }
    }

    private final RpcClient rpc;
    private final Limits limits;
    private final Set<Check> checks = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final AtomicInteger sweepCount = new AtomicInteger();

    /** Guarded by this. */
    private Iterator<Check> cursor = Collections.emptyIterator();

    public KeyMonitor(RpcClient rpc, Limits limits) {
        this.limits = limits;
        this.rpc = rpc;
    }

    /**
     * Returns a check that has not started.
     *
     * @param modRevision the revision of the key's latest write; 0 if the key is absent
     */
    public Check newCheck(ByteString key, long modRevision) {
        return new Check(key, modRevision);
    }

    private void scheduleSweep() {
        if (isScheduled.get() || checks.isEmpty() || isScheduled.getAndSet(true)) return;
        var unused = rpc.scheduleTask(true, this::startSweep, PERIOD.toNanos());
    }

    private void startSweep() {
        if (rpc.isClosed()) return;
        isScheduled.set(false);
        scheduleSweep();
        synchronized (this) {
            if (!cursor.hasNext()) cursor = checks.iterator();
        }
        sweep(sweepCount.incrementAndGet() > limits.maxSweeps ? 0 : limits.batchesPerSweep);
    }

    private void sweep(int remainingBatches) {
        List<Check> batch = remainingBatches == 0 ? List.of() : nextBatch();
        if (batch.isEmpty()) {
            sweepCount.decrementAndGet();
            return;
        }
        var unused =
                compare(batch)
                        .whenCompleteAsync(
                                (done, failure) -> sweep(remainingBatches - 1), rpc.tasks(true));
    }

    private synchronized List<Check> nextBatch() {
        List<Check> batch = new ArrayList<>();
        while (batch.size() < limits.batchKeys && cursor.hasNext()) batch.add(cursor.next());
        return batch;
    }

    /** A member answers a transaction without operations from its own state. */
    private CompletableFuture<Void> compare(List<Check> batch) {
        var txn = TxnRequest.newBuilder();
        for (Check check : batch) txn.addCompare(Ops.modifiedAt(check.key, check.modRevision));
        return send(txn)
                .thenCompose(response ->
                        response.getSucceeded()
                                ? CompletableFuture.completedFuture(null)
                                : read(batch))
                .exceptionallyComposeAsync(
                        failure -> onFailure(batch, Failures.of(failure)), rpc.tasks(true));
    }

    private CompletableFuture<Void> read(List<Check> batch) {
        var txn = TxnRequest.newBuilder();
        for (Check check : batch) txn.addSuccess(Ops.read(check.key));
        return send(txn)
                .thenAcceptAsync(
                        response -> {
                            for (int i = 0; i < batch.size(); i++) {
                                Check check = batch.get(i);
                                Optional<KeyValue> found = Ops.keyIn(response, i);
                                if (found.map(KeyValue::getModRevision).orElse(0L)
                                                != check.modRevision
                                        && checks.remove(check)) {
                                    check.changed.complete(found);
                                }
                            }
                        },
                        rpc.tasks(true))
                .exceptionallyComposeAsync(
                        failure ->
                                Statuses.text(Status.fromThrowable(failure))
                                                .equals(Statuses.TOO_MANY_REQUESTS)
                                        ? findDeletions(batch)
                                        : CompletableFuture.failedFuture(failure),
                        rpc.tasks(true));
    }

    /** Uses only comparisons, which are exempt from rate limits. */
    private CompletableFuture<Void> findDeletions(List<Check> batch) {
        if (batch.size() > 1) return compareHalves(batch);
        Check check = batch.getFirst();
        return send(TxnRequest.newBuilder().addCompare(Ops.modifiedAt(check.key, 0)))
                .thenAcceptAsync(
                        response -> {
                            // A member that lags may not have the key yet.
                            boolean isDeleted =
                                    response.getSucceeded()
                                            && check.modRevision != 0
                                            && response.getHeader().getRevision()
                                                    > check.modRevision;
                            if (isDeleted && checks.remove(check)) {
                                check.changed.complete(Optional.empty());
                            }
                        },
                        rpc.tasks(true));
    }

    private CompletableFuture<Void> compareHalves(List<Check> batch) {
        int middle = batch.size() / 2;
        return compare(batch.subList(0, middle))
                .thenCompose(done -> compare(batch.subList(middle, batch.size())));
    }

    /**
     * Splits a batch that fails because of its size or of one key. The next sweep repeats others.
     */
    private CompletableFuture<Void> onFailure(List<Check> batch, StatusRuntimeException failure) {
        String text = Statuses.text(failure.getStatus());
        boolean isDenied = text.equals(Statuses.PERMISSION_DENIED);
        if (batch.size() > 1 && (isDenied || Statuses.isTooLarge(failure.getStatus()))) {
            return compareHalves(batch);
        }
        if (isDenied && checks.remove(batch.getFirst())) {
            batch.getFirst().changed.completeExceptionally(failure);
        }
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<TxnResponse> send(TxnRequest.Builder txn) {
        var options = CallOptions.DEFAULT.withDeadline(Futures.deadlineAfter(CALL_TIMEOUT));
        return rpc.newCall(
                        KVGrpc.getTxnMethod(),
                        txn.build(),
                        RetryPolicy.READ,
                        new Metadata(),
                        options)
                .urgent()
                .start();
    }
}
