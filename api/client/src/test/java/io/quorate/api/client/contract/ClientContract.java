package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.ElectionClient;
import io.quorate.api.client.HistoryChangedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Tests errors, watches, leases, and the locks and elections on leases of the caller. */
public abstract class ClientContract extends ContractBase {
    protected ClientContract(TestServer server) {
        super(server);
    }

    private ByteString lock(Client caller, long lease) {
        return caller.locks().lock(Keys.of(name), lease).getKey();
    }

    // ---- Errors

    @Test
    void rejectedWriteHasCertainlyFailed() {
        var failure = assertThrows(RequestFailedException.class, () -> client.kv().put("", "v"));
        assertEquals(Status.Code.INVALID_ARGUMENT, failure.getStatus().getCode());
        assertThrows(
                RequestFailedException.class, () -> client.kv().put(name, "v".repeat(3 << 20)));
    }

    @Test
    void writeThatReachesNoMemberHasCertainlyFailed() {
        TcpProxy proxy = newProxy();
        proxy.refuse();
        var config = config().endpoints(proxy.endpoint()).callTimeout(Duration.ofMillis(100));
        Client victim = closeLater(Client.connect(config.build()));
        assertThrows(RequestFailedException.class, () -> victim.kv().put(name, "v"));
    }

    @Test
    void writeWhoseResponseIsLostHasAnUnknownOutcomeAndIsNotRepeated() {
        TcpProxy proxy = newProxy();
        Client victim = connect(proxy, config());
        proxy.responses().block();
        var put = fork(() -> victim.kv().put(name, "v"));
        Wait.until(() -> other.kv().get(name).isPresent());
        proxy.resetConnections();
        proxy.responses().heal();

        put.failure(OutcomeUnknownException.class);
        assertEquals(1, victim.kv().get(name).orElseThrow().getVersion());
    }

    @Test
    void writeWhoseResponseIsTooLargeHasAnUnknownOutcome() {
        other.kv().put(name, "v".repeat(1_000));
        Client limited = connect(config().maxReceiveBytes(500));
        var put = PutRequest.newBuilder().setKey(Keys.of(name)).setPrevKv(true).build();
        assertThrows(OutcomeUnknownException.class, () -> limited.kv().put(put));
        assertEquals(2, other.kv().get(name).orElseThrow().getVersion());
    }

    @Test
    void compactedRevisionHasOneTypeForReadsAndWatches() {
        long revision = client.kv().put(name, "v").getHeader().getRevision();
        compact();
        var read = RangeRequest.newBuilder().setKey(Keys.of(name)).setRevision(revision);
        assertThrows(CompactedException.class, () -> client.kv().range(read.build()));
        var request =
                WatchCreateRequest.newBuilder().setKey(Keys.of(name)).setStartRevision(revision);
        try (Watch watch = client.watch(request.build())) {
            assertEquals(
                    revision + 2,
                    assertThrows(CompactedException.class, watch::next).compactRevision());
        }
    }

    @Test
    void missingLeaseHasOneTypeEverywhere() {
        long lease = grant();
        other.leases().revoke(lease);
        var put = PutRequest.newBuilder().setKey(Keys.of(name)).setLease(lease).build();
        assertThrows(LeaseNotFoundException.class, () -> client.kv().put(put));
        assertThrows(LeaseNotFoundException.class, () -> client.leases().keepAlive(lease));
        assertThrows(LeaseNotFoundException.class, () -> client.leases().keepAliveOnce(lease));
        assertThrows(LeaseNotFoundException.class, () -> client.leases().revoke(lease));
        assertThrows(LeaseNotFoundException.class, () -> lock(client, lease));
        var async =
                fork(() -> client.callAsync(KVGrpc.getPutMethod(), put).handle((ok, e) -> e).get());
        assertInstanceOf(LeaseNotFoundException.class, assertDoesNotThrow(async::get));
    }

    // ---- Watches

