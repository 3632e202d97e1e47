package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;

/**
 * The FIFO wait queue of locks and elections: the keys under {@code NAME/}, ordered by create
 * revision, as in etcd's {@code concurrency} package. The oldest key holds the lock. Each key is
 * attached to its owner's lease. A waiter watches its predecessor, and its own key.
 *
 * <p>The client queues by itself, because the server's Lock RPC is not safe to retry: on etcd, the
 * abandoned call later deletes the key that its retry holds. Here, any request may be repeated, or
 * be applied long after its connection has failed. Three rules make that harmless:
 *
 * <ol>
 *   <li>A key is created only if it is absent, and changed only if it has a known create revision.
 *   <li>An entry reserves its key until that key is confirmed to be gone. Another entry with the
 *       same name and lease gets a suffix, so no two entries ever share a key.
 *   <li>If the write of a key was not answered, it can create the key again after the release. The
 *       key then stays reserved for {@link #LATE_WRITE_WINDOW}, and is deleted if it reappears.
 * </ol>
 *
 * <p>Only liveness depends on that window. Thread-safe.
 */
final class LockQueue {
    private static final Duration LATE_WRITE_WINDOW = Duration.ofHours(1);

    /** Most entries end sooner, and so save the watch of their own key. */
    private static final Duration MONITOR_DELAY = Duration.ofMillis(500);

    /** How long a caller that stops waiting for its turn still waits for the key's deletion. */
    private static final Duration WITHDRAWAL_WAIT = Duration.ofSeconds(1);

    private static final Pattern SUFFIX = Pattern.compile("(-[0-9]+)?");

    /** The page size for skipping keys that are not part of the queue. */
    private static final int SKIP_PAGE_KEYS = 64;

    private static final ThreadFactory THREADS = Thread.ofVirtual().name("quorate-lock").factory();

    private final Client client;
    private final RpcClient rpc;
    private final Map<ByteString, Entry> entriesByKey = new ConcurrentHashMap<>();

    LockQueue(Client client) {
        this.client = client;
        this.rpc = client.rpc();
    }

    /** Returns whether a key is {@code PREFIX + LEASE}, with or without this client's suffix. */
    static boolean isQueueKey(ByteString prefix, KeyValue kv) {
        String expected = Long.toString(kv.getLease(), 16);
        String actual = kv.getKey().substring(prefix.size()).toStringUtf8();
        return kv.getLease() != 0
                && actual.startsWith(expected)
                && SUFFIX.matcher(actual.substring(expected.length())).matches();
    }

    /**
     * Joins the queue of a name. Does not wait for a response.
     *
     * @param knownRevision the highest revision that the lease's session has seen. 0 follows etcd's
     *     rules: any existing key of the lease is adopted, and every key under {@code NAME/} is
     *     waited for, including data and the keys of the lock {@code NAME/OTHER}
     */
    Entry join(ByteString name, long lease, ByteString value, long knownRevision) {
        if (Thread.currentThread().isInterrupted()) {
            throw new RequestFailedException(Statuses.INTERRUPTED);
        }
        ByteString prefix = name.concat(Keys.of("/"));
        for (int i = 0; ; i++) {
            ByteString key =
                    prefix.concat(Keys.of(Long.toString(lease, 16) + (i == 0 ? "" : "-" + i)));
            if (entriesByKey.containsKey(key)) continue;
            var entry = new Entry(prefix, key, lease, value, knownRevision);
            if (entriesByKey.putIfAbsent(key, entry) == null) {
                entry.start();
                return entry;
            }
        }
    }

    /**
     * Deletes a key of a queue, which may belong to another client. The future completes on a
     * thread of the client.
     *
     * @param createRevision the key is deleted only if it has this one; 0 for whichever it has now
     */
    CompletableFuture<ResponseHeader> release(ByteString key, long createRevision) {
        Entry entry = entriesByKey.get(key);
        if (entry != null && (createRevision == 0 || createRevision == entry.createRevision)) {
            return entry.leave();
        }
        return createRevision == 0 ? deleteCurrent(key) : delete(key, createRevision);
    }

