package io.quorate.engine.service.v3.concurrency;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Tests the Lock service through a gRPC client. */
class LockServiceTest {
    @AutoClose private final V3Server server = new V3Server();
    private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);
    private final LockGrpc.LockFutureStub locks = LockGrpc.newFutureStub(server.channel);

    @Test
    @Tag("LK-01")
    @Tag("LK-02")
    void freeLockIsAcquiredImmediately() {
        grantLease(0x7b);
        LockResponse lockResponse = getResult(lock("n", 0x7b));
        assertEquals("n/7b", lockResponse.getKey().toStringUtf8());
        assertEquals(2, lockResponse.getHeader().getRevision());
        assertEquals(server.node.cluster().memberId(), lockResponse.getHeader().getMemberId());
        var kv = server.kv.range(get("n/7b")).getKvs(0);
        assertEquals(0x7b, kv.getLease());
        assertEquals(ByteString.EMPTY, kv.getValue());
        // Locking again with the same lease returns the same key.
        LockResponse secondLock = getResult(lock("n", 0x7b));
        assertEquals(lockResponse.getKey(), secondLock.getKey());
        assertEquals(2, secondLock.getHeader().getRevision());
        grantLease(-5);
        assertEquals("m/-5", getResult(lock("m", -5)).getKey().toStringUtf8());
    }

    @Test
    @Tag("LK-01")
    void lockWithoutLeaseGetsSixtySecondLease() {
        String key = getResult(lock("n", 0)).getKey().toStringUtf8();
        long lease = Long.parseLong(key.substring("n/".length()), 16);
        assertEquals(
                60,
                leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                        .getGrantedTTL());
    }

    @Test
    @Tag("LK-03")
    @Tag("LK-04")
    void waitersAcquireLockInCreateRevisionOrder() {
        List<ListenableFuture<LockResponse>> pendingLocks = new ArrayList<>();
        grantLease(1);
        getResult(lock("n", 1));
        for (int lease = 2; lease <= 6; lease++) {
            grantLease(lease);
            pendingLocks.add(lock("n", lease));
            // A waiter's position is fixed once its key exists.
            awaitKeyCount(lease);
        }
        for (int lease = 1; lease <= 5; lease++) {
            ListenableFuture<LockResponse> next = pendingLocks.get(lease - 1);
            assertFalse(next.isDone());
            unlock("n/" + lease);
            assertEquals("n/" + (lease + 1), getResult(next).getKey().toStringUtf8());
            for (int later = lease; later < 5; later++) {
                assertFalse(pendingLocks.get(later).isDone());
            }
        }
        unlock("n/6");
        unlock("n/6");
        assertEquals(0, server.kv.range(getAll()).getCount());
    }

    @Test
    @Tag("LK-03")
    void waitsForKeyCreatedByClientLibrary() {
        server.kv.put(put("n/other-client", ""));
        grantLease(2);
        ListenableFuture<LockResponse> pendingLock = lock("n", 2);
        awaitKeyCount(2);
        assertFalse(pendingLock.isDone());
        // Only a delete releases the lock; a put does not.
        server.kv.put(put("n/other-client", "again"));
        server.kv.deleteRange(TestRequests.delete("n/other-client"));
        assertEquals("n/2", getResult(pendingLock).getKey().toStringUtf8());
    }

    @Test
    @Tag("LK-05")
    @Tag("T14")
    void waiterWithRevokedLeaseFails() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> pendingLock = lock("n", 2);
        awaitKeyCount(2);
        revokeLease(2);
        assertRejected(
                Status.Code.UNKNOWN, "mutex: session is expired", () -> getResult(pendingLock));
        unlock("n/1");
        assertEquals(0, server.kv.range(getAll()).getCount());
    }

    @Test
    void retrySurvivesTheCleanupOfItsFirstCall() {
        ListenableFuture<LockResponse> first = waitForHeldLock();
        long created = server.kv.range(get("n/2")).getKvs(0).getCreateRevision();
        ListenableFuture<LockResponse> retry = retryWait();

        first.cancel(true);
        awaitWaiters(server, 1);
        unlock("n/1");

        assertEquals("n/2", getResult(retry).getKey().toStringUtf8());
        assertEquals(created, server.kv.range(get("n/2")).getKvs(0).getCreateRevision());
    }

    /** The first call's member was cut off, and gets its cleanup through only after the retry. */
    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "false, true"})
    void lateCleanupKeepsLockOfRetry(boolean retryWaits, boolean compacted) {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        LockQueue firstCall = newCall();
        LockQueue.Entry entry = firstCall.join(bytes("n").toByteArray(), 2, new byte[0]);
        if (!retryWaits) unlock("n/1");
        if (compacted) server.kv.compact(CompactionRequest.newBuilder().setRevision(4).build());
        ListenableFuture<LockResponse> retry = lock("n", 2);
        if (retryWaits) {
            awaitWaiters(server, 1);
            unlock("n/1");
        }
        getResult(retry);

        firstCall.leave(entry, new RuntimeException());

        assertEquals(1, server.kv.range(get("n/2")).getCount());
    }

    @Test
    void lateCleanupKeepsLockOfCallThatJoinedEarlier() {
        ListenableFuture<LockResponse> waiter = waitForHeldLock();
        LockQueue delayedCall = newCall();
        LockQueue.Entry entry =
                delayedCall.takeOver(
                        delayedCall.join(bytes("n").toByteArray(), 2, new byte[0]), new byte[0]);
        unlock("n/1");
        getResult(waiter);

        delayedCall.leave(entry, new RuntimeException());

        assertEquals(1, server.kv.range(get("n/2")).getCount());
    }

    @Test
    void keyIsDeletedWhenCallAndItsRetryAreCancelled() {
        ListenableFuture<LockResponse> first = waitForHeldLock();
        ListenableFuture<LockResponse> retry = retryWait();
        first.cancel(true);
        retry.cancel(true);
        awaitKeyCount(1);
    }

    private LockQueue newCall() {
        var node = server.node.api();
        return new LockQueue(
                node.kv(), node.leases(), node.watches(), 128, server.pipeline.beginInternal());
    }

    @Test
    void waiterLeavesWhenGracePeriodIsOver() {
        ListenableFuture<LockResponse> waiter = waitForHeldLock();
        server.pipeline.enter(ShutdownPhase.GRACE_PERIOD_OVER);
        assertStopped(waiter);
        assertEquals(1, countLockKeys(server));
    }

    @Test
    void lockIsGrantedDuringGracePeriod() {
        grantLease(1);
        server.pipeline.enter(ShutdownPhase.DRAINING);
        assertEquals("n/1", getResult(lock("n", 1)).getKey().toStringUtf8());
    }

    @Test
    void callAfterGracePeriodKeepsTheKeyOfItsRetry() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        server.pipeline.enter(ShutdownPhase.GRACE_PERIOD_OVER);
        // The retry has overtaken the call through another member.
        server.kv.put(put("n/2", "").toBuilder().setLease(2).build());

        assertStopped(lock("n", 2));

        assertEquals(2, countLockKeys(server));
    }

    static void assertStopped(ListenableFuture<?> call) {
        assertRejected(
                Status.Code.UNAVAILABLE, "etcdserver: server stopped", () -> getResult(call));
    }

    @Test
    void retryWithRevokedLeaseFails() {
        var _ = waitForHeldLock();
        ListenableFuture<LockResponse> retry = retryWait();
        revokeLease(2);
        assertRejected(Status.Code.UNKNOWN, "mutex: session is expired", () -> getResult(retry));
    }

    /** Each waiter watches its own key and that of its predecessor. */
    static void awaitWaiters(V3Server server, int count) {
        String sample = "etcd_debugging_mvcc_watcher_total " + 2 * count;
        Wait.until(() -> server.metricsText().lines().anyMatch(sample::equals));
    }

    private ListenableFuture<LockResponse> waitForHeldLock() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> waiter = lock("n", 2);
        awaitKeyCount(2);
        return waiter;
    }

    /** Returns once the call has found the key of {@link #waitForHeldLock}. */
    private ListenableFuture<LockResponse> retryWait() {
        ListenableFuture<LockResponse> retry = lock("n", 2);
        awaitWaiters(server, 2);
        return retry;
    }

    @Test
    @Tag("T14")
    void recreatedKeyDoesNotRestoreWaiter() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> pendingLock = lock("n", 2);
        awaitKeyCount(2);
        server.kv.txn(
                TestRequests.txnOf(
                        op(TestRequests.delete("n/2")),
                        op(TestRequests.delete("n/1")),
                        op(put("n/3", ""))));
        server.kv.put(put("n/2", ""));
        assertRejected(
                Status.Code.UNKNOWN, "mutex: session is expired", () -> getResult(pendingLock));
    }

    @Test
    @Tag("T14")
    @Tag("SE-02")
    void createRevisionIsFencingToken() {
        grantLease(1);
        grantLease(2);
        String key = getResult(lock("n", 1)).getKey().toStringUtf8();
        long fencingToken = server.kv.range(get(key)).getKvs(0).getCreateRevision();
        assertTrue(server.kv.txn(fencedTxn(key, fencingToken, put("data", "1"))).getSucceeded());
        revokeLease(1);
        getResult(lock("n", 2));
        assertFalse(server.kv.txn(fencedTxn(key, fencingToken, put("data", "2"))).getSucceeded());
        grantLease(1);
        ListenableFuture<LockResponse> secondLock = lock("n", 1);
        awaitKeyCount(2);
        assertFalse(server.kv.txn(fencedTxn(key, fencingToken, put("data", "3"))).getSucceeded());
        unlock("n/2");
        getResult(secondLock);
        assertFalse(server.kv.txn(fencedTxn(key, fencingToken, put("data", "4"))).getSucceeded());
        assertEquals("1", server.kv.range(get("data")).getKvs(0).getValue().toStringUtf8());
    }

    @Test
    @Tag("LK-05")
    void cancelledWaiterDeletesItsKey() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> pendingLock = lock("n", 2);
        awaitKeyCount(2);
        pendingLock.cancel(true);
        awaitKeyCount(1);
        assertEquals("n/1", server.kv.range(getAll()).getKvs(0).getKey().toStringUtf8());
        Wait.until(() -> server.node.state().watches().watcherCount() == 0);
    }

    @Test
    @Tag("LK-05")
    void lockPassesToNextWaiterWhenHolderLeaseExpires() {
        server.awaitLessor();
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(60).build());
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> waiter = lock("n", 2);
        awaitWaiters(server, 1);
        server.advanceClock(Duration.ofSeconds(60));
        assertEquals("n/2", getResult(waiter).getKey().toStringUtf8());
    }

    @Test
    @Tag("LK-01")
    @Tag("ER-64")
    void kvAndLeaseErrorsAreReportedWithCodeUnknown() {
        assertRejected(
                Status.Code.UNKNOWN,
                "etcdserver: requested lease not found",
                () -> getResult(lock("n", 99)));
        assertRejected(Status.Code.UNKNOWN, "etcdserver: key is not provided", () -> unlock(""));
    }

    /** A waiter must read the lock queue again if its watch is canceled by a compaction. */
    @Test
    @Tag("LK-03")
    void waiterAcquiresLockAfterCompaction() {
        grantLease(1);
        grantLease(2);
        getResult(lock("n", 1));
        ListenableFuture<LockResponse> pendingLock = lock("n", 2);
        awaitKeyCount(2);
        server.kv.put(put("other", "1"));
        server.kv.compact(CompactionRequest.newBuilder().setRevision(4).build());
        unlock("n/1");
        assertEquals("n/2", getResult(pendingLock).getKey().toStringUtf8());
    }

    private void awaitKeyCount(int count) {
        Wait.until(() -> countLockKeys(server) == count);
    }

    private static long countLockKeys(V3Server server) {
        return server.kv
                .range(
                        getAll().toBuilder()
                                .setKey(bytes("n/"))
                                .setRangeEnd(bytes("n0"))
                                .setCountOnly(true)
                                .build())
                .getCount();
    }

    private static TxnRequest fencedTxn(
            String key, long createRevision, io.quorate.api.proto.PutRequest put) {
        return TestRequests.txnOf(op(put)).toBuilder()
                .addCompare(
                        Compare.newBuilder()
                                .setKey(bytes(key))
                                .setTarget(Compare.CompareTarget.CREATE)
                                .setResult(Compare.CompareResult.EQUAL)
                                .setCreateRevision(createRevision))
                .build();
    }

    private void grantLease(long id) {
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    }

    private void revokeLease(long id) {
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    private ListenableFuture<LockResponse> lock(String name, long lease) {
        return locks.lock(LockRequest.newBuilder().setName(bytes(name)).setLease(lease).build());
    }

    private void unlock(String key) {
        getResult(locks.unlock(UnlockRequest.newBuilder().setKey(bytes(key)).build()));
    }

    static <T> T getResult(ListenableFuture<T> future) {
        try {
            return future.get(60, TimeUnit.SECONDS);
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("no response", e);
        } catch (ExecutionException e) {
            throw assertThrows(
                    StatusRuntimeException.class,
                    () -> {
                        throw e.getCause();
                    });
        }
    }
}
