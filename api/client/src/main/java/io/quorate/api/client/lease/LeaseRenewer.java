package io.quorate.api.client.lease;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.LEAVES_BAD_MEMBERS;

import static java.util.Objects.requireNonNull;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Callbacks;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Renews all leases of a client, each after a third of its TTL. Normally they share one stream.
 *
 * <p>A lease cannot wait until pings have exposed a frozen member. If a stream stays silent for a
 * tenth of the TTL, the renewal is therefore also sent on a new stream, to another member. The old
 * stream stays open until a newer one responds, because all members may merely be slow. This is a
 * hedged request (Dean and Barroso, "The Tail at Scale", 2013).
 *
 * <p>Thread-safe. One lock guards all state. Nothing blocks or calls the application under it.
 */
public final class LeaseRenewer implements AutoCloseable {
    /** The part of the TTL that covers clock drift, and the holder's reaction to a loss. */
    private static final int SAFETY_MARGIN_DIVISOR = 10;

    private static final int RENEWALS_PER_TTL = 3;
    private static final int HEDGES_PER_TTL = 10;
    private static final long MIN_HEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Applies until the TTL is known. */
    private static final long FIRST_HEDGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MAX_STREAMS = 8;

    private static final Set<Status.Code> REFUSALS =
            EnumSet.of(
                    Status.Code.UNAUTHENTICATED,
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.INVALID_ARGUMENT);

    private static final Status UNANSWERED =
            Status.DEADLINE_EXCEEDED.withDescription(
                    "no lease renewal was answered in time, so the lease may have expired");

    private final ReentrantLock lock = new ReentrantLock();
    private final RpcClient rpc;
    private final Backoff backoff;
    private final Map<Long, List<Renewal>> renewalsByLease = new HashMap<>();

    /** Oldest first. Renewals are sent on the last one. */
    private final Deque<Stream> streams = new ArrayDeque<>();

    private boolean closed;

    public LeaseRenewer(RpcClient rpc) {
        this.rpc = rpc;
        this.backoff = rpc.newBackoff();
    }

    /**
     * Starts to renew a lease, and blocks until the first renewal has been answered.
     *
     * @param callbacks runs {@code onRenewal}, and the stages of the completion
     */
    public LeaseKeepAlive register(
            long id, @Nullable Consumer<LeaseKeepAliveResponse> onRenewal, Executor callbacks) {
        var renewal = new Renewal(id, onRenewal, callbacks);
        lock.lock();
        try {
            if (closed) throw new RequestFailedException(Statuses.CLIENT_CLOSED);
            renewalsByLease.computeIfAbsent(id, key -> new ArrayList<>(1)).add(renewal);
            renewal.onTimer();
        } finally {
            lock.unlock();
        }
        try {
            RpcClient.await(renewal.confirmed);
            return renewal;
        } catch (StatusRuntimeException e) {
            renewal.close();
            throw Failures.of(e);
        }
    }