    @Test
    void idleWatchResumesAfterACompactionOfOtherKeys() throws Exception {
        TcpProxy proxy = newProxy();
        Watch watch = closeLater(connect(proxy, config()).watch(name));
        var event = fork(() -> watch.next().orElseThrow().getEvents(0));
        compact();
        long revision = other.kv().scan(name).revision();
        Wait.until(() -> watch.nextRevision() > revision);

        proxy.resetConnections();
        other.kv().put(name, "v");

        assertEquals(Keys.of("v"), event.get().getKv().getValue());
    }

    @ParameterizedTest
    @CsvSource({"first, revision has gone back", "second, cluster ID has changed"})
    void watchFailsIfTheClusterIsReplaced(String token, String message) throws Exception {
        replaceCluster("first");
        client.kv().put(name, "old");
        try (Watch watch = client.watch(name)) {
            replaceCluster(token);
            var failure = assertThrows(HistoryChangedException.class, watch::next);
            assertTrue(failure.getMessage().contains(message), failure::getMessage);
        }
    }

    // ---- Leases

    @Test
    void holderLearnsOfTheLossBeforeItsSuccessorGetsTheLock() throws Exception {
        TcpProxy proxy = newProxy();
        Client holder = connect(proxy, config());
        long lease = other.leases().grant(4).getID();
        lock(other, lease);
        proxy.responses().delay(Duration.ofSeconds(1));
        LeaseKeepAlive keepAlive = holder.leases().keepAlive(lease);
        proxy.requests().block();

        lock(other, grant());

        assertFalse(keepAlive.isAlive());
        assertTrue(keepAlive.completion().isCompletedExceptionally());
    }

    @Test
    void closingTheClientIsALoss() {
        LeaseKeepAlive keepAlive = client.leases().keepAlive(grant());
        CompletableFuture<Void> completion = keepAlive.completion();
        client.close();
        assertFalse(keepAlive.isAlive());
        assertInstanceOf(
                RequestFailedException.class,
                assertThrows(ExecutionException.class, completion::get).getCause());
    }

    @Test
    void blockedCallbacksStopNoRenewalAndNoReportOfALoss() throws Exception {
        var gate = new CompletableFuture<Void>();
        closeLater(() -> gate.complete(null));
        var blocked = new Semaphore(0);
        Runnable block =
                () -> {
                    blocked.release();
                    gate.join();
                };
        int count = 20;
        for (int i = 0; i < count; i++) {
            long lease = grant();
            var unused =
                    client.leases()
                            .keepAlive(lease, response -> block.run())
                            .completion()
                            .whenComplete((ok, e) -> block.run());
            client.leases().revoke(lease);
        }
        blocked.acquire(2 * count);

        var renewals = new Semaphore(0);
        long lease = client.leases().grant(6).getID();
        LeaseKeepAlive keepAlive = client.leases().keepAlive(lease, response -> renewals.release());
        var first = keepAlive.completion().whenComplete((ok, e) -> block.run());
        CompletableFuture<Void> second = keepAlive.completion();
        renewals.acquire(2);
        client.leases().revoke(lease);
        assertThrows(ExecutionException.class, second::get);
        assertFalse(first.isDone());
    }

    @Test
    void forbiddenLeaseDoesNotEndTheOthers() throws Exception {
        other.call(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName("app").setPassword("pw").build());
        enableAuth();
        Client app = connect(config().credentials("app", "pw"));
        LeaseKeepAlive own = app.leases().keepAlive(grant());
        long foreign = grant();
        lock(other, foreign);

        var failure =
                assertThrows(RequestFailedException.class, () -> app.leases().keepAlive(foreign));

        assertEquals(Status.Code.PERMISSION_DENIED, failure.getStatus().getCode());
        assertTrue(own.isAlive());
    }

    // ---- Locks and elections