    /** Withdraws all waiters. The future completes once the keys of all that have left are gone. */
    CompletableFuture<Void> withdrawWaiters() {
        var closed = new RequestFailedException(Statuses.CLIENT_CLOSED);
        entriesByKey.values().forEach(entry -> entry.fail(closed));
        return CompletableFuture.allOf(
                entriesByKey.values().stream()
                        .filter(Entry::hasLeft)
                        .map(Entry::leave)
                        .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<ResponseHeader> deleteCurrent(ByteString key) {
        return persistently(TxnRequest.newBuilder().addSuccess(get(key)))
                .start()
                .thenComposeAsync(
                        read -> {
                            List<KeyValue> found =
                                    read.getResponses(0).getResponseRange().getKvsList();
                            return found.isEmpty()
                                    ? CompletableFuture.completedFuture(read.getHeader())
                                    : delete(key, found.getFirst().getCreateRevision());
                        },
                        rpc.executor());
    }

    private CompletableFuture<ResponseHeader> delete(ByteString key, long createRevision) {
        return deletion(key, createRevision).start().thenApply(TxnResponse::getHeader);
    }

    private RetryingUnaryCall<TxnRequest, TxnResponse> deletion(
            ByteString key, long createRevision) {
        var delete = DeleteRangeRequest.newBuilder().setKey(key);
        return persistently(
                ifCreatedAt(key, createRevision)
                        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete)));
    }

    private RetryingUnaryCall<TxnRequest, TxnResponse> persistently(TxnRequest.Builder txn) {
        return rpc.newCall(KVGrpc.getTxnMethod(), txn.build(), RetryPolicy.PERSISTENT);
    }

    private static TxnRequest.Builder ifCreatedAt(ByteString key, long revision) {
        return TxnRequest.newBuilder().addCompare(Txn.createdAt(key, revision));
    }

