package io.quorate.api.client.lock;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The callers of one client that want one lock, and their one key in the cluster. The callers are
 * served in the order of their arrival. The keys under {@code NAME/} form the cluster's queue,
 * ordered by create revision, as in etcd's {@code concurrency} package. The oldest key holds the
 * lock. Each acquisition has a new key, so processes take turns. ADR 54 has the safety argument.
 *
 * <pre>
 * state      event                                                next state
 * IDLE       a waiter arrives                                     JOINING
 * JOINING    the key is created                                   WAITING
 *            the key exists, from an unanswered write             READING
 *            the write fails, or the hand-over does               RELEASING
 *            the lock is taken, and the waiter does not wait      RELEASING
 * READING    a page of older keys is read                         WAITING
 * WAITING    the page's keys are gone, and it is not the last     READING
 *            the monitor finds that an older key has changed      READING
 *            all older keys are gone                              HELD
 * HELD       the holder releases, and there is a waiter           JOINING (hand-over)
 *            the holder releases, and there is none               RELEASING
 * READING, WAITING          the last waiter leaves                RELEASING
 * READING, WAITING, HELD    the key is deleted                    RELEASING
 * JOINING, READING, WAITING a transition throws                   RELEASING
 * RELEASING  the key is gone                                      IDLE
 * </pre>
 *
 * <p>Thread-safe; never blocks. Each event runs through {@link Transitions}.
 */
final class LockQueue {
    /**
     * What the callers of a queue have in common.
     *
     * @param value that of a candidate, which its key must have; null for a lock
     */
    record Id(ByteString name, @Nullable ByteString value, LockPolicy policy) {
        long lease() {
            return policy.lease();
        }
    }

    private enum State {
        IDLE,
        JOINING,
        READING,
        WAITING,
        HELD,
        RELEASING
    }

    private final LockTable table;
    private final Id id;
    private final ByteString prefix;
    private final Transitions transitions;

    // Guarded by the transitions.
    private final QueueWaiters waiters;
    private final QueueWatch watch;
    private final QueueChecks checks;
    private final HandOverTimer handOverTimer;
    private State state = State.IDLE;

    /** Null only in IDLE. */
    private @Nullable LockKey key;

    /** Null except in JOINING and READING. */
    private @Nullable RetryingUnaryCall<TxnRequest, TxnResponse> request;

    private boolean isRequestAbandoned;

    /** Why the queue will never grant the lock again. */
    private @Nullable Throwable failure;

    private volatile @Nullable Runnable leaveLease;
    private volatile boolean isRetired;

    LockQueue(LockTable table, Id id) {
        this.table = table;
        this.id = id;
        this.prefix = QueueKeys.prefixOf(id.name());
        this.transitions = new Transitions(table.rpc(), this::advance, this::abort);
        this.waiters = new QueueWaiters(table, transitions);
        this.watch = new QueueWatch(table, transitions, prefix, this::onDeletions);
        this.checks = new QueueChecks(table, transitions);
        this.handOverTimer = new HandOverTimer(table, transitions);
    }

    Id id() {
        return id;
    }

    ByteString prefix() {
        return prefix;
    }

    // ---- Events of the callers

    /** Adds a waiter, or returns false if the table no longer has this queue. */
    boolean add(LockWaiter waiter) {
        transitions.update(() -> {
            if (isRetired) return;
            if (waiters.lastTicket() == 0) transitions.afterwards(this::followLease);
            waiter.queue = this;
            waiters.add(waiter);
        });
        return waiter.queue == this;
    }

    private void followLease() {
        Runnable leave = id.policy().whenLeaseEnds(this::fail);
        leaveLease = leave;
        if (isRetired) leave.run();
    }

    /** See {@link LockWaiter#leave}. */
    CompletableFuture<?> remove(LockWaiter waiter) {
        LockKey granted;
        synchronized (transitions) {
            waiters.remove(waiter);
            granted = waiter.grantedKey;
        }
        if (granted != null) {
            release(granted);
            return granted.released;
        }
        transitions.update(() -> {});
        return unusedKeyGone();
    }