    @Test
    void lockAndTheLockServiceExcludeEachOther() throws Exception {
        long lease = grant();
        ByteString held = lock(client, lease);
        assertEquals(name + "/" + Long.toHexString(lease), held.toStringUtf8());
        var request = LockRequest.newBuilder().setName(Keys.of(name)).setLease(grant()).build();
        var service = other.callAsync(LockGrpc.getLockMethod(), request);
        awaitQueue(2);
        var third = fork(() -> lock(client, grant()));
        awaitQueue(3);
        assertFalse(service.isDone());

        client.locks().unlock(held);
        ByteString second = service.get().getKey();
        assertFalse(third.result().isDone());
        client.locks().unlock(second);
        third.get();
    }

    @Test
    void secondLockWithTheSameLeaseWaitsForTheFirst() throws Exception {
        long lease = grant();
        ByteString first = lock(client, lease);
        var second = forkWaiter(() -> lock(client, lease));
        assertFalse(second.result().isDone());
        client.locks().unlock(first);
        assertEquals(second.get(), awaitQueue(1).getFirst().getKey());
    }

    @Test
    void interruptAtAnyTimeLeavesNoLockHeld() throws Exception {
        long lease = grant();
        for (int i = 0; i < 100; i++) {
            var attempt = fork(() -> lock(client, lease));
            for (long start = System.nanoTime(); System.nanoTime() - start < i * 30_000L; ) {
                Thread.onSpinWait();
            }
            attempt.thread().interrupt();
            try {
                client.locks().unlock(attempt.get());
            } catch (ExecutionException e) {
                assertEquals(Status.Code.CANCELLED, Status.fromThrowable(e).getCode());
            }
            awaitQueue(0);
        }
    }

    @Test
    void releasesWorkOnAnInterruptedThread() throws Exception {
        long lease = grant();
        List<Runnable> releases = new ArrayList<>();
        ByteString key = lock(client, lease);
        releases.add(() -> client.locks().unlock(key));
        var leader =
                client.elections().campaign(Keys.of(name + "-election"), lease, key).getLeader();
        releases.add(() -> client.elections().resign(leader));
        long revoked = grant();
        client.locks().lock(Keys.of(name + "-revoked"), revoked);
        releases.add(() -> client.leases().revoke(revoked));

        for (Runnable release : releases) {
            int keys = other.kv().prefix(name).size();
            assertTrue(
                    fork(
                                    () -> {
                                        Thread.currentThread().interrupt();
                                        release.run();
                                        return Thread.interrupted();
                                    })
                            .get());
            assertEquals(keys - 1, other.kv().prefix(name).size());
        }
    }

    @Test
    void waiterKeepsItsPlaceThroughAnOutageAndACompaction() throws Exception {
        TcpProxy proxy = newProxy();
        Client waiter = connect(proxy, config().retryTimeout(Duration.ZERO));
        ByteString held = lock(other, grant());
        var waiting = fork(() -> lock(waiter, grant()));
        KeyValue place = awaitQueue(2).getLast();

        startOutage(proxy);
        other.locks().unlock(held);
        compact();
        proxy.listen();

        assertEquals(place.getKey(), waiting.get());
        assertEquals(List.of(place), awaitQueue(1));
    }

    @Test
    void waiterFailsWhenItsLeaseEnds() {
        lock(other, grant());
        long lease = grant();
        var waiting = fork(() -> client.elections().campaign(Keys.of(name), lease, Keys.of("v")));
        awaitQueue(2);
        other.leases().revoke(lease);
        waiting.failure(LeaseNotFoundException.class);
    }

    @Test
    void waiterWhoseKeyWasDeletedNeverWins() {
        lock(other, grant());
        var waiting = fork(() -> lock(client, grant()));
        awaitQueue(2);
        ByteString prefix = Keys.of(name + "/");
        other.kv()
                .delete(
                        DeleteRangeRequest.newBuilder()
                                .setKey(prefix)
                                .setRangeEnd(Keys.prefixEnd(prefix))
                                .build());
        assertEquals(
                Status.Code.ABORTED,
                waiting.failure(RequestFailedException.class).getStatus().getCode());
    }

