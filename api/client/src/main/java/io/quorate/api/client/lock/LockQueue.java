package io.quorate.api.client.lock;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.GUARDS_LOCKS;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.History;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.client.watch.SharedWatchStream;
import io.quorate.api.client.watch.WatchMessages;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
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
 * <p>Thread-safe; never blocks. Each event changes the state under the monitor. Its effects, such
 * as requests and wake-ups, run afterwards.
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

    /** How long an unused queue keeps its watch for the next waiter. */
    private static final Duration LINGER = Duration.ofSeconds(2);

    private static final Duration HAND_OVER_WAIT = Duration.ofMillis(100);

    /** Further queues depend on the {@link KeyMonitor} alone. */
    private static final int MAX_WATCHES = 4_096;

    private static final int MAX_EARLY_DELETIONS = 1_024;

    private final LockTable table;
    private final Id id;
    private final ByteString prefix;

    // Guarded by this.
    private final SequencedSet<LockWaiter> waiters = new LinkedHashSet<>();

    /** The revisions of the deletions that the watch has delivered since the request was sent. */
    private final Map<ByteString, Long> earlyDeletions = new HashMap<>();

    private List<Runnable> effects = new ArrayList<>();
    private State state = State.IDLE;
    private long lastTicket;

    /** Null only in IDLE. */
    private @Nullable LockKey key;

    /** Null except in JOINING and READING. */
    private @Nullable RetryingUnaryCall<TxnRequest, TxnResponse> request;

    private boolean isRequestAbandoned;
    private KeyMonitor.@Nullable Check keyCheck;
    private KeyMonitor.@Nullable Check predecessorCheck;
    private ByteString checkedPredecessor = ByteString.EMPTY;
    private @Nullable DeletionWatch watch;
    private boolean isLingering;

    /** The key that the latest hand-over releases. */
    private @Nullable LockKey handedOver;

    private boolean isTimingHandOver;

    /** Why the queue will never grant the lock again. */
    private @Nullable Throwable failure;

    private volatile @Nullable Runnable leaveLease;
    private volatile boolean isRetired;

    LockQueue(LockTable table, Id id) {
        this.table = table;
        this.id = id;
        this.prefix = id.name().concat(Keys.of("/"));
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
        update(() -> {
            if (isRetired) return;
            if (lastTicket == 0) effects.add(this::followLease);
            waiter.queue = this;
            waiter.ticket = ++lastTicket;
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
        synchronized (this) {
            if (waiters.remove(waiter)) table.onWaiterRemoved();
            granted = waiter.grantedKey;
        }
        if (granted != null) {
            release(granted);
            return granted.released;
        }
        update(() -> {});
        return unusedKeyGone();
    }

    /** Returns a future for the deletion of the key, which is complete if the key is in use. */
    synchronized CompletableFuture<?> unusedKeyGone() {
        return key == null || state == State.HELD || !waiters.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : key.released;
    }

    /** Starts to release a key, or returns false if that key does not hold the lock. */
    boolean release(LockKey held) {
        var isHolder = new AtomicBoolean();
        update(() -> {
            if (key != held || state != State.HELD) return;
            isHolder.set(true);
            while (!waiters.isEmpty() && waiters.getFirst().isExpired()) refuse(waiters.getFirst());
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
        update(() -> {
            if (failure == null) failure = reason;
            if (state == State.HELD) reportLoss(reason);
        });
    }

    /** Takes the result of a linearizable read of a key that this queue has created. */
    void onRead(LockKey read, Optional<KeyValue> found) {
        update(() -> {
            if (key != read || state == State.JOINING || state == State.RELEASING) return;
            if (found.filter(read::matches).isPresent()) {
                read.modRevision = Math.max(read.modRevision, found.get().getModRevision());
                checkKey(read);
            } else {
                onKeyLost(
                        found.filter(kv -> kv.getCreateRevision() == read.createRevision)
                                .isPresent());
            }
        });
    }

    // ---- Transitions

    private void update(Runnable event) {
        List<Runnable> due;
        synchronized (this) {
            try {
                event.run();
                advance();
            } catch (RuntimeException | Error e) {
                abort(e);
            }
            if (effects.isEmpty()) return;
            due = effects;
            effects = new ArrayList<>();
        }
        due.forEach(Runnable::run);
    }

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
        if (failure != null) failWaiters(failure);
        if (state == State.WAITING && !waiters.isEmpty() && key().predecessors.isPageEmpty()) {
            if (key().predecessors.nextPage()) read(false);
            else grant();
        }
        if (state == State.WAITING || state == State.HELD) markQueued();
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
                else if (state == State.WAITING) awaitPredecessors();
            }
            case HELD, RELEASING -> {}
        }
    }

    private LockKey key() {
        return requireNonNull(key);
    }

    private void join() {
        key = table.reserve(this, waiters.getFirst().value);
        state = State.JOINING;
        if (waiters.getFirst().isExpired()) createIfFree();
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
        long lastEarlierTicket = lastTicket;
        Compare isEmpty =
                Ops.createdAt(prefix, 0).toBuilder().setRangeEnd(Keys.prefixEnd(prefix)).build();
        write(
                creation(next).setCompare(0, isEmpty).addFailure(next.predecessors.readPage(0)),
                response -> {
                    if (response.getSucceeded()) {
                        onCreated(response);
                        return;
                    }
                    next.predecessors.load(response.getResponses(0).getResponseRange(), next.name);
                    if (next.presence() != LockKey.Presence.ABSENT || next.predecessors.isPageEmpty()) {
                        create();
                        return;
                    }
                    // The lock may have become free before a later waiter arrived.
                    while (!waiters.isEmpty()
                            && waiters.getFirst().ticket <= lastEarlierTicket
                            && waiters.getFirst().isExpired()) {
                        refuse(waiters.getFirst());
                    }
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
        stopChecks();
        LockKey next = table.reserve(this, waiters.getFirst().value);
        key = next;
        state = State.JOINING;
        var txn =
                creation(next)
                        .addCompare(Ops.createdAt(held.name, held.createRevision))
                        .addSuccess(0, Ops.deletion(held.name));
        var call = newCall(txn, RetryPolicy.NON_IDEMPOTENT);
        handedOver = held;
        if (!isTimingHandOver) timeHandOver(held);
        send(
                call,
                response -> {
                    if (response.getSucceeded()) {
                        effects.add(() -> {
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

    /**
     * A hand-over also creates a key, so it can wait behind other work. The release must not, and
     * is therefore also sent by itself. One timer serves a series of quick hand-overs.
     */
    private void timeHandOver(LockKey held) {
        isTimingHandOver = true;
        Runnable check =
                () -> {
                    isTimingHandOver = false;
                    LockKey latest = handedOver;
                    if (latest == null || latest.released.isDone()) return;
                    if (latest == held) {
                        held.onHandOverUnanswered();
                        effects.add(() -> table.hastenRelease(held));
                    } else {
                        timeHandOver(latest);
                    }
                };
        effects.add(() -> {
            var unused =
                    table.rpc().scheduleTask(true, () -> update(check), HAND_OVER_WAIT.toNanos());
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
        stopChecks();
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
        earlyDeletions.forEach(this::onDeleted);
        if (watch == null && state == State.WAITING && !own.predecessors.isPageEmpty()) {
            startWatch(response.getHeader());
        }
    }

    private void onDeleted(ByteString deleted, long revision) {
        if (state != State.WAITING && state != State.HELD) return;
        if (deleted.equals(key().name) && revision > key().createRevision) onKeyLost(false);
        else key().predecessors.onDeleted(deleted, revision);
    }

    private void grant() {
        state = State.HELD;
        stopPredecessorCheck();
        LockWaiter first = waiters.getFirst();
        first.grantedKey = key();
        Optional<LockKey> turn = Optional.of(key());
        if (!first.isQueued && first.onQueued != null) effects.add(first.onQueued);
        finish(first, () -> first.turn.complete(turn));
    }

    /** The waiters of a session get a new key. A caller that manages its lease decides itself. */
    private void onKeyLost(boolean stillExists) {
        if (!stillExists) key().onFoundDeleted();
        RequestFailedException reason = key().deletedException();
        if (state == State.HELD) {
            reportLoss(reason);
            if (!id.policy().handlesLostKeys()) table.onHolderNotTold(key().name);
        } else if (!id.policy().handlesLostKeys() && !waiters.isEmpty()) {
            failWaiter(waiters.getFirst(), reason);
        }
        deleteKey();
    }

    private void reportLoss(Throwable reason) {
        LockKey held = key();
        effects.add(() -> held.lost.complete(reason));
    }

    private void onRequestFailed(Throwable cause) {
        StatusRuntimeException reason = Failures.of(cause);
        if (reason instanceof LeaseNotFoundException gone) {
            effects.add(() -> id.policy().onLeaseNotFound(gone));
        }
        // The present waiters of an abandoned request have arrived later, and get a new one.
        if (!isRequestAbandoned) failWaiters(reason);
        deleteKey();
    }

    private void deleteKey() {
        deleteKey(() -> CompletableFuture.completedFuture(null));
    }

    private void deleteKey(Supplier<CompletableFuture<Void>> firstStep) {
        stopChecks();
        abandonRequest();
        request = null;
        state = State.RELEASING;
        LockKey old = key();
        effects.add(() -> {
            var unused =
                    firstStep
                            .get()
                            .thenCompose(done -> table.delete(old))
                            .thenRun(() -> update(this::onKeyGone));
        });
    }

    private void onKeyGone() {
        key = null;
        state = State.IDLE;
    }

    private void linger() {
        if (watch == null || failure != null) {
            retire();
        } else if (!isLingering) {
            isLingering = true;
            long ticket = lastTicket;
            Runnable end =
                    () -> {
                        isLingering = false;
                        if (lastTicket == ticket) stopWatch();
                    };
            effects.add(() -> {
                var unused = table.rpc().scheduleTask(true, () -> update(end), LINGER.toNanos());
            });
        }
    }

    private void retire() {
        if (isRetired) return;
        isRetired = true;
        stopWatch();
        table.onRetired(this);
        Runnable leave = leaveLease;
        if (leave != null) leave.run();
    }

    // ---- Waiters

    /** Tells the latest waiters that they are behind a key. */
    private void markQueued() {
        List<LockWaiter> latest = new ArrayList<>();
        for (LockWaiter waiter : waiters.reversed()) {
            if (waiter.isQueued) break;
            latest.add(waiter);
        }
        for (LockWaiter waiter : latest) {
            // Set first, so that a waiter whose deadline passes now sees either it or the refusal.
            waiter.isQueued = true;
            if (waiter.isExpired()) refuse(waiter);
            else if (waiter.onQueued != null) effects.add(waiter.onQueued);
        }
    }

    private void refuse(LockWaiter waiter) {
        finish(waiter, () -> waiter.turn.complete(Optional.empty()));
    }

    private void failWaiter(LockWaiter waiter, Throwable reason) {
        finish(waiter, () -> waiter.turn.completeExceptionally(reason));
    }

    private void failWaiters(Throwable reason) {
        while (!waiters.isEmpty()) failWaiter(waiters.getFirst(), reason);
    }

    private void finish(LockWaiter waiter, Runnable wakeUp) {
        waiters.remove(waiter);
        table.onWaiterRemoved();
        effects.add(wakeUp);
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
        earlyDeletions.clear();
        effects.add(() -> {
            var unused =
                    call.start()
                            .whenComplete((response, reason) ->
                                    update(() -> {
                                        if (request != call) return;
                                        request = null;
                                        if (reason == null) onResponse.accept(response);
                                        else onFailure.accept(reason);
                                    }));
        });
    }

    private void abandonRequest() {
        if (request == null || isRequestAbandoned) return;
        isRequestAbandoned = true;
        effects.add(request::abandon);
    }

    // ---- Checks, which guarantee that a change is noticed

    private void checkKey(LockKey own) {
        // Like etcd's, the tools do not poll their own key.
        if (!table.rpc().follows(GUARDS_LOCKS)) return;
        if (keyCheck != null) keyCheck.cancel();
        KeyMonitor.Check check = table.monitor().newCheck(own.name, own.modRevision);
        keyCheck = check;
        effects.add(() -> {
            var unused =
                    check.start()
                            .whenComplete((found, denied) -> {
                                if (denied == null) onRead(own, found);
                                else onCheckDenied(own, denied);
                            });
        });
    }

    private void onCheckDenied(LockKey own, Throwable reason) {
        update(() -> {
            if (key != own) return;
            failWaiters(reason);
            if (state == State.HELD) reportLoss(reason);
        });
    }

    private void awaitPredecessors() {
        if (predecessorCheck != null && key().predecessors.contains(checkedPredecessor)) return;
        stopPredecessorCheck();
        KeyValue newest = key().predecessors.newest().orElseThrow();
        KeyMonitor.Check check = table.monitor().newCheck(newest.getKey(), newest.getModRevision());
        predecessorCheck = check;
        checkedPredecessor = newest.getKey();
        effects.add(() -> {
            var unused =
                    check.start()
                            .whenComplete((found, denied) ->
                                    update(() -> {
                                        if (predecessorCheck == check) read(false);
                                    }));
        });
    }

    private void stopPredecessorCheck() {
        if (predecessorCheck != null) predecessorCheck.cancel();
        predecessorCheck = null;
    }

    private void stopChecks() {
        stopPredecessorCheck();
        if (keyCheck != null) keyCheck.cancel();
        keyCheck = null;
    }

    // ---- The watch, which makes it fast

    private void startWatch(ResponseHeader read) {
        if (table.watches().size() >= MAX_WATCHES) return;
        var started = new DeletionWatch(read);
        watch = started;
        effects.add(started::start);
    }

    private void stopWatch() {
        if (watch != null) effects.add(watch.subscription::cancel);
        watch = null;
    }

    /** Delivers every deletion under the prefix after a read, without a gap. */
    private final class DeletionWatch implements SharedWatchStream.Listener {
        final SharedWatchStream.Subscription subscription;

        DeletionWatch(ResponseHeader read) {
            var history = new History();
            history.observe(read);
            WatchCreateRequest deletions =
                    WatchMessages.prefixRequest(prefix, read.getRevision() + 1).toBuilder()
                            .addFilters(WatchCreateRequest.FilterType.NOPUT)
                            .build();
            subscription = table.watches().newSubscription(deletions, history, this);
        }

        void start() {
            var unused =
                    subscription
                            .start()
                            .whenComplete((never, reason) ->
                                    update(() -> {
                                        if (watch == this) watch = null;
                                    }));
        }

        @Override
        public void onEvents(List<Event> events, long revision, ResponseHeader header) {
            update(() -> {
                if (watch != this) return;
                if (state == State.WAITING) key().header = header;
                for (Event event : events) {
                    KeyValue kv = event.getKv();
                    if (request == null) onDeleted(kv.getKey(), kv.getModRevision());
                    else earlyDeletions.put(kv.getKey(), kv.getModRevision());
                }
                if (earlyDeletions.size() > MAX_EARLY_DELETIONS) {
                    earlyDeletions.clear();
                    stopWatch();
                }
            });
        }
    }
}