    /** Returns a future for the deletion of the key, which is complete if the key is in use. */
    CompletableFuture<?> unusedKeyGone() {
        synchronized (transitions) {
            return key == null || state == State.HELD || !waiters.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : key.released;
        }
    }

    /** Starts to release a key, or returns false if that key does not hold the lock. */
    boolean release(LockKey held) {
        var isHolder = new AtomicBoolean();
        transitions.update(() -> {
            if (key != held || state != State.HELD) return;
            isHolder.set(true);
            waiters.refuseExpired(Long.MAX_VALUE);
            if (waiters.isEmpty()) deleteKey();
            else handOver(held);
        });
        return isHolder.get();
    }

    /**
     * Fails all present and future waiters. A holder is told, but keeps its key, because it may
     * still be working.
     */
    void fail(Throwable reason) {
        transitions.update(() -> {
            if (failure == null) failure = reason;
            if (state == State.HELD) reportLoss(reason);
        });
    }

    /** Takes the result of a linearizable read of a key that this queue has created. */
    void onRead(LockKey read, Optional<KeyValue> found) {
        transitions.update(() -> onOwnKeyRead(read, found));
    }

    // ---- Transitions

    /**
     * Gives up after a transition has thrown, for example for want of memory. The state may be half
     * updated, so it must lead to no grant. The key is deleted, unless a holder may be using it.
     */
    private void abort(Throwable reason) {
        if (failure == null) failure = reason;
        if (state == State.HELD) reportLoss(reason);
        if (state == State.JOINING && request == null) {
            key().onPossiblyCreated();
            deleteKey();
        }
        advance();
    }

    /** Makes the transitions that follow from the state and the waiters. */
    private void advance() {
        if (failure != null) waiters.failAll(failure);
        if (state == State.WAITING && !waiters.isEmpty() && key().predecessors.isPageEmpty()) {
            if (key().predecessors.nextPage()) read(false);
            else grant();
        }
        if (state == State.WAITING || state == State.HELD) waiters.markQueued();
        boolean isWanted = !waiters.isEmpty();
        switch (state) {
            case IDLE -> {
                if (isWanted) join();
                else linger();
            }
            case JOINING -> {
                // The outcome of a write in flight must be known before the key is deleted.
                if (!isWanted) abandonRequest();
            }
            case READING, WAITING -> {
                if (!isWanted) deleteKey();
                else if (state == State.WAITING) {
                    checks.checkPredecessor(key().predecessors, () -> read(false));
                }
            }
            case HELD, RELEASING -> {}
        }
    }

    private LockKey key() {
        return requireNonNull(key);
    }

    private void join() {
        key = table.reserve(this, waiters.first().value);
        state = State.JOINING;
        if (waiters.first().isExpired()) createIfFree();
        else create();
    }

    private void create() {
        LockKey next = key();
        var txn = creation(next).addFailure(Ops.read(next.name));
        write(
                txn,
                response -> {
                    if (response.getSucceeded()) onCreated(response);
                    else adopt(Ops.keyIn(response, 0).orElseThrow());
                });
    }

    private static TxnRequest.Builder creation(LockKey next) {
        return TxnRequest.newBuilder()
                .addCompare(Ops.createdAt(next.name, 0))
                .addSuccess(next.put())
                .addSuccess(next.predecessors.readPage(0));
    }

    /** Takes no place behind another key, because others would mistake that place for a holder. */
    private void createIfFree() {
        LockKey next = key();
        long lastEarlierTicket = waiters.lastTicket();
        write(
                creation(next)
                        .setCompare(0, QueueKeys.isFree(prefix))
                        .addFailure(next.predecessors.readPage(0)),
                response -> {
                    if (response.getSucceeded()) {
                        onCreated(response);
                        return;
                    }
                    next.predecessors.load(response.getResponses(0).getResponseRange(), next.name);
                    if (next.presence() != LockKey.Presence.ABSENT
                            || next.predecessors.isPageEmpty()) {
                        create();
                        return;
                    }
                    // The lock may have become free before a later waiter arrived.
                    waiters.refuseExpired(lastEarlierTicket);
                    deleteKey();
                });
    }