    /** Reports a lease as lost, and then revokes it. The call continues until it is answered. */
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        lock.lock();
        try {
            renewalsOf(id).forEach(renewal -> renewal.end(new LeaseNotFoundException()));
        } finally {
            lock.unlock();
        }
        var request = LeaseRevokeRequest.newBuilder().setID(id).build();
        var call = rpc.newCall(LeaseGrpc.getLeaseRevokeMethod(), request, RetryPolicy.PERSISTENT);
        return call.urgent()
                .start()
                .exceptionallyCompose(failure ->
                        // The retry may have found the work of the first attempt.
                        call.hasLostAttempt()
                                        && Failures.of(failure) instanceof LeaseNotFoundException
                                ? CompletableFuture.completedFuture(
                                        LeaseRevokeResponse.getDefaultInstance())
                                : CompletableFuture.failedFuture(failure));
    }

    /**
     * Returns a query for whether all current keep-alives of a lease have failed since, and why.
     */
    public Supplier<Optional<Throwable>> lossOf(long id) {
        List<Renewal> renewals;
        lock.lock();
        try {
            renewals = renewalsOf(id);
        } finally {
            lock.unlock();
        }
        return () ->
                renewals.stream().anyMatch(Renewal::isAlive)
                        ? Optional.empty()
                        : renewals.stream()
                                .filter(renewal -> renewal.ended.isCompletedExceptionally())
                                .map(renewal -> renewal.ended.exceptionNow())
                                .findFirst();
    }

    private List<Renewal> renewalsOf(long id) {
        return List.copyOf(renewalsByLease.getOrDefault(id, List.of()));
    }

    private List<Renewal> allRenewals() {
        return renewalsByLease.values().stream().flatMap(List::stream).toList();
    }

    private void failAll(Status status) {
        allRenewals().forEach(renewal -> renewal.end(new RequestFailedException(status)));
    }

    /** Opens a stream after a delay, and queues all renewals on it. */
    private void addStream(long delayNanos) {
        if (streams.size() == MAX_STREAMS) streams.getFirst().close();
        var stream = new Stream();
        streams.add(stream);
        renewalsByLease.keySet().forEach(stream::request);
        var unused = rpc.schedule(() -> rpc.executor().execute(stream::run), delayNanos);
    }

    private void onResponse(Stream stream, LeaseKeepAliveResponse response) {
        lock.lock();
        try {
            Long sentNanos = stream.unanswered.remove(response.getID());
            if (sentNanos == null || stream.isClosed) return;
            stream.silentSinceNanos = System.nanoTime();
            while (streams.getFirst() != stream) streams.getFirst().close();
            for (Renewal renewal : renewalsOf(response.getID())) {
                if (response.getTTL() > 0) renewal.onRenewed(response, sentNanos);
                else renewal.end(new LeaseNotFoundException());
            }
        } finally {
            lock.unlock();
        }
    }

    private void onStreamFailed(Stream stream, Status status) {
        lock.lock();
        try {
            if (stream.isClosed) return;
            boolean wasLatest = streams.getLast() == stream;
            stream.close();
            if (!isFinal(status)) {
                allRenewals().forEach(renewal -> renewal.lastFailure = status);
            } else if (status.getCode() == Status.Code.PERMISSION_DENIED
                    && !stream.unanswered.isEmpty()) {
                // Responses are in order, so the error concerns only the first unanswered lease.
                renewalsOf(stream.unanswered.firstEntry().getKey())
                        .forEach(renewal -> renewal.end(new RequestFailedException(status)));
            } else {
                failAll(status);
            }
            if (wasLatest && !renewalsByLease.isEmpty()) {
                addStream(backoff.nextDelayNanos(System.nanoTime()));
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * An error that the client does not know is retried, because the deadline limits that. A
     * refused client cannot release its locks, so its leases must expire even if it is readmitted.
     */
    private boolean isFinal(Status status) {
        return rpc.isClosed()
                || rpc.isRefused()
                || (REFUSALS.contains(status.getCode())
                        && !Statuses.isFromProxy(status)
                        && !rpc.isRetryable(status, RetryPolicy.PERSISTENT));
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            failAll(Statuses.CLIENT_CLOSED);
        } finally {
            lock.unlock();
        }
    }

    /** One keep-alive RPC. Its thread connects, logs in and sends, all of which can block. */
    private final class Stream extends ClientCall.Listener<LeaseKeepAliveResponse> {
        /** A time at or before the send of each lease's request, in the order of the requests. */
        private final SequencedMap<Long, Long> unanswered = new LinkedHashMap<>();

        /** At most one ID for each lease. An empty element ends the thread. */
        private final BlockingQueue<OptionalLong> unsent = new LinkedBlockingQueue<>();

        private volatile long silentSinceNanos;
        private volatile @Nullable Channel connection;
        private volatile Metadata headers = new Metadata();

        /** Ends the wait for a connection, or the RPC. It does not block. */
        private volatile Runnable canceller = () -> {};

        private volatile boolean isClosed;

        void request(long id) {
            long now = System.nanoTime();
            if (unanswered.isEmpty()) silentSinceNanos = now;
            if (unanswered.putIfAbsent(id, now) == null) unsent.add(OptionalLong.of(id));
        }

        private void run() {
            if (isClosed) return;
            try {
                var call = open();
                for (OptionalLong id = unsent.take(); id.isPresent(); id = unsent.take()) {
                    lock.lock();
                    try {
                        unanswered.replace(id.getAsLong(), System.nanoTime());
                    } finally {
                        lock.unlock();
                    }
                    call.sendMessage(
                            LeaseKeepAliveRequest.newBuilder().setID(id.getAsLong()).build());
                }
            } catch (StatusRuntimeException e) {
                onStreamFailed(this, e.getStatus());
            } catch (InterruptedException | RuntimeException | Error e) {
                onStreamFailed(this, GrpcClientConnection.toStatus(e));
            }
        }

        private ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> open() {
            CompletableFuture<Channel> connecting = rpc.connect(true, null);
            setCanceller(() -> connecting.cancel(false));
            Channel target = RpcClient.await(connecting);
            silentSinceNanos = System.nanoTime();
            connection = target;
            headers = RpcClient.await(rpc.headers(target, true, null));
            // As in etcd's client, also for tools: a member without a leader cannot renew.
            RpcClient.requireLeader(headers);
            var call =
                    target.newCall(
                            LeaseGrpc.getLeaseKeepAliveMethod(),
                            CallOptions.DEFAULT
                                    .withExecutor(Runnable::run)
                                    .withOption(InProcessServer.PLATFORM_THREADS, true));
            call.start(this, headers);
            call.request(Integer.MAX_VALUE);
            setCanceller(() -> call.cancel("closed by the caller", null));
            return call;
        }

        private void setCanceller(Runnable action) {
            canceller = action;
            if (isClosed) action.run();
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            onResponse(this, response);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            rpc.onFailure(requireNonNull(connection), headers, status);
            onStreamFailed(this, status);
        }

        void close() {
            isClosed = true;
            streams.remove(this);
            unsent.clear();
            unsent.add(OptionalLong.empty());
            rpc.executor().execute(canceller);
        }
    }

    /** The renewals of one lease for one caller. */
    private final class Renewal implements LeaseKeepAlive {
        private final long id;
        private final @Nullable Consumer<LeaseKeepAliveResponse> listener;
        private final Executor callbacks;

        /** Completes with the first renewal. Only {@link #register} waits for it. */
        private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();

        /** Completes under the lock, so its stages only hand over to another thread. */
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        private @Nullable CompletableFuture<Void> latestCompletion;
        private volatile long deadlineNanos;
        private long hedgeNanos = FIRST_HEDGE_NANOS;
        private @Nullable Future<?> timer;
        private @Nullable Status lastFailure;

        /** The response that the listener has not seen. A slow listener misses earlier ones. */
        private @Nullable LeaseKeepAliveResponse undelivered;

        private boolean delivering;

        private Renewal(
                long id, @Nullable Consumer<LeaseKeepAliveResponse> listener, Executor callbacks) {
            this.callbacks = callbacks;
            this.id = id;
            this.listener = listener;
            // The tools wait as long for the first response as etcd's do.
            Duration timeout =
                    rpc.follows(LEAVES_BAD_MEMBERS)
                            ? rpc.giveUpTimeout()
                            : rpc.config().connectTimeout().plusSeconds(1);
            this.deadlineNanos = System.nanoTime() + timeout.toNanos();
        }

        /** Sends a renewal, hedges an unanswered one, or reports the loss. */
        private void onTimer() {
            lock.lock();
            try {
                if (!checkAlive()) return;
                long now = System.nanoTime();
                if (streams.isEmpty()) addStream(0);
                Stream latest = streams.getLast();
                latest.request(id);
                if (now - latest.silentSinceNanos >= hedgeNanos) {
                    if (latest.connection == null) latest.close();
                    else rpc.avoid(latest.connection);
                    addStream(0);
                }
                long silentNanos = now - streams.getLast().silentSinceNanos;
                setTimer(hedgeNanos - Math.max(0, silentNanos));
            } finally {
                lock.unlock();
            }
        }

        private void setTimer(long delayNanos) {
            if (timer != null) timer.cancel(false);
            timer =
                    rpc.schedule(
                            this::onTimer, Math.min(delayNanos, deadlineNanos - System.nanoTime()));
        }

        private void onRenewed(LeaseKeepAliveResponse response, long sentNanos) {
            if (!checkAlive()) return;
            // The longest TTL, 285 years, would overflow the sums below.
            long ttlNanos =
                    Math.min(TimeUnit.SECONDS.toNanos(response.getTTL()), Long.MAX_VALUE / 4);
            long newDeadline = sentNanos + ttlNanos - ttlNanos / SAFETY_MARGIN_DIVISOR;
            long now = System.nanoTime();
            hedgeNanos = Math.max(ttlNanos / HEDGES_PER_TTL, MIN_HEDGE_NANOS);
            lastFailure = null;
            // A response that took longer than the TTL proves nothing.
            if (newDeadline - now > 0 && (!confirmed.isDone() || newDeadline - deadlineNanos > 0)) {
                deadlineNanos = newDeadline;
                confirmed.complete(true);
                deliver(response);
            }
            setTimer(sentNanos + ttlNanos / RENEWALS_PER_TTL - now);
        }

        private void deliver(LeaseKeepAliveResponse response) {
            if (listener == null) return;
            undelivered = response;
            if (!delivering) callbacks.execute(this::runListener);
            delivering = true;
        }

        private void runListener() {
            for (var response = takeUndelivered(); response != null; response = takeUndelivered()) {
                LeaseKeepAliveResponse renewal = response;
                Callbacks.run(() -> requireNonNull(listener).accept(renewal));
            }
        }

        private @Nullable LeaseKeepAliveResponse takeUndelivered() {
            lock.lock();
            try {
                LeaseKeepAliveResponse response = undelivered;
                undelivered = null;
                delivering = response != null;
                return response;
            } finally {
                lock.unlock();
            }
        }

        private boolean checkAlive() {
            if (!ended.isDone() && deadlineNanos - System.nanoTime() <= 0) {
                Throwable cause = lastFailure == null ? null : lastFailure.asRuntimeException();
                end(new RequestFailedException(UNANSWERED.withCause(cause)));
            }
            return !ended.isDone();
        }

        private void end(@Nullable StatusRuntimeException failure) {
            if (ended.isDone()) return;
            if (failure == null) {
                ended.complete(null);
            } else {
                confirmed.completeExceptionally(failure);
                ended.completeExceptionally(failure);
            }
            if (timer != null) timer.cancel(false);
            renewalsByLease.computeIfPresent(
                    id,
                    (key, renewals) ->
                            renewals.remove(this) && renewals.isEmpty() ? null : renewals);
            if (renewalsByLease.isEmpty()) List.copyOf(streams).forEach(Stream::close);
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public boolean isAlive() {
            // Without the lock, so that the application's threads cannot delay a renewal.
            if (!ended.isDone() && deadlineNanos - System.nanoTime() > 0) return true;
            lock.lock();
            try {
                return checkAlive();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public CompletableFuture<Void> completion() {
            lock.lock();
            try {
                if (!checkAlive()) return ended.copy();
                // An application that polls must not accumulate futures.
                if (latestCompletion == null
                        || latestCompletion.isDone()
                        || latestCompletion.getNumberOfDependents() > 0) {
                    latestCompletion = ended.whenCompleteAsync((result, failure) -> {}, callbacks);
                }
                return latestCompletion;
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void close() {
            lock.lock();
            try {
                end(null);
            } finally {
                lock.unlock();
            }
        }
    }
}
