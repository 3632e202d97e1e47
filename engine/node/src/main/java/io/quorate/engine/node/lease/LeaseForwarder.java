package io.quorate.engine.node.lease;

import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Routes lease requests to the current leader: to the local {@link Lessor} if this member leads,
 * and otherwise to another member. If there is no leader or it changes, a request is retried at
 * each tick until it times out. Thread-safe.
 */
public final class LeaseForwarder {
    private final Lessor lessor;
    private final Leadership leadership;
    private final PeerClient client;
    private final LongSupplier nanoTime;
    private final long requestTimeoutNanos;
    private final long electionTimeoutNanos;
    private final Queue<PendingRequest<?>> retryQueue = new ConcurrentLinkedQueue<>();
    private final Queue<CompletableFuture<?>> localAttempts = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;

    /** Null while no request was forwarded to the current leader. Guarded by this. */
    private @Nullable LeaderSession session;

    /**
     * Creates a forwarder.
     *
     * @param requestTimeoutNanos the overall timeout of a request
     * @param electionTimeoutNanos how long to wait for the local lessor before looking up the
     *     leader again
     */
    public LeaseForwarder(
            Lessor lessor,
            Leadership leadership,
            PeerClient client,
            LongSupplier nanoTime,
            long requestTimeoutNanos,
            long electionTimeoutNanos) {
        this.lessor = lessor;
        this.leadership = leadership;
        this.client = client;
        this.nanoTime = nanoTime;
        this.requestTimeoutNanos = requestTimeoutNanos;
        this.electionTimeoutNanos = electionTimeoutNanos;
    }

    /**
     * The member's view of the leadership.
     *
     * @param isLeader whether this member is the leader
     * @param leader the current leader, if known
     * @param readBarrier returns a future that completes when this member has applied all writes
     *     acknowledged so far
     */
    public record Leadership(
            java.util.function.BooleanSupplier isLeader,
            Supplier<Optional<Member>> leader,
            Supplier<CompletableFuture<Void>> readBarrier) {}

    /** Renews a lease on the current leader; see {@link Lessor#renew}. */
    public CompletableFuture<Long> renew(long id) {
        return submit(
                deadline -> lessor.renew(id, deadline), leaderSession -> leaderSession.renew(id));
    }

    /**
     * Queries a lease on the current leader; see {@link Lessor#timeToLive}. When the future
     * completes, the local state is at least as recent as the response.
     */
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return submit(
                deadline -> lessor.timeToLive(id, deadline),
                leaderSession ->
                        leaderSession
                                .timeToLive(id)
                                .thenCompose(timeToLive ->
                                        leadership
                                                .readBarrier
                                                .get()
                                                .thenApply(ignored -> timeToLive)));
    }

    private <T> CompletableFuture<T> submit(
            LongFunction<CompletableFuture<T>> localHandler,
            Function<LeaderSession, CompletableFuture<T>> remoteHandler) {
        var request =
                new PendingRequest<>(
                        localHandler,
                        remoteHandler,
                        nanoTime.getAsLong() + requestTimeoutNanos,
                        new CompletableFuture<>());
        dispatch(request);
        return request.future;
    }

    /** Retries the queued requests. Called at each Raft tick. */
    public void tick() {
        closeStaleSession();
        abortLocalAttemptsIfDeposed();
        for (int remaining = retryQueue.size(); remaining > 0; remaining--) {
            PendingRequest<?> request = retryQueue.poll();
            if (request == null) {
                return;
            }
            dispatch(request);
        }
    }

    /** Fails the requests that are waiting for a leader with STOPPED. */
    public void stop() {
        closed = true;
        tick();
    }

    private <T> void dispatch(PendingRequest<T> request) {
        if (closed) {
            request.future.completeExceptionally(EtcdError.STOPPED.exception());
        } else if (leadership.isLeader.getAsBoolean()) {
            long attemptDeadline = nanoTime.getAsLong() + electionTimeoutNanos;
            CompletableFuture<T> attempt =
                    request.localHandler.apply(
                            attemptDeadline - request.deadline < 0
                                    ? attemptDeadline
                                    : request.deadline);
            if (!attempt.isDone()) localAttempts.add(attempt);
            attempt.whenComplete((response, thrown) -> onResponse(request, response, thrown));
        } else {
            Optional<Member> leader = leadership.leader.get();
            if (leader.isEmpty()) {
                retryLater(request, EtcdError.NO_LEADER);
            } else {
                request.remoteHandler
                        .apply(sessionFor(leader.get()))
                        .whenComplete((response, thrown) -> onResponse(request, response, thrown));
            }
        }
    }

    /** Keeps requests from waiting for this member to lead again; they are then retried. */
    private void abortLocalAttemptsIfDeposed() {
        for (CompletableFuture<?> attempt : localAttempts) {
            if (leadership.isLeader.getAsBoolean()) break;
            attempt.completeExceptionally(EtcdError.TIMEOUT.exception());
        }
        localAttempts.removeIf(CompletableFuture::isDone);
    }

    private LeaderSession sessionFor(Member leader) {
        LeaderSession staleSession;
        LeaderSession newSession;
        synchronized (this) {
            if (session != null && session.isSessionWith(leader)) return session;
            staleSession = session;
            newSession = new LeaderSession(leader, client);
            session = newSession;
        }
        if (staleSession != null) staleSession.close();
        return newSession;
    }

    /** Aborts the requests to a member that is no longer the leader; they are then retried. */
    private void closeStaleSession() {
        LeaderSession staleSession;
        synchronized (this) {
            if (session == null) return;
            if (!closed && leadership.leader.get().filter(session::isSessionWith).isPresent()) {
                return;
            }
            staleSession = session;
            session = null;
        }
        // Outside the lock, because this completes futures.
        staleSession.close();
    }

    private <T> void onResponse(PendingRequest<T> request, T response, Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException e ? e.getCause() : thrown;
        if (cause == null) {
            request.future.complete(response);
        } else if (cause instanceof IOException) {
            retryLater(request, EtcdError.TIMEOUT);
        } else if (cause instanceof EtcdException e && isRetriable(e.error())) {
            retryLater(request, e.error());
        } else {
            request.future.completeExceptionally(cause);
        }
    }

    /** Returns whether a retry, with the same or another leader, may succeed. */
    private static boolean isRetriable(EtcdError error) {
        return error == EtcdError.TIMEOUT
                || error == EtcdError.LEADER_CHANGED
                || error == EtcdError.NOT_LEADER;
    }

    private void retryLater(PendingRequest<?> request, EtcdError reason) {
        if (nanoTime.getAsLong() - request.deadline >= 0) {
            request.future.completeExceptionally(reason.exception());
            return;
        }
        retryQueue.add(request);
        // Checked after the add, so that a concurrent stop() cannot miss the request.
        if (closed && retryQueue.remove(request)) {
            request.future.completeExceptionally(EtcdError.STOPPED.exception());
        }
    }

    private record PendingRequest<T>(
            LongFunction<CompletableFuture<T>> localHandler,
            Function<LeaderSession, CompletableFuture<T>> remoteHandler,
            long deadline,
            CompletableFuture<T> future) {}
}