    private void write(TxnRequest.Builder txn, Consumer<TxnResponse> onResponse) {
        LockKey next = key();
        var call = newCall(txn, RetryPolicy.PERSISTENT);
        send(
                call,
                response -> {
                    next.onWriteEnded(call, false);
                    onResponse.accept(response);
                },
                reason -> {
                    next.onWriteEnded(call, true);
                    onRequestFailed(reason);
                });
    }

    /**
     * Deletes the holder's key and creates the next waiter's, in one transaction. That is only a
     * shortcut: if it fails, both keys are deleted, and the waiter joins like any other. A late
     * request has no effect once the holder's key is gone.
     */
    private void handOver(LockKey held) {
        checks.stop();
        LockKey next = table.reserve(this, waiters.first().value);
        key = next;
        state = State.JOINING;
        var txn =
                creation(next)
                        .addCompare(Ops.createdAt(held.name, held.createRevision))
                        .addSuccess(0, Ops.deletion(held.name));
        var call = newCall(txn, RetryPolicy.NON_IDEMPOTENT);
        handOverTimer.onHandOver(held);
        send(
                call,
                response -> {
                    if (response.getSucceeded()) {
                        transitions.afterwards(() -> {
                            table.onGone(held);
                            held.released.complete(response.getHeader());
                        });
                        onCreated(response);
                    } else {
                        next.onPossiblyCreated();
                        deleteKey(() -> table.delete(held));
                    }
                },
                reason -> {
                    if (call.mayHaveBeenApplied()) {
                        next.onPossiblyCreated();
                        held.onHandOverUnanswered();
                    }
                    deleteKey(() -> table.delete(held));
                });
    }

    private void onCreated(TxnResponse response) {
        long revision = response.getHeader().getRevision();
        key().onCreated(revision, revision);
        onPage(response);
    }

    /** The key is that of an unanswered write, or of an earlier client with the same lease. */
    private void adopt(KeyValue existing) {
        key().onCreated(existing.getCreateRevision(), existing.getModRevision());
        // The fencing token of a revived key is outdated, so that key is replaced.
        if (existing.getCreateRevision() <= key().revivedRevision) deleteKey();
        else read(!isAsWanted(existing));
    }

    /** An adopted key of a lock keeps the owner that it names. */
    private boolean isAsWanted(KeyValue existing) {
        return existing.getLease() == id.lease()
                && (id.value() == null || existing.getValue().equals(id.value()));
    }

    /** Reads the current page of older keys, at a revision at which the own key exists. */
    private void read(boolean writesValue) {
        checks.stop();
        state = State.READING;
        LockKey own = key();
        var txn = TxnRequest.newBuilder().addCompare(Ops.createdAt(own.name, own.createRevision));
        if (writesValue) txn.addSuccess(own.put());
        txn.addSuccess(own.predecessors.readPage(own.createRevision - 1));
        send(
                newCall(txn, RetryPolicy.PERSISTENT),
                response -> {
                    if (response.getSucceeded()) onPage(response);
                    else onKeyLost(false);
                },
                this::onRequestFailed);
    }

    private void onPage(TxnResponse response) {
        LockKey own = key();
        state = State.WAITING;
        own.header = response.getHeader();
        own.predecessors.load(response.getResponsesList().getLast().getResponseRange(), own.name);
        checkKey(own);
        watch.replayEarlyDeletions(this::onDeleted);
        if (state == State.WAITING && !own.predecessors.isPageEmpty()) {
            watch.start(response.getHeader());
        }
    }

    private void checkKey(LockKey own) {
        checks.checkOwnKey(
                own,
                (found, denied) -> {
                    if (denied == null) {
                        onOwnKeyRead(own, found);
                    } else if (key == own) {
                        waiters.failAll(denied);
                        if (state == State.HELD) reportLoss(denied);
                    }
                });
    }

    private void onOwnKeyRead(LockKey own, Optional<KeyValue> found) {
        if (key != own || state == State.JOINING || state == State.RELEASING) return;
        if (found.filter(own::matches).isPresent()) {
            own.modRevision = Math.max(own.modRevision, found.get().getModRevision());
            checkKey(own);
        } else {
            onKeyLost(found.filter(kv -> kv.getCreateRevision() == own.createRevision).isPresent());
        }
    }

