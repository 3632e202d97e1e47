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
import io.quorate.e2e.framework.Cluster;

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
 * Leases with one key each, all renewed on one stream three times per TTL, as etcd's clients do. A
 * stream that fails with UNAVAILABLE is reopened; any other error, a response out of order and a
 * lost lease fail the test.
 */
final class LeaseLoad implements AutoCloseable {
    private static final long TTL_SECONDS = 10;
    private static final int SLICES = 32;
    private static final long SLICE_NANOS = TimeUnit.SECONDS.toNanos(TTL_SECONDS) / 3 / SLICES;
    private static final int CONCURRENT_GRANTS = 100;

    /** Lower IDs are reserved for other tests. */
    private static final long FIRST_ID = 1_000_000;

    private final Channel channel;
    private final AtomicLong renewalCount = new AtomicLong();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private final Thread renewer = Thread.ofPlatform().daemon().unstarted(this::runRenewalLoop);
    private volatile int grantedCount;
    private volatile boolean closed;

    LeaseLoad(Channel channel) {
        this.channel = channel;
        renewer.start();
    }

    /** Grants leases up to the given total; the earlier ones are renewed meanwhile. */
    void grant(int total) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            while (grantedCount < total) {
                List<Future<?>> grants = new ArrayList<>();
                for (int i = grantedCount;
                        i < Math.min(total, grantedCount + CONCURRENT_GRANTS);
                        i++) {
                    long id = FIRST_ID + i;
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
    void awaitRound() {
        long target = renewalCount.get() + grantedCount;
        await(() -> renewalCount.get() >= target);
    }

    /** Grants a lease that is not renewed, waits until it expires, and checks all the others. */
    void assertAllOutliveTheirTtl() {
        grant(0, "idle/key");
        await(() -> {
            LockSupport.parkNanos(SLICE_NANOS);
            return countKeysUnder("idle") == 0;
        });
        assertEquals(grantedCount, countKeysUnder("kept"), "leases that are alive");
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
        Cluster.await(
                () -> failure.isDone() || condition.getAsBoolean(),
                () -> "; " + renewalCount + " renewals succeeded");
        failure.getNow(null);
    }

    private void runRenewalLoop() {
        KeepAliveStream stream = new KeepAliveStream();
        long due = System.nanoTime();
        for (int slice = 0; !closed; slice = (slice + 1) % SLICES) {
            if (stream.broken) stream = new KeepAliveStream();
            for (int i = slice; i < grantedCount; i += SLICES) stream.send(FIRST_ID + i);
            due += SLICE_NANOS;
            LockSupport.parkNanos(due - System.nanoTime());
        }
        stream.requests.onCompleted();
    }

    @Override
    public void close() {
        closed = true;
        System.out.println(grantedCount + " leases, " + renewalCount + " renewals");
    }

    private final class KeepAliveStream implements StreamObserver<LeaseKeepAliveResponse> {
        private final Queue<Long> pending = new ConcurrentLinkedQueue<>();
        private final StreamObserver<LeaseKeepAliveRequest> requests =
                LeaseGrpc.newStub(channel).leaseKeepAlive(this);
        private volatile boolean broken;

        void send(long id) {
            pending.add(id);
            requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            long expected = pending.remove();
            if (response.getID() == expected && response.getTTL() == TTL_SECONDS) {
                renewalCount.incrementAndGet();
            } else {
                failure.completeExceptionally(
                        new AssertionError("the renewal of " + expected + " got " + response));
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
