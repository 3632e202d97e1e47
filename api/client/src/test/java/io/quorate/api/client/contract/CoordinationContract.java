package io.quorate.api.client.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.FixedLock;
import io.quorate.api.client.HistoryChangedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaderObserver;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.LockTimeoutException;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.Registration;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Session;
import io.quorate.api.client.Txn;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests sessions, locks, elections and registrations. */
public abstract class CoordinationContract extends ContractBase {
    /** The TTL of a session that a test lets expire. */
    private static final Duration SHORT_TTL = Duration.ofSeconds(2);

    protected CoordinationContract(TestServer server) {
        super(server);
    }

    private static CountDownLatch lossOf(FencedLock lock) {
        var lost = new CountDownLatch(1);
        lock.onLoss(lost::countDown);
        return lost;
    }

    /** Returns a task that reports its start and its interrupt. */
    private static Election.Task reporting(BlockingQueue<String> events, String candidate) {
        return term -> {
            events.add(candidate + " leads");
            try {
                new CountDownLatch(1).await();
            } finally {
                events.add(candidate + (term.isHeld() ? " stops too early" : " stops"));
            }
        };
    }

    private void deleteKey(KeyValue kv) {
        assertTrue(other.kv().delete(kv.getKey().toStringUtf8()));
    }

    // ---- Locks

    @Test
    void fixedLockExcludesOthersThroughEachNewLifetime() {
        FixedLock lock = client.locks().tryLockFor(name, Duration.ofHours(1)).orElseThrow();
        assertTrue(lock.holdFor(Duration.ofHours(2)));

        assertEquals(Optional.empty(), other.locks().tryLockFor(name, Duration.ofHours(1)));
        assertEquals(Optional.empty(), other.tryLock(name, Duration.ZERO));
        long lease = awaitQueue(1).getFirst().getLease();
        assertEquals(7200, other.leases().timeToLive(lease, false).getGrantedTTL(), 60);

        lock.close();
        assertFalse(lock.holdFor(Duration.ofHours(1)));
        other.tryLock(name, Duration.ZERO).orElseThrow().close();
    }

    @Test
    void fixedLockRejectsALifetimeThatExcludesNobody() {
        try (FixedLock lock = client.locks().tryLockFor(name, Duration.ofHours(1)).orElseThrow()) {
            for (Duration lifetime : List.of(Duration.ZERO, Duration.ofSeconds(-5))) {
                assertThrows(IllegalArgumentException.class, () -> lock.holdFor(lifetime));
                assertThrows(
                        IllegalArgumentException.class,
                        () -> other.locks().tryLockFor(name, lifetime));
            }
        }
    }

    @Test
    void closingAFixedLockKeepsTheDelayOfAnEarlierClose() {
        try (FixedLock lock = client.locks().tryLockFor(name, Duration.ofHours(2)).orElseThrow()) {
            lock.closeAfter(Duration.ofHours(1));
            assertFalse(lock.holdFor(Duration.ofHours(2)));
        }

        long lease = other.locks().list(name).getFirst().holder().leaseId();
        assertEquals(3600, other.leases().timeToLive(lease, false).getGrantedTTL(), 60);
    }

    @Test
    void newLifetimeOfAFixedLockDoesNotLetAWaiterIn() throws Exception {
        FixedLock lock = client.locks().tryLockFor(name, Duration.ofHours(1)).orElseThrow();
        Task<FencedLock> waiter = fork(() -> other.lock(name));
        List<KeyValue> queue = awaitQueue(2);

        var refusal =
                assertThrows(RequestFailedException.class, () -> lock.holdFor(Duration.ofHours(2)));

        assertEquals(Status.Code.ABORTED, refusal.getStatus().getCode());
        assertEquals(queue, awaitQueue(2));
        lock.close();
        waiter.get().close();
    }

