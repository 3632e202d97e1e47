package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.grpc.server.CoalescingTask;
import io.quorate.api.http.http2.SendBatch;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;

/**
 * Serves one LeaseKeepAlive stream. Up to {@link #MAX_IN_FLIGHT} renewals run concurrently, and
 * responses are sent in request order, as in etcd, because gRPC proxies match them by position. The
 * first failed renewal ends the stream, after the responses that precede it.
 *
 * <p>Backpressure: no further request is read while that limit is reached or the client does not
 * read its responses. Renewals outlive a canceled stream, so its reservation does not cover them.
 * They are charged to a pool that all streams share. Once a quarter of it is used, each stream has
 * one renewal at a time. When it is full, renewals fail with OVERLOADED.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
    /** Allows 10,000 renewals per second at a round-trip time of 100 ms to the leader. */
    static final int MAX_IN_FLIGHT = 1024;

    /** The heap size of a renewal in flight. */
    static final int RENEWAL_BYTES = 512;

    private final ServerCallStreamObserver<LeaseKeepAliveResponse> observer;
    private final MemoryPool pool;
    private final LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renewLease;

    /**
     * Sends responses on a separate thread, because sending may block and so must not run on the
     * thread that completes a renewal. Cleared when the stream ends, so that a pending renewal does
     * not retain a call that has left the memory budget.
     */
    private final AtomicReference<@Nullable CoalescingTask> sender;

    private volatile boolean stopped;

    // Guarded by this, as are the calls to the observer.
    private final Queue<CompletableFuture<LeaseKeepAliveResponse>> inFlight = new ArrayDeque<>();
    private boolean requested = true;
    private boolean halfClosed;
    private boolean ended;

    /**
     * Whether a request was rejected, in which case later ones are ignored. Confined to the
     * listener callbacks.
     */
    private boolean rejected;

    /**
     * Creates the stream.
     *
     * @param renewLease starts the renewal of a lease; may throw
     */
    KeepAliveStream(
            ServerCallStreamObserver<LeaseKeepAliveResponse> observer,
            MemoryPool pool,
            Executor executor,
            LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renewLease) {
        this.sender =
                new AtomicReference<>(
                        new CoalescingTask(executor, this::sendResponses, this::fail));
        this.observer = observer;
        this.pool = pool;
        this.renewLease = renewLease;
        observer.setOnCancelHandler(this::end);
        observer.setOnCloseHandler(this::end);
        observer.setOnReadyHandler(this::sendResponses);
        observer.disableAutoRequest();
        observer.request(1);
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        if (rejected || hasEnded()) return;
        CompletableFuture<LeaseKeepAliveResponse> response;
        try {
            if (pool.usedBytes() >= pool.capacityBytes()) {
                pool.recordRejection();
                throw EtcdError.OVERLOADED.exception();
            }
            response = renewLease.apply(request.getID());
        } catch (RuntimeException failure) {
            rejected = true;
            response = CompletableFuture.failedFuture(failure);
        }
        synchronized (this) {
            requested = false;
            pool.forceAcquire(RENEWAL_BYTES);
            inFlight.add(response);
            // The stream may have ended on another thread.
            if (ended) end();
            if (!response.isDone()) requestNext();
        }
        // On the leader, most renewals complete immediately and need no thread hand-off.
        if (response.isDone()) sendResponses();
        else scheduleWhenDone(response, sender);
    }

    /** Static, so that the renewal refers to the stream only through the reference. */
    private static void scheduleWhenDone(
            CompletableFuture<?> renewal, AtomicReference<@Nullable CoalescingTask> sender) {
        var _ =
                renewal.whenComplete((result, failure) -> {
                    CoalescingTask task = sender.get();
                    if (task != null) task.schedule();
                });
    }

    @Override
    public synchronized void onCompleted() {
        halfClosed = true;
        sendResponses();
    }

    @Override
    public void onError(Throwable cause) {
        end();
    }

    /** Ends the stream with STOPPED. Does not block. */
    void stop() {
        stopped = true;
        CoalescingTask task = sender.get();
        if (task != null) task.schedule();
    }

    private synchronized boolean hasEnded() {
        return ended;
    }

    private synchronized void end() {
        ended = true;
        sender.set(null);
        // The renewals continue without the stream, so the lambda must not capture it.
        MemoryPool sharedPool = pool;
        long bytes = (long) inFlight.size() * RENEWAL_BYTES;
        var unused =
                CompletableFuture.allOf(inFlight.toArray(CompletableFuture<?>[]::new))
                        .whenComplete((done, failure) -> sharedPool.release(bytes));
        inFlight.clear();
    }

    private synchronized void fail(Throwable failure) {
        end();
        if (!observer.isCancelled()) {
            observer.onError(GrpcStatuses.status(failure).asRuntimeException());
        }
    }

    private synchronized void sendResponses() {
        if (ended) return;
        try {
            SendBatch.run(this::sendCompletedRenewals);
            if (stopped) throw EtcdError.STOPPED.exception();
        } catch (RuntimeException failure) {
            fail(failure);
            return;
        }
        if (halfClosed && inFlight.isEmpty()) {
            end();
            observer.onCompleted();
        } else {
            requestNext();
        }
    }

    /** Reads the next request if there is room for its renewal. */
    private synchronized void requestNext() {
        if (ended || requested || inFlight.size() >= MAX_IN_FLIGHT || !observer.isReady()) return;
        if (!inFlight.isEmpty() && pool.usedBytes() >= pool.capacityBytes() / 4) return;
        requested = true;
        observer.request(1);
    }

    private void sendCompletedRenewals() {
        while (!inFlight.isEmpty() && inFlight.peek().isDone()) {
            pool.release(RENEWAL_BYTES);
            observer.onNext(inFlight.remove().join());
        }
    }
}
