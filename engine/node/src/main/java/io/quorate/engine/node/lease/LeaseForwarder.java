package io.quorate.engine.node.lease;

import io.quorate.engine.node.peer.PeerHttpClient;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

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
 * Answers of the leader about leases, for whom any member is asked (LE-09, LE-11): its own lessor
 * answers while it leads, else the leader is asked by its peer addresses. A question whose leader
 * goes away, or that finds none, is put again at each tick until its time is over. Any thread.
 */
public final class LeaseForwarder {
    private final Lessor lessor;
    private final Leadership leadership;
    private final PeerHttpClient renewals;
    private final PeerHttpClient queries;
    private final Workers workers;
    private final LongSupplier nanoTime;
    private final long requestTimeoutNanos;
    private final long electionTimeoutNanos;
    private final Queue<PendingRequest<?>> retryQueue = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;

    /** Null while no request was forwarded to the current leader. Guarded by this. */
    private LeaderSession session;

    /**
     * @param renewals forwards renewals, and nothing else
     * @param queries forwards time-to-live requests
     * @param requestTimeoutNanos how long a caller waits
     * @param electionTimeoutNanos how long this member is asked before it is looked for a leader
     *     again
     */
    public LeaseForwarder(
            Lessor lessor,
            Leadership leadership,
            PeerHttpClient renewals,
            PeerHttpClient queries,
            Workers workers,
            LongSupplier nanoTime,
            long requestTimeoutNanos,
            long electionTimeoutNanos) {
        this.lessor = lessor;
        this.leadership = leadership;
        this.renewals = renewals;
        this.queries = queries;
        this.workers = workers;
        this.nanoTime = nanoTime;
        this.requestTimeoutNanos = requestTimeoutNanos;
        this.electionTimeoutNanos = electionTimeoutNanos;
    }

    /**
     * @param isLeader whether this member leads
     * @param leader the member that does, as far as known
     * @param readBarrier completes when this member has applied what was acknowledged before
     */
    public record Leadership(
            java.util.function.BooleanSupplier isLeader,
            Supplier<Optional<Member>> leader,
            Supplier<CompletableFuture<Void>> readBarrier) {}

    /** As {@link Lessor#renew}, by the leader of the moment. */
    CompletableFuture<Long> renew(long id) {
        return submit(deadline -> lessor.renew(id, deadline), leader -> leader.renew(id));
    }

    /**
     * As {@link Lessor#timeToLive}, by the leader of the moment; this member has then applied what
     * the leader had when it answered.
     */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return submit(
                deadline -> lessor.timeToLive(id, deadline),
                leader ->
                        leader.timeToLive(id)
                                .thenCompose(time ->
                                        leadership.readBarrier.get().thenApply(ignored -> time)));
    }

    private <T> CompletableFuture<T> submit(
            LongFunction<CompletableFuture<T>> local,
            Function<LeaderSession, CompletableFuture<T>> remote) {
        var request =
                new PendingRequest<>(
                        local,
                        remote,
                        nanoTime.getAsLong() + requestTimeoutNanos,
                        new CompletableFuture<>());
        dispatch(request);
        return request.future;
    }

    /** A tick of raft's clock. Any thread. */
    void tick() {
        closeStaleSession();
        for (int remaining = retryQueue.size(); remaining > 0; remaining--) {
            PendingRequest<?> request = retryQueue.poll();
            if (request == null) {
                return;
            }
            dispatch(request);
        }
    }

    /** Callers that wait for a leader get STOPPED. */
    void stop() {
        closed = true;
        tick();
    }

    private <T> void dispatch(PendingRequest<T> request) {
        if (closed) {
            request.future.completeExceptionally(EtcdError.STOPPED.exception());
        } else if (leadership.isLeader.getAsBoolean()) {
            long attemptDeadline = nanoTime.getAsLong() + electionTimeoutNanos;
            request.local
                    .apply(
                            attemptDeadline - request.deadline < 0
                                    ? attemptDeadline
                                    : request.deadline)
                    .whenComplete((response, thrown) -> onResponse(request, response, thrown));
        } else {
            Optional<Member> leader = leadership.leader.get();
            if (leader.isEmpty()) {
                retryLater(request, EtcdError.NO_LEADER);
            } else {
                request.remote
                        .apply(session(leader.get()))
                        .whenComplete((response, thrown) -> onResponse(request, response, thrown));
            }
        }
    }

    private synchronized LeaderSession session(Member leader) {
        if (session != null && session.isSessionWith(leader)) return session;
        if (session != null) session.close();
        session =
                new LeaderSession(
                        leader, renewals, queries, task -> workers.execute("ask-leader", task));
        return session;
    }

    /** Aborts the requests to a member that is no longer the leader; they are then retried. */
    private synchronized void closeStaleSession() {
        if (session == null) return;
        if (closed || leadership.leader.get().filter(session::isSessionWith).isEmpty()) {
            session.close();
            session = null;
        }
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

    /** Whether another leader, or the same a bit later, may answer. */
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
        // After the add, so that either this or stop sees the other.
        if (closed && retryQueue.remove(request)) {
            request.future.completeExceptionally(EtcdError.STOPPED.exception());
        }
    }

    private record PendingRequest<T>(
            LongFunction<CompletableFuture<T>> local,
            Function<LeaderSession, CompletableFuture<T>> remote,
            long deadline,
            CompletableFuture<T> future) {}
}