    @Test
    void threadsOfOneClientGetTheLockInOrderWithRisingTokens() throws Exception {
        var order = new LinkedBlockingQueue<Integer>();
        List<Task<Long>> waiters = new ArrayList<>();
        FencedLock first = client.lock(name);
        for (int i = 0; i < 5; i++) {
            int position = i;
            waiters.add(
                    forkWaiter(() -> {
                        try (FencedLock lock = client.lock(name)) {
                            order.add(position);
                            return lock.fencingToken();
                        }
                    }));
        }
        assertEquals(List.of(), List.copyOf(order));
        awaitQueue(1);

        first.close();

        long token = first.fencingToken();
        for (Task<Long> waiter : waiters) {
            assertTrue(waiter.get() > token);
            token = waiter.get();
        }
        assertEquals(List.of(0, 1, 2, 3, 4), List.copyOf(order));
        awaitQueue(0);
    }

    @Test
    void clientsTakeTurnsWithOneRevisionForEachHandOver() throws Exception {
        var order = new LinkedBlockingQueue<Client>();
        List<Task<Long>> waiters = new ArrayList<>();
        FencedLock first = client.lock(name);
        for (Client caller : List.of(other, other, other, client, client)) {
            waiters.add(
                    forkWaiter(() -> {
                        try (FencedLock lock = caller.lock(name)) {
                            order.add(caller);
                            return lock.fencingToken();
                        }
                    }));
        }
        awaitQueue(2);
        long before = revision();

        first.close();

        for (Task<Long> waiter : waiters) waiter.get();
        assertEquals(List.of(other, client, other, client, other), List.copyOf(order));
        assertEquals(before + 6, revision());
    }

    @Test
    void threadThatWouldWaitForItselfFails() throws Exception {
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        try (FencedLock lock = client.lock(name)) {
            assertThrows(IllegalStateException.class, () -> client.lock(name));
            assertThrows(IllegalStateException.class, () -> session.lock(name));
            assertEquals(Optional.empty(), client.tryLock(name, Duration.ofMillis(10)));
            assertTrue(lock.isHeld());
        }
        client.lock(name).close();
    }

    @Test
    void borrowedLockFencesButDoesNotRelease() {
        FencedLock lock = client.lock(name);
        FencedLock borrowed = lock.borrow();
        borrowed.close();
        assertTrue(borrowed.txn().put(name, "v").commit().getSucceeded());
        lock.close();
        assertFalse(borrowed.isHeld());
    }

    @Test
    void refusedTryLockTakesNoPlaceInTheQueue() {
        try (FencedLock lock = other.lock(name)) {
            assertEquals(Optional.empty(), client.tryLock(name, Duration.ZERO));
            assertEquals(Optional.empty(), other.tryLock(name, Duration.ZERO));
            assertEquals(lock.fencingToken(), revision());
        }
    }

    @Test
    void waiterKeepsWaitingForTheKeysOfALaterPage() throws Exception {
        List<Session> sessions = new ArrayList<>();
        for (int i = 0; i < 70; i++) sessions.add(other.session(Duration.ofSeconds(LONG_TTL)));
        sessions.sort(Comparator.comparing(session -> Long.toHexString(session.leaseId())));
        for (Session session : sessions) {
            other.kv().put(name + "/" + Long.toHexString(session.leaseId()), "", session.leaseId());
        }
        var waiter = fork(() -> client.lock(name));
        awaitQueue(71);

        Session last = sessions.removeLast();
        sessions.forEach(Session::close);
        assertFalse(Wait.holdsWithin(Duration.ofMillis(500), waiter.result()::isDone));
        last.close();

        waiter.get().close();
    }

    @Test
    void fencedWriteAfterAnUnknownOutcomeDefeatsTheEarlierOne() {
        TcpProxy proxy = newProxy();
        FencedLock lock = connect(proxy, config()).lock(name);
        KeyValue key = awaitQueue(1).getFirst();
        proxy.requests().block();
        var first = fork(() -> lock.txn().put(name, "old").commit());
        Wait.until(() -> first.thread().getState() == Thread.State.WAITING);
        first.thread().interrupt();
        first.failure(OutcomeUnknownException.class);
        proxy.resetConnections();
        proxy.requests().heal();

        Wait.until(() -> isAcknowledged(lock.txn().put(name, "new")));

        // This is what a frozen member does with the first transaction when it wakes up.
        assertFalse(other.kv().txn().ifUnchanged(key).put(name, "old").commit().getSucceeded());
        assertTrue(lock.txn().ifValue(name, "new").commit().getSucceeded());
        lock.close();
        awaitQueue(0);
    }

