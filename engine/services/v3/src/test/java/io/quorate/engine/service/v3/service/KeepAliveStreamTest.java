package io.quorate.engine.service.v3.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;

/**
 * Tests the ordering, concurrency and backpressure of a keep-alive stream. The test controls when
 * each renewal completes.
 */
@Timeout(60)
class KeepAliveStreamTest {
    private static final long FORBIDDEN_LEASE_ID = -1;

    private final RecordingObserver observer = new RecordingObserver();
    private final List<CompletableFuture<LeaseKeepAliveResponse>> renewals = new ArrayList<>();
    private final MemoryPool pool = new MemoryPool("raft", 4 << 20);
    private final KeepAliveStream stream =
            new KeepAliveStream(
                    observer,
                    pool,
                    Thread::startVirtualThread,
                    id -> {
                        if (id == FORBIDDEN_LEASE_ID) throw EtcdError.PERMISSION_DENIED.exception();
                        renewals.add(new CompletableFuture<>());
                        return renewals.getLast();
                    });

    private void sendRequest(long id) {
        observer.demand.acquireUninterruptibly();
        stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }

    private void completeRenewal(int id) {
        renewals.get(id).complete(LeaseKeepAliveResponse.newBuilder().setID(id).build());
    }

    @Test
    void renewalsRunConcurrentlyAndRespondInRequestOrder() throws InterruptedException {
        for (int id = 0; id < KeepAliveStream.MAX_IN_FLIGHT; id++) sendRequest(id);
        assertEquals(KeepAliveStream.MAX_IN_FLIGHT, renewals.size());
        stream.onCompleted();
        for (int id = KeepAliveStream.MAX_IN_FLIGHT - 1; id > 0; id--) completeRenewal(id);
        observer.onReadyHandler.run();
        assertEquals(0, observer.sent.size());
        assertEquals(0, observer.demand.availablePermits());

        completeRenewal(0);

        for (long id = 0; id < KeepAliveStream.MAX_IN_FLIGHT; id++) {
            assertEquals(id, observer.sent.take());
        }
        assertEquals(Status.Code.OK, observer.sent.take());
    }

    @Test
    void noRequestIsReadWhileTheClientDoesNotRead() throws InterruptedException {
        observer.ready = false;
        sendRequest(0);
        completeRenewal(0);
        assertEquals(0L, observer.sent.take());
        observer.onReadyHandler.run();
        assertEquals(0, observer.demand.availablePermits());

        observer.ready = true;
        observer.onReadyHandler.run();

        assertEquals(1, observer.demand.availablePermits());
    }

    @Test
    void renewalIsRejectedWhileThePoolIsFull() throws InterruptedException {
        pool.forceAcquire(pool.capacityBytes());
        sendRequest(0);
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, observer.sent.take());
        assertEquals(0, renewals.size());
        assertEquals(pool.capacityBytes(), pool.usedBytes());
    }

    @Test
    void onlyRenewalOfACanceledStreamStaysCharged() {
        observer.ready = false;
        sendRequest(0);
        stream.onError(Status.CANCELLED.asException());
        assertEquals(KeepAliveStream.RENEWAL_BYTES, pool.usedBytes());
        completeRenewal(0);
        assertEquals(0, pool.usedBytes());
    }

    @Test
    void oneRenewalAtATimeRunsWhileThePoolIsLow() throws InterruptedException {
        pool.forceAcquire(pool.capacityBytes() / 4);
        for (int id = 0; id < 3; id++) {
            sendRequest(id);
            assertEquals(0, observer.demand.availablePermits());
            completeRenewal(id);
            assertEquals((long) id, observer.sent.take());
        }
    }

    @Test
    void canceledStreamHoldsItsMemoryUntilItsRenewalsComplete() {
        sendRequest(0);
        sendRequest(1);
        stream.onError(Status.CANCELLED.asException());
        completeRenewal(0);
        assertEquals(2 * KeepAliveStream.RENEWAL_BYTES, pool.usedBytes());
        completeRenewal(1);
        assertEquals(0, pool.usedBytes());
    }

    @Test
    void pendingRenewalDoesNotRetainAClosedCall() {
        var renewal = new CompletableFuture<LeaseKeepAliveResponse>();
        WeakReference<?> call = closeCallWhileWaitingFor(renewal);
        System.gc();
        assertNull(call.get());
        renewal.complete(LeaseKeepAliveResponse.getDefaultInstance());
        assertEquals(0, pool.usedBytes());
    }

    private WeakReference<?> closeCallWhileWaitingFor(
            CompletableFuture<LeaseKeepAliveResponse> renewal) {
        var call = new RecordingObserver();
        new KeepAliveStream(call, pool, Thread::startVirtualThread, id -> renewal)
                .onNext(LeaseKeepAliveRequest.getDefaultInstance());
        call.onCloseHandler.run();
        return new WeakReference<>(call);
    }

    @Test
    void rejectionFollowsEarlierResponsesAndStopsLaterRenewals() throws InterruptedException {
        sendRequest(0);
        sendRequest(FORBIDDEN_LEASE_ID);
        sendRequest(1);
        assertEquals(1, renewals.size());
        completeRenewal(0);
        assertEquals(0L, observer.sent.take());
        assertEquals(Status.Code.PERMISSION_DENIED, observer.sent.take());
    }

    @Test
    void failedRenewalEndsTheStreamOnce() throws InterruptedException {
        sendRequest(0);
        sendRequest(1);
        completeRenewal(1);
        renewals.getFirst().completeExceptionally(EtcdError.NO_LEADER.exception());
        assertEquals(Status.Code.UNAVAILABLE, observer.sent.take());
        stream.onCompleted();
        assertEquals(0, observer.sent.size());
    }

    /** Records lease IDs and the final status code. */
    private static final class RecordingObserver
            extends ServerCallStreamObserver<LeaseKeepAliveResponse> {
        final BlockingQueue<Object> sent = new LinkedBlockingQueue<>();
        final Semaphore demand = new Semaphore(0);
        volatile boolean ready = true;
        Runnable onReadyHandler;
        Runnable onCloseHandler;

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            sent.add(response.getID());
        }

        @Override
        public void onError(Throwable failure) {
            sent.add(Status.fromThrowable(failure).getCode());
        }

        @Override
        public void onCompleted() {
            sent.add(Status.Code.OK);
        }

        @Override
        public void request(int count) {
            demand.release(count);
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void setOnReadyHandler(Runnable handler) {
            onReadyHandler = handler;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setOnCloseHandler(Runnable handler) {
            onCloseHandler = handler;
        }

        @Override
        public void setCompression(String name) {}

        @Override
        public void setMessageCompression(boolean enabled) {}

        @Override
        public void disableAutoRequest() {}

        @Override
        public void disableAutoInboundFlowControl() {}
    }
}