    @Test
    void lostResponseIsAdoptedAndALateWriteIsDeleted() throws Exception {
        TcpProxy proxy = newProxy();
        Client victim = connect(proxy, config());
        long lease = grant();
        proxy.responses().block();
        var locking = fork(() -> lock(victim, lease));
        KeyValue written = awaitQueue(1).getFirst();
        proxy.resetConnections();
        proxy.responses().heal();
        assertEquals(written.getKey(), locking.get());
        assertEquals(List.of(written), awaitQueue(1));
        victim.locks().unlock(written.getKey());

        // This is what a frozen member does with the lost attempt when it wakes up.
        other.kv().put(PutRequest.newBuilder().setKey(written.getKey()).setLease(lease).build());
        awaitQueue(0);
        assertNotEquals(written.getKey(), lock(victim, lease));
    }

    @Test
    void waiterWhoseLeaseWasReportedLostDoesNotWin() {
        TcpProxy proxy = newProxy();
        Client waiter = connect(proxy, config());
        ByteString held = lock(other, grant());
        long lease = other.leases().grant(4).getID();
        // The lease outlives the report, as it does when the cluster has had no quorum.
        other.leases().keepAlive(lease);
        LeaseKeepAlive keepAlive = waiter.leases().keepAlive(lease);
        var waiting = fork(() -> lock(waiter, lease));
        awaitQueue(2);

        startOutage(proxy);
        Wait.until(() -> !keepAlive.isAlive());
        other.locks().unlock(held);
        proxy.listen();

        waiting.failure(RequestFailedException.class);
        awaitQueue(0);
    }

    @Test
    void observerContinuesAfterAnOutageAndACompaction() {
        TcpProxy proxy = newProxy();
        ElectionClient elections = other.elections();
        var first = elections.campaign(Keys.of(name), grant(), Keys.of("a")).getLeader();
        try (var leaders = connect(proxy, config()).elections().observe(Keys.of(name))) {
            Supplier<String> next =
                    () -> leaders.next().orElseThrow().getKv().getValue().toStringUtf8();
            assertEquals("a", next.get());
            proxy.resetConnections();
            elections.proclaim(first, Keys.of("b"));
            assertEquals("b", next.get());

            startOutage(proxy);
            elections.resign(first);
            assertThrows(
                    RequestFailedException.class, () -> elections.proclaim(first, Keys.of("late")));
            elections.campaign(Keys.of(name), grant(), Keys.of("c"));
            compact();
            proxy.listen();
            assertEquals("c", next.get());
        }
    }

    @Test
    void repeatedResignationLeavesTheNextTermAlone() {
        long lease = grant();
        var first = client.elections().campaign(Keys.of(name), lease, Keys.of("1")).getLeader();
        client.elections().resign(first);
        var second = client.elections().campaign(Keys.of(name), lease, Keys.of("2")).getLeader();
        client.elections().resign(first);
        assertEquals(
                second.getRev(),
                other.elections().leader(Keys.of(name)).getKv().getCreateRevision());
    }

    @Test
    void standbyOutlivesItsTokens() throws Exception {
        enableAuth();
        List<ByteString> ahead = new ArrayList<>(List.of(lock(other, grant())));
        var next = fork(() -> lock(other, grant()));
        ahead.add(awaitQueue(2).getLast().getKey());
        var standby = fork(() -> client.elections().campaign(Keys.of(name), grant(), Keys.of("v")));
        awaitQueue(3);

        // Each deletion makes the standby read the queue again.
        for (ByteString key : ahead.reversed()) {
            awaitTokenExpiry();
            other.locks().unlock(key);
        }

        assertEquals(standby.get().getLeader().getKey(), awaitQueue(1).getFirst().getKey());
        next.failure(RequestFailedException.class);
    }
}