    private static boolean isAcknowledged(Txn txn) {
        try {
            return txn.commit().getSucceeded();
        } catch (OutcomeUnknownException e) {
            return false;
        }
    }

    @Test
    void secondCloseAndLateTransactionsLeaveTheNextHolderAlone() {
        FencedLock first = client.lock(name);
        Txn late = first.txn().put(name, "late");
        first.close();
        try (FencedLock second = client.lock(name)) {
            first.close();
            assertThrows(LockLostException.class, late::commit);
            assertFalse(second.txn().ifPresent(name).commit().getSucceeded());
        }
    }

    @Test
    void nestedNamesAndDataDoNotBlockALock() throws Exception {
        FencedLock holder = other.lock(name);
        Txn data = other.kv().txn().put(name + "/17", "v").put(name + "/leased", "v", grant());
        for (int i = 0; i < 100; i++) data.put(name + "/data/" + i, "v");
        data.commit();
        try (FencedLock nested = client.lock(name + "/b")) {
            assertEquals(Optional.empty(), client.tryLock(name, Duration.ZERO));
            var waiter = fork(() -> client.lock(name));
            holder.close();
            waiter.get().close();
            client.tryLock(name, Duration.ZERO).orElseThrow().close();
            assertTrue(nested.isHeld());
        }
    }

    @Test
    void lockAndTheLockServiceExcludeEachOther() throws Exception {
        FencedLock first = client.lock(name);
        var request = LockRequest.newBuilder().setName(Keys.of(name)).setLease(grant()).build();
        var service = other.callAsync(LockGrpc.getLockMethod(), request);
        awaitQueue(2);
        assertFalse(service.isDone());
        first.close();
        ByteString key = service.get().getKey();
        assertThrows(LockTimeoutException.class, () -> client.lock(name, Duration.ofMillis(100)));
        other.locks().unlock(key);
        client.lock(name).close();
    }

    @Test
    void fencedWriteFailsEvenBeforeTheHolderKnowsOfTheLoss() {
        FencedLock lock = client.lock(name);
        other.leases().revoke(awaitQueue(1).getFirst().getLease());
        assertThrows(LockLostException.class, () -> lock.txn().put(name, "v").commit());
        assertFalse(lock.isHeld());
        assertEquals(Optional.empty(), other.kv().get(name));
        // The shared session is gone too, which the client may not know yet.
        client.lock(name).close();
    }

    @Test
    void holderReportsThatItsKeyWasDeleted() throws Exception {
        FencedLock lock = client.lock(name);
        deleteKey(awaitQueue(1).getFirst());
        lossOf(lock).await();
        assertFalse(lock.isHeld());
        assertThrows(LockLostException.class, lock::close);
    }

    @Test
    void keyThatWasWrittenAgainIsNotTheHolders() {
        FencedLock lock = client.lock(name);
        KeyValue key = awaitQueue(1).getFirst();
        deleteKey(key);
        other.kv().put(key.getKey().toStringUtf8(), "", key.getLease());
        assertThrows(LockLostException.class, () -> lock.txn().put(name, "v").commit());
        assertThrows(LockLostException.class, lock::close);
        awaitQueue(1);
    }

    @Test
    void holderStopsBeforeItsSuccessorStartsAndItsReleaseTouchesNothing() throws Exception {
        TcpProxy proxy = newProxy();
        FencedLock lock = connect(proxy, config().sessionTtl(Duration.ofSeconds(4))).lock(name);
        CountDownLatch lost = lossOf(lock);
        startOutage(proxy);

        try (FencedLock successor = other.lock(name)) {
            assertFalse(lock.isHeld());
            lost.await();
            assertThrows(LockLostException.class, lock::close);
            proxy.listen();
            assertTrue(successor.txn().put(name, "v").commit().getSucceeded());
        }
    }

    /** As after a pause, the holder sees the loss before any thread of the client does. */
    @Test
    void lossIsReportedToAHolderThatReleasesAtOnce() throws Exception {
        TcpProxy proxy = newProxy();
        FencedLock lock = connect(proxy, config().sessionTtl(Duration.ofSeconds(4))).lock(name);
        CountDownLatch lost = lossOf(lock);
        startOutage(proxy);

        assertThrows(
                LockLostException.class,
                () -> {
                    while (lock.isHeld()) Thread.onSpinWait();
                    lock.close();
                });

        lost.await();
    }