    private void onDeletions(List<Event> events, ResponseHeader header) {
        if (state == State.WAITING) key().header = header;
        for (Event event : events) {
            KeyValue kv = event.getKv();
            if (request == null) onDeleted(kv.getKey(), kv.getModRevision());
            else watch.keepEarlyDeletion(kv);
        }
    }

    private void onDeleted(ByteString deleted, long revision) {
        if (state != State.WAITING && state != State.HELD) return;
        if (deleted.equals(key().name) && revision > key().createRevision) onKeyLost(false);
        else key().predecessors.onDeleted(deleted, revision);
    }

    private void grant() {
        state = State.HELD;
        checks.stopPredecessorCheck();
        waiters.grant(key());
    }

    /** The waiters of a session get a new key. A caller that manages its lease decides itself. */
    private void onKeyLost(boolean stillExists) {
        if (!stillExists) key().onFoundDeleted();
        RequestFailedException reason = key().deletedException();
        if (state == State.HELD) {
            reportLoss(reason);
            if (!id.policy().handlesLostKeys()) table.onHolderNotTold(key().name);
        } else if (!id.policy().handlesLostKeys() && !waiters.isEmpty()) {
            waiters.failFirst(reason);
        }
        deleteKey();
    }

    private void reportLoss(Throwable reason) {
        LockKey held = key();
        transitions.afterwards(() -> held.lost.complete(reason));
    }

    private void onRequestFailed(Throwable cause) {
        StatusRuntimeException reason = Failures.of(cause);
        if (reason instanceof LeaseNotFoundException gone) {
            transitions.afterwards(() -> id.policy().onLeaseNotFound(gone));
        }
        // The present waiters of an abandoned request have arrived later, and get a new one.
        if (!isRequestAbandoned) waiters.failAll(reason);
        deleteKey();
    }

    private void deleteKey() {
        deleteKey(() -> CompletableFuture.completedFuture(null));
    }

    private void deleteKey(Supplier<CompletableFuture<Void>> firstStep) {
        checks.stop();
        abandonRequest();
        request = null;
        state = State.RELEASING;
        LockKey old = key();
        transitions.afterwards(() -> {
            var unused =
                    firstStep
                            .get()
                            .thenCompose(done -> table.delete(old))
                            .thenRun(() -> transitions.update(this::onKeyGone));
        });
    }

    private void onKeyGone() {
        key = null;
        state = State.IDLE;
    }

    private void linger() {
        long ticket = waiters.lastTicket();
        if (watch.isRunning() && failure == null) {
            watch.linger(() -> waiters.lastTicket() == ticket);
        } else {
            retire();
        }
    }

    private void retire() {
        if (isRetired) return;
        isRetired = true;
        watch.stop();
        table.onRetired(this);
        Runnable leave = leaveLease;
        if (leave != null) leave.run();
    }

    // ---- Requests

    private RetryingUnaryCall<TxnRequest, TxnResponse> newCall(
            TxnRequest.Builder txn, RetryPolicy policy) {
        return table.rpc().newCall(KVGrpc.getTxnMethod(), txn.build(), policy);
    }

    /** The handlers run under the monitor, unless the queue has moved on. */
    private void send(
            RetryingUnaryCall<TxnRequest, TxnResponse> call,
            Consumer<TxnResponse> onResponse,
            Consumer<Throwable> onFailure) {
        request = call;
        isRequestAbandoned = false;
        // The response is linearizable, so it reflects the deletions that have arrived so far.
        watch.forgetEarlyDeletions();
        transitions.whenDone(
                call::start,
                (response, reason) -> {
                    if (request != call) return;
                    request = null;
                    if (reason == null) onResponse.accept(response);
                    else onFailure.accept(reason);
                });
    }

    private void abandonRequest() {
        if (request == null || isRequestAbandoned) return;
        isRequestAbandoned = true;
        transitions.afterwards(request::abandon);
    }
}
