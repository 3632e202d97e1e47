package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.testing.Wait;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A workload of leases with one key each, all renewed on one stream three times per TTL, as etcd's
 * clients do. A stream that fails with UNAVAILABLE is reopened. Any other error, an out-of-order
 * response or a lost lease fails the test.
 */
final class LeaseLoad implements AutoCloseable {
    private static final long TTL_SECONDS = 10;
    private static final int BATCHES_PER_ROUND = 32;
    private static final long BATCH_INTERVAL_NANOS =
            TimeUnit.SECONDS.toNanos(TTL_SECONDS) / 3 / BATCHES_PER_ROUND;
    private static final int CONCURRENT_GRANTS = 100;

    /** Lower IDs are reserved for other tests. */
    private static final long FIRST_LEASE_ID = 1_000_000;

    private final Channel channel;
    private final AtomicLong renewalCount = new AtomicLong();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private final Thread renewalThread =
            Thread.ofPlatform().daemon().unstarted(this::runRenewalLoop);
    private volatile int grantedCount;
    private volatile boolean closed;

    LeaseLoad(Channel channel) {
        this.channel = channel;
        renewalThread.start();
    }

    /** Grants leases up to the given total; the earlier ones are renewed meanwhile. */
    void grant(int total) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            while (grantedCount < total) {
                List<Future<?>> grants = new ArrayList<>();
                for (int i = grantedCount;
                        i < Math.min(total, grantedCount + CONCURRENT_GRANTS);
                        i++) {
                    long id = FIRST_LEASE_ID + i;
                    grants.add(threads.submit(() -> grant(id, "kept/" + id)));
                }
                for (Future<?> grant : grants) grant.get();
                grantedCount += grants.size();
            }
        }
    }

    private void grant(long id, String key) {
        var request = LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build();
        long lease = LeaseGrpc.newBlockingStub(channel).leaseGrant(request).getID();
        KVGrpc.newBlockingStub(channel)
                .put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setLease(lease)
                                .build());
    }

    /** Waits until as many renewals have succeeded as there are leases. */
    void awaitRenewalRound() {
        long target = renewalCount.get() + grantedCount;
        await(() -> renewalCount.get() >= target);
    }

    /**
     * Grants a lease that is not renewed, waits until it expires, and asserts that all renewed
     * leases are still alive.
     */
    void assertAllOutliveTheirTtl() {
        grant(0, "idle/key");
        await(() -> {
            LockSupport.parkNanos(BATCH_INTERVAL_NANOS);
            return countKeysUnder("idle") == 0;
        });
        assertEquals(grantedCount, countKeysUnder("kept"), "number of live leases");
    }

    private long countKeysUnder(String prefix) {
        var range =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix + "/"))
                        .setRangeEnd(ByteString.copyFromUtf8(prefix + "0"))
                        .setCountOnly(true);
        return KVGrpc.newBlockingStub(channel).range(range.build()).getCount();
    }

    private void await(BooleanSupplier condition) {
        Wait.until(
                () -> failure.isDone() || condition.getAsBoolean(),
                () -> "; " + renewalCount + " renewals succeeded");
        failure.getNow(null);
    }

    private void runRenewalLoop() {
        KeepAliveStream stream = new KeepAliveStream();
        long nextBatchNanos = System.nanoTime();
        for (int batch = 0; !closed; batch = (batch + 1) % BATCHES_PER_ROUND) {
            if (stream.broken) stream = new KeepAliveStream();
            for (int i = batch; i < grantedCount; i += BATCHES_PER_ROUND) {
                stream.send(FIRST_LEASE_ID + i);
            }
            nextBatchNanos += BATCH_INTERVAL_NANOS;
            LockSupport.parkNanos(nextBatchNanos - System.nanoTime());
        }
        stream.requests.onCompleted();
    }

    @Override
    public void close() {
        closed = true;
        System.out.println(grantedCount + " leases, " + renewalCount + " renewals");
    }

    private final class KeepAliveStream implements StreamObserver<LeaseKeepAliveResponse> {
        private final Queue<Long> pendingLeaseIds = new ConcurrentLinkedQueue<>();
        private final StreamObserver<LeaseKeepAliveRequest> requests =
                LeaseGrpc.newStub(channel).leaseKeepAlive(this);
        private volatile boolean broken;

        void send(long id) {
            pendingLeaseIds.add(id);
            requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            long expectedLeaseId = pendingLeaseIds.remove();
            if (response.getID() == expectedLeaseId && response.getTTL() == TTL_SECONDS) {
                renewalCount.incrementAndGet();
            } else {
                failure.completeExceptionally(
                        new AssertionError(
                                "the renewal of " + expectedLeaseId + " got " + response));
            }
        }

        @Override
        public void onError(Throwable error) {
            broken = true;
            if (Status.fromThrowable(error).getCode() != Status.Code.UNAVAILABLE) {
                failure.completeExceptionally(error);
            }
        }

        @Override
        public void onCompleted() {
            broken = true;
        }
    }
}