    @Test
    void releaseDuringAnOutageCompletesAfterIt() throws Exception {
        TcpProxy proxy = newProxy();
        FencedLock lock = connect(proxy, config()).lock(name);
        startOutage(proxy);
        var release =
                fork(() -> {
                    Thread.currentThread().interrupt();
                    lock.close();
                    return Thread.interrupted();
                });
        Wait.until(() -> !lock.isHeld());
        proxy.listen();
        assertTrue(release.get());
        awaitQueue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waiterThatGivesUpInAnOutageLeavesTheQueueAfterIt(boolean interrupted) throws Exception {
        closeLater(other.lock(name));
        TcpProxy proxy = newProxy();
        Session session = connect(proxy, config()).session(Duration.ofSeconds(LONG_TTL));
        proxy.responses().block();
        var waiter = fork(() -> session.lock(name, Duration.ofSeconds(interrupted ? LONG_TTL : 1)));
        awaitQueue(2);
        startOutage(proxy);
        proxy.responses().heal();

        if (interrupted) waiter.thread().interrupt();
        var failure = waiter.failure(RequestFailedException.class);
        proxy.listen();

        assertEquals(!interrupted, failure instanceof LockTimeoutException);
        awaitQueue(1);
    }

    @Test
    void waiterWithALostSessionQueuesAgainOrFailsButNeverWins() throws Exception {
        FencedLock holder = other.lock(name);
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        var failing = fork(() -> session.lock(name));
        awaitQueue(2);
        var requeuing = fork(() -> client.lock(name));
        long sharedLease = awaitQueue(3).getLast().getLease();

        other.leases().revoke(session.leaseId());
        other.leases().revoke(sharedLease);

        failing.failure(LeaseNotFoundException.class);
        assertFalse(session.isAlive());
        KeyValue place = awaitQueue(2).getLast();
        assertFalse(requeuing.result().isDone());
        holder.close();
        assertEquals(place.getCreateRevision(), requeuing.get().fencingToken());
    }

    @Test
    void closingTheClientWithdrawsItsWaitersButLetsItsLocksExpire() throws Exception {
        FencedLock lock = client.lock(name);
        CountDownLatch lost = lossOf(lock);
        var waiter = forkWaiter(() -> client.lock(name));
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        var waiterWithAKey = fork(() -> session.lock(name));
        awaitQueue(2);
        client.close();
        lost.await();
        waiterWithAKey.failure(RequestFailedException.class);
        assertEquals(
                Status.Code.CANCELLED,
                waiter.failure(RequestFailedException.class).getStatus().getCode());
        assertEquals(lock.fencingToken(), awaitQueue(1).getFirst().getCreateRevision());
    }

    // ---- Sessions

    @Test
    void closingASessionEndsItsKeysAndLocksButIsNoLoss() throws Exception {
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        var reported = new AtomicBoolean();
        session.onLoss(() -> reported.set(true));
        client.kv().put(name, "v", session.leaseId());
        FencedLock lock = session.lock(name);
        session.close();
        lossOf(lock).await();
        assertEquals(List.of(), other.kv().prefix(name));
        assertFalse(reported.get());
        assertThrows(RequestFailedException.class, () -> session.lock(name));
    }

    /** A restored cluster still has the lease. */
    @ParameterizedTest
    @ValueSource(strings = {"first", "second"})
    void sessionEndsWhenTheClusterIsRestored(String token) throws Exception {
        replaceCluster("first");
        TcpProxy proxy = newProxy();
        Session session = connect(proxy, config()).session(Duration.ofSeconds(LONG_TTL));
        session.lock(name).close();
        var lost = new CountDownLatch(1);
        session.onLoss(lost::countDown);

        startOutage(proxy);
        replaceCluster(token);
        connect(config()).leases().grant(LONG_TTL, session.leaseId());
        proxy.listen();

        lost.await();
        assertThrows(HistoryChangedException.class, () -> session.lock(name));
    }

    @Test
    void keyThatARestoreHasRevivedIsNotAdopted() {
        Session session = client.session(Duration.ofSeconds(LONG_TTL));
        String key = name + "/" + Long.toHexString(session.leaseId());
        // With a bumped revision, the session sees a later revision than that of the revived key.
        other.kv().put(key, "", session.leaseId());
        FencedLock later = session.lock(name + "-later");
        later.close();

        try (FencedLock lock = session.lock(name)) {
            assertTrue(lock.fencingToken() > later.fencingToken());
            awaitQueue(1);
        }
    }

    // ---- Elections

    @Test
    void taskCanSaveItsStateWhileItsElectionIsClosed() throws Exception {
        var started = new CountDownLatch(1);
        Election election =
                client.election(
                        name,
                        "a",
                        term -> {
                            try {
                                started.countDown();
                                new CountDownLatch(1).await();
                            } catch (InterruptedException e) {
                                term.txn().put(name, "checkpoint").commit();
                            }
                        });
        started.await();
        election.close();
        assertTrue(other.kv().get(name).isPresent());
    }

    @Test
    void taskThatClosesItsTermIsStoppedBeforeItsSuccessorStarts() throws Exception {
        var events = new LinkedBlockingQueue<String>();
        var queued = new CountDownLatch(1);
        client.election(
                name,
                "a",
                term -> {
                    queued.await();
                    events.add("a leads");
                    try {
                        term.close();
                        new CountDownLatch(1).await();
                    } finally {
                        events.add("a stops");
                    }
                });
        other.election(name, "b", reporting(events, "b"));
        queued.countDown();
        assertEquals(
                List.of("a leads", "a stops", "b leads"),
                List.of(events.take(), events.take(), events.take()));
    }

    @Test
    void closingAnElectionStopsItsTaskAndThenHandsOver() throws Exception {
        var events = new LinkedBlockingQueue<String>();
        var observed = new LinkedBlockingQueue<Optional<String>>();
        LeaderObserver observer =
                closeLater(
                        other.observeLeader(
                                name, leader -> observed.add(leader.map(Election.Leader::value))));
        Election first = client.election(name, "a", reporting(events, "a"));
        Election second = other.election(name, "b", reporting(events, "b"));
        assertEquals("a leads", events.take());
        assertEquals(Optional.of("a"), observed.take());
        assertTrue(first.isLeader());
        assertFalse(second.isLeader());
        assertEquals(observer.leader(), second.leader());
        assertEquals(Keys.of("a"), other.elections().leader(Keys.of(name)).getKv().getValue());

        first.close();

        assertEquals(List.of("a stops", "b leads"), List.of(events.take(), events.take()));
        assertEquals(Optional.of("b"), observed.take());
        second.close();
        assertEquals(Optional.empty(), observed.take());
    }

    @Test
    void closingTheClientHandsOverToo() throws Exception {
        var events = new LinkedBlockingQueue<String>();
        client.election(name, "a", reporting(events, "a"));
        closeLater(other.election(name, "b", reporting(events, "b")));
        assertEquals("a leads", events.take());
        client.close();
        assertEquals(List.of("a stops", "b leads"), List.of(events.take(), events.take()));
    }

    @Test
    void leaderThatIsCutOffStepsDownFirstAndCampaignsAgain() throws Exception {
        TcpProxy proxy = newProxy();
        var events = new LinkedBlockingQueue<String>();
        Election cutOff =
                connect(proxy, config().sessionTtl(Duration.ofSeconds(4)))
                        .election(name, "a", reporting(events, "a"));
        assertEquals("a leads", events.take());
        var overlapped = new CompletableFuture<Boolean>();
        Election successor =
                other.election(
                        name,
                        "b",
                        term -> {
                            overlapped.complete(cutOff.isLeader());
                            new CountDownLatch(1).await();
                        });

        startOutage(proxy);
        assertFalse(overlapped.get());
        assertEquals("a stops", events.take());
        proxy.listen();
        awaitQueue(2);
        successor.close();

        assertEquals("a leads", events.take());
    }

    @Test
    void candidatesThatReconnectTogetherHaveOneLeader() throws Exception {
        TcpProxy proxy = newProxy();
        var running = new AtomicInteger();
        var terms = new LinkedBlockingQueue<Long>();
        for (int i = 0; i < 4; i++) {
            connect(proxy, config())
                    .election(
                            name,
                            "c" + i,
                            term -> {
                                terms.add(running.incrementAndGet() == 1 ? term.fencingToken() : 0);
                                try {
                                    term.txn().put(name, "v").commit();
                                } finally {
                                    running.decrementAndGet();
                                }
                                // Every candidate loses its connection, with whatever it has in
                                // flight.
                                proxy.resetConnections();
                            });
        }
        long previous = 0;
        for (int i = 0; i < 20; i++) {
            long token = terms.take();
            assertTrue(token > previous, token + " after " + previous);
            previous = token;
        }
    }

    @Test
    void taskThatFailsOrClosesItsElectionGivesUpTheLeadership() throws Exception {
        var election = new CompletableFuture<Election>();
        var runs = new AtomicInteger();
        election.complete(
                client.election(
                        name,
                        "a",
                        term -> {
                            if (runs.incrementAndGet() == 1) {
                                throw new IllegalStateException("a failing task");
                            }
                            election.get().close();
                        }));
        Wait.until(() -> runs.get() == 2);
        awaitQueue(0);
    }

    @Test
    void recipesThatTheUserMayNotUseFailAtOnce() {
        other.call(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder().setName("app").setPassword("pw").build());
        enableAuth();
        Client app = connect(config().credentials("app", "pw"));
        List<Executable> calls =
                List.of(
                        () -> app.lock(name),
                        () -> app.election(name, "a", term -> {}),
                        () -> app.cache(name),
                        () -> app.register(name, "v"));
        for (Executable call : calls) {
            assertEquals(
                    Status.Code.PERMISSION_DENIED,
                    assertThrows(RequestFailedException.class, call).getStatus().getCode());
        }
    }

    @Test
    void standbyOutlivesItsTokens() throws Exception {
        enableAuth();
        FencedLock holder = other.lock(name);
        var events = new LinkedBlockingQueue<String>();
        client.election(name, "a", reporting(events, "a"));
        KeyValue place = awaitQueue(2).getLast();
        awaitTokenExpiry();
        holder.close();
        assertEquals("a leads", events.take());
        assertEquals(List.of(place), awaitQueue(1));
    }

    // ---- Registrations

    @Test
    void registrationReturnsAfterADeletionAndAfterItsLeaseHasLapsed() {
        TcpProxy proxy = newProxy();
        Registration registration = connect(proxy, config()).register(name, "v", SHORT_TTL);
        Wait.until(() -> other.kv().delete(name));
        Wait.until(() -> other.kv().get(name).isPresent());

        startOutage(proxy);
        Wait.until(() -> other.kv().get(name).isEmpty());
        assertFalse(registration.isRegistered());
        proxy.listen();

        Wait.until(() -> registration.isRegistered() && other.kv().get(name).isPresent());
    }

    @Test
    void putDoesNotMakeARegistrationPermanent() {
        Registration registration = client.register(name, "v");
        long lease = other.kv().get(name).orElseThrow().getLease();
        client.kv().put(name, "own");
        assertEquals(lease, other.kv().get(name).orElseThrow().getLease());
        client.kv().txn().put(name, "own").commit();
        assertEquals(lease, other.kv().get(name).orElseThrow().getLease());

        other.kv().put(name, "foreign");
        Wait.until(() -> other.kv().get(name).orElseThrow().getLease() == lease);
        assertEquals(Keys.of("foreign"), other.kv().get(name).orElseThrow().getValue());

        other.kv().put(name, "last");
        registration.close();
        assertEquals(Optional.empty(), other.kv().get(name));
    }

    @Test
    void closingARegistrationLeavesASuccessorsKeyAlone() {
        Registration old = client.register(name, "old");
        Registration successor = other.register(name, "new");
        old.close();
        assertEquals(Keys.of("new"), other.kv().get(name).orElseThrow().getValue());
        successor.close();
        assertEquals(Optional.empty(), other.kv().get(name));
    }

    @Test
    void registrationThatClosesBeforeItsPutIsAcknowledgedLeavesNoKey() throws Exception {
        TcpProxy proxy = newProxy();
        Registration registration = connect(proxy, config()).register(name, "v");
        proxy.responses().delay(Duration.ofMillis(500));
        other.kv().delete(name);
        Wait.until(() -> other.kv().get(name).isPresent());
        registration.close();
        assertEquals(Optional.empty(), other.kv().get(name));
    }
}