    private static RequestOp.Builder get(ByteString key) {
        return RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key));
    }

    /** Blocks until a key may have had an event of the given type after the revision. */
    void awaitEvent(ByteString key, Event.EventType type, long revision) {
        awaitEvent(key, type, revision, () -> false);
    }

    /**
     * Like {@link #awaitEvent(ByteString, Event.EventType, long)}, with a second way to find out.
     *
     * @param hasHappened called each time that the watch has failed; true ends the wait
     */
    private void awaitEvent(
            ByteString key, Event.EventType type, long revision, BooleanSupplier hasHappened) {
        var request =
                WatchCreateRequest.newBuilder()
                        .setKey(key)
                        .setStartRevision(revision + 1)
                        .addFilters(
                                type == Event.EventType.PUT
                                        ? WatchCreateRequest.FilterType.NODELETE
                                        : WatchCreateRequest.FilterType.NOPUT);
        // A deletion has no value, so its event is small.
        if (type == Event.EventType.DELETE && tryAwaitDirectly(request)) return;
        LongConsumer checkWhileUnwatched =
                watchedRevision -> {
                    if (watchedRevision == 0 && hasHappened.getAsBoolean()) {
                        throw new MissedEventException();
                    }
                };
        try (var watch =
                new Watch(
                        client,
                        request.build(),
                        RetryPolicy.PERSISTENT,
                        new History(),
                        checkWhileUnwatched)) {
            watch.next();
        } catch (CompactedException | HistoryChangedException | MissedEventException e) {
            // The events are lost, but the caller reads the keys again.
        }
    }

    /** Ends a watch whose event a read has found. */
    private static final class MissedEventException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /**
     * Waits for an event of a member in this process, without a stream. Returns false if there is
     * no such member, or if the wait has failed. The caller then falls back to a {@link Watch}.
     */
    private boolean tryAwaitDirectly(WatchCreateRequest.Builder request) {
        return rpc.tryAwaitDirectly(
                        WatchGrpc.getWatchMethod(),
                        WatchRequest.newBuilder().setCreateRequest(request).build(),
                        response -> response.getEventsCount() > 0 || response.getCanceled())
                .filter(response -> !response.getCanceled())
                .isPresent();
    }

    /** One place in a queue, from the write of its key until that key is gone. */
    final class Entry {
        private final ByteString prefix;
        private final ByteString key;
        private final long lease;
        private final ByteString value;
        private final long knownRevision;
        private final boolean waitsForAnyKey;
        private final RetryingUnaryCall<TxnRequest, TxnResponse> write;

        /** Completes once the write has ended, and {@link #createRevision} is final. */
        private final CompletableFuture<Void> written = new CompletableFuture<>();

        /** Completes when the entry is first in the queue. Fails if it never will be. */
        private final CompletableFuture<ResponseHeader> turn = new CompletableFuture<>();

        /** Completes when the entry has found a predecessor, or with {@link #turn}. */
        private final CompletableFuture<Void> placed = new CompletableFuture<>();

        /** Completes with the reason if the key is gone, or can no longer be watched. */
        private final CompletableFuture<Throwable> lost = new CompletableFuture<>();

        /** Completes when the entry starts to leave, which stops its threads. */
        private final CompletableFuture<Void> left = new CompletableFuture<>();

        private final CompletableFuture<ResponseHeader> deleted = new CompletableFuture<>();

        /** 0 unless the write has succeeded. */
        private volatile long createRevision;

        private Entry(
                ByteString prefix,
                ByteString key,
                long lease,
                ByteString value,
                long knownRevision) {
            this.knownRevision = knownRevision;
            this.waitsForAnyKey = knownRevision == 0;
            this.prefix = prefix;
            this.key = key;
            this.lease = lease;
            this.value = value;
            // The newest key is the entry's own, and the other is its predecessor.
            this.write =
                    persistently(
                            ifCreatedAt(key, 0)
                                    .addSuccess(put())
                                    .addSuccess(newestKeys(2, 0))
                                    .addFailure(get(key)));
        }

        private RequestOp.Builder put() {
            return RequestOp.newBuilder()
                    .setRequestPut(
                            PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease));
        }

        private RequestOp.Builder newestKeys(int limit, long maxCreateRevision) {
            return RequestOp.newBuilder()
                    .setRequestRange(
                            RangeRequest.newBuilder()
                                    .setKey(prefix)
                                    .setRangeEnd(Keys.prefixEnd(prefix))
                                    .setSortTarget(RangeRequest.SortTarget.CREATE)
                                    .setSortOrder(RangeRequest.SortOrder.DESCEND)
                                    .setMaxCreateRevision(maxCreateRevision)
                                    .setLimit(limit)
                                    .setKeysOnly(waitsForAnyKey));
        }

        ByteString key() {
            return key;
        }

        long createRevision() {
            return createRevision;
        }

        CompletableFuture<Void> placed() {
            return placed;
        }

        CompletableFuture<Throwable> lost() {
            return lost;
        }

        /** Returns the conditions under which the key is still this entry's. */
        TxnRequest.Builder ifOwned() {
            return ifCreatedAt(key, createRevision)
                    .addCompare(Txn.compare(key, Compare.CompareTarget.LEASE).setLease(lease));
        }

        private void start() {
            var unusedTurn = turn.whenComplete((header, failure) -> placed.complete(null));
            var unused =
                    write.start()
                            .whenComplete((response, failure) -> {
                                if (failure == null) onWritten(response);
                                else fail(failure);
                                written.complete(null);
                            });
        }

        private void onWritten(TxnResponse response) {
            if (response.getSucceeded()) {
                createRevision = response.getHeader().getRevision();
                List<KeyValue> newest = response.getResponses(1).getResponseRange().getKvsList();
                if (newest.size() == 1) turn.complete(response.getHeader());
                else fork(() -> waitInQueue(newest.getLast(), createRevision));
            } else {
                // The key is that of a lost attempt, or of an earlier client with the same lease.
                KeyValue existing = response.getResponses(0).getResponseRange().getKvs(0);
                createRevision = existing.getCreateRevision();
                fork(() -> adopt(existing));
            }
            // Like etcd's, the tools watch only the predecessor.
            if (!rpc.failsOver()) return;
            Future<?> monitor = rpc.schedule(() -> fork(this::monitorKey), MONITOR_DELAY.toNanos());
            var unused = left.thenRun(() -> monitor.cancel(false));
        }

        /** Runs a task on a thread that is interrupted when the entry leaves. */
        private void fork(Runnable task) {
            if (hasLeft()) return;
            Thread thread =
                    THREADS.newThread(() -> {
                        try {
                            task.run();
                        } catch (RuntimeException | Error e) {
                            fail(e);
                        }
                    });
            thread.start();
            var unused = left.thenRun(thread::interrupt);
        }

        private void adopt(KeyValue existing) {
            // A restore can revive a released key, whose fencing token is outdated. It is replaced.
            if (createRevision <= knownRevision) throw keyDeleted();
            if (!existing.getValue().equals(value) || existing.getLease() != lease) {
                persistently(ifCreatedAt(key, createRevision).addSuccess(put())).execute();
            }
            waitInQueue(null, 0);
        }

        /** Waits for one older key after the other, newest first, until there is none. */
        private void waitInQueue(@Nullable KeyValue knownOlderKey, long knownRevision) {
            List<KeyValue> older = knownOlderKey == null ? List.of() : List.of(knownOlderKey);
            long revision = knownRevision;
            long unchecked = createRevision - 1;
            while (true) {
                Optional<KeyValue> predecessor =
                        older.stream()
                                .filter(kv -> waitsForAnyKey || isQueueKey(prefix, kv))
                                .findFirst();
                if (predecessor.isPresent()) {
                    placed.complete(null);
                    awaitDeletion(predecessor.get(), revision);
                } else if (!older.isEmpty()) {
                    unchecked = older.getLast().getCreateRevision() - 1;
                }
                boolean skips = unchecked < createRevision - 1;
                TxnResponse position =
                        readIfPresent(newestKeys(skips ? SKIP_PAGE_KEYS : 1, unchecked));
                older = position.getResponses(0).getResponseRange().getKvsList();
                revision = position.getHeader().getRevision();
                if (older.isEmpty()) {
                    turn.complete(position.getHeader());
                    return;
                }
            }
        }

        /**
         * Waits for the predecessor. A member that has no memory for more watches still serves
         * reads, so a waiter reads while its watch fails. Otherwise the first waiter could wait
         * forever for the memory that later waiters hold. Only the client's oldest entry in a queue
         * reads, because thousands of polling waiters would add to the overload.
         */
        private void awaitDeletion(KeyValue predecessor, long revision) {
            awaitEvent(
                    predecessor.getKey(),
                    Event.EventType.DELETE,
                    revision,
                    () ->
                            entriesByKey.values().stream().noneMatch(this::follows)
                                    && !exists(predecessor));
        }

        /** Returns whether another entry is known to be ahead of this one in its queue. */
        private boolean follows(Entry other) {
            return other.createRevision != 0
                    && other.createRevision < createRevision
                    && other.prefix.equals(prefix)
                    && !other.hasLeft()
                    && !other.lost.isDone();
        }

        private boolean exists(KeyValue kv) {
            return persistently(ifCreatedAt(kv.getKey(), kv.getCreateRevision()))
                    .execute()
                    .getSucceeded();
        }

        private void monitorKey() {
            while (true) {
                awaitEvent(
                        key,
                        Event.EventType.DELETE,
                        readIfPresent(get(key)).getHeader().getRevision());
            }
        }

        /** Reads at a revision at which the entry's key exists, or throws why it does not. */
        private TxnResponse readIfPresent(RequestOp.Builder read) {
            TxnResponse response = persistently(ifOwned().addSuccess(read)).execute();
            if (response.getSucceeded()) return response;
            var query = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
            var call =
                    rpc.newCall(
                            LeaseGrpc.getLeaseTimeToLiveMethod(), query, RetryPolicy.PERSISTENT);
            if (call.execute().getTTL() < 0) throw new LeaseNotFoundException();
            throw keyDeleted();
        }

        RequestFailedException keyDeleted() {
            return new RequestFailedException(
                    Status.ABORTED.withDescription(
                            "the key " + key.toStringUtf8() + " has been deleted; queue again"));
        }

        /**
         * Ends a wait, or reports a loss. A holder keeps its key, because it may not know yet that
         * it must stop.
         */
        void fail(Throwable failure) {
            if (hasLeft()) return;
            lost.complete(failure);
            boolean isGone =
                    failure instanceof RequestFailedException e
                            && (e instanceof LeaseNotFoundException
                                    || e.getStatus().getCode() == Status.Code.ABORTED);
            if (turn.completeExceptionally(failure) || isGone) {
                var unused = leave();
            }
        }

        /**
         * Blocks until the entry is first in the queue. After a failure, the entry leaves.
         *
         * @return the header of the response that showed it
         */
        ResponseHeader awaitTurn() {
            try {
                return RpcClient.await(turn);
            } catch (StatusRuntimeException e) {
                withdraw();
                throw Failures.of(e);
            }
        }

        /** Returns whether {@link #awaitTurn} would not block, after waiting until a deadline. */
        boolean awaitDecision(@Nullable Deadline deadline) {
            return Futures.awaitDone(turn, deadline);
        }

        /** Leaves, and waits briefly, because the application may exit next. */
        void withdraw() {
            Futures.awaitUninterruptibly(leave(), WITHDRAWAL_WAIT);
        }

        private boolean hasLeft() {
            return left.isDone();
        }

        /** Deletes the key, with retries for as long as the client is open. Idempotent. */
        CompletableFuture<ResponseHeader> leave() {
            return leave(rpc.executor());
        }

        /**
         * Like {@link #leave()}, but an in-process client sends the deletion from this thread. A
         * remote client does not, because a write to a socket can block past the session's end.
         */
        CompletableFuture<ResponseHeader> release() {
            return leave(rpc.isInProcess() && written.isDone() ? Runnable::run : rpc.executor());
        }

        private CompletableFuture<ResponseHeader> leave(Executor sender) {
            if (left.complete(null)) {
                turn.cancel(false);
                write.abandon();
                var unused =
                        written.thenComposeAsync(ignored -> deleteKey(), sender)
                                .whenComplete(this::onDeleted);
            }
            return deleted;
        }

        private CompletableFuture<ResponseHeader> deleteKey() {
            if (createRevision == 0) {
                return write.mayHaveBeenApplied()
                        ? deleteCurrent(key)
                        : CompletableFuture.completedFuture(ResponseHeader.getDefaultInstance());
            }
            var call = deletion(key, createRevision);
            return call.start()
                    .thenApply(response -> {
                        if (!response.getSucceeded() && !call.hasLostAttempt()) {
                            lost.complete(keyDeleted());
                        }
                        return response.getHeader();
                    });
        }

        private void onDeleted(ResponseHeader header, @Nullable Throwable failure) {
            if (failure != null) {
                // The key stays reserved, because a deletion may still arrive.
                deleted.completeExceptionally(failure);
                return;
            }
            if (write.hasLostAttempt()) THREADS.newThread(this::deleteLateWrites).start();
            else entriesByKey.remove(key);
            deleted.complete(header);
        }

        private void deleteLateWrites() {
            Thread thread = Thread.currentThread();
            Future<?> end = rpc.schedule(thread::interrupt, LATE_WRITE_WINDOW.toNanos());
            CompletableFuture<ResponseHeader> deletion = deleteCurrent(key);
            try {
                while (true) {
                    awaitEvent(
                            key,
                            Event.EventType.PUT,
                            RpcClient.await(deletion.copy()).getRevision());
                    deletion = deleteCurrent(key);
                }
            } catch (StatusRuntimeException e) {
                // The window has ended, or the client is closed.
                end.cancel(false);
                var unused = deletion.thenRun(() -> entriesByKey.remove(key));
            }
        }
    }
}
