package io.quorate.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.server.QuorateServer;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Checks the contract of {@code Lock}, and the loss of a lock, against a real member. */
class LockRegistryIT {
    private static QuorateServer member;
    private static int port;

    private final String name = UUID.randomUUID().toString();
    @AutoClose private final Client client = connect(port, Duration.ofHours(1));

    @AutoClose("shutdownNow")
    private final ExecutorService otherThread = Executors.newSingleThreadExecutor();

    private final QuorateLockRegistry registry = new QuorateLockRegistry(client);
    private final QuorateLock lock = registry.obtain(name);

    @BeforeAll
    static void startMember(@TempDir Path directory) {
        Map<String, String> flags = Applications.memberFlags(directory, "a");
        port = Applications.openClientPort(flags, "http");
        member = Members.start(flags);
        member.ready().join();
    }

    @AfterAll
    static void stopMember() {
        member.close();
    }

    @Test
    void threadsExcludeEachOtherAndOnlyTheOwnerUnlocks() throws Exception {
        lock.lock();
        long token = lock.fence().fencingToken();

        assertFalse(onOtherThread(() -> lock.tryLock()));
        assertFalse(onOtherThread(() -> lock.tryLock(10, TimeUnit.MILLISECONDS)));
        assertFalse(onOtherThread(() -> lock.tryLock(Long.MIN_VALUE, TimeUnit.DAYS)));
        onOtherThread(() -> assertThrows(IllegalMonitorStateException.class, lock::unlock));
        onOtherThread(() -> assertThrows(IllegalMonitorStateException.class, lock::fence));
        assertTrue(client.tryLock(name, Duration.ZERO).isEmpty());

        lock.unlock();
        assertThrows(IllegalMonitorStateException.class, lock::unlock);
        assertTrue(onOtherThread(() -> lock.tryLock(Long.MAX_VALUE, TimeUnit.DAYS)));
        assertTrue(onOtherThread(lock::fence).fencingToken() > token);
    }

    @Test
    void reentryWritesNothingAndNeedsAsManyUnlocks() throws Exception {
        lock.lock();
        FencedLock fence = lock.fence();
        int depth = 100_000;

        for (int i = 0; i < depth; i++) {
            assertTrue(registry.obtain(name).tryLock(1, TimeUnit.SECONDS));
        }
        assertEquals(1, queueLength());
        assertEquals(1, client.lockStatistics().held());
        for (int i = 0; i < depth; i++) lock.unlock();

        assertTrue(fence.isHeld());
        lock.unlock();
        assertEquals(0, queueLength());
    }

    @Test
    void lostLockRefusesReentryAndItsUnlockSparesTheSuccessor() throws Exception {
        lock.lock();
        lock.lock();
        deleteHolderKey();
        Wait.until(() -> !lock.fence().isHeld());
        assertTrue(onOtherThread(() -> lock.tryLock()));

        for (Executable reentry :
                List.<Executable>of(
                        lock::lock,
                        lock::lockInterruptibly,
                        lock::tryLock,
                        () -> lock.tryLock(1, TimeUnit.DAYS))) {
            assertThrows(CannotAcquireLockException.class, reentry);
        }
        assertThrows(LockLostException.class, lock.fence().txn().put("key", "value")::commit);
        lock.unlock();
        assertUnlockReportsLoss(lock);

        assertTrue(onOtherThread(lock::fence).txn().put("key", "value").commit().getSucceeded());
        otherThread.submit(lock::unlock).get();
        assertTrue(lock.tryLock());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unlockInAnOutageFreesTheLock(boolean afterLoss) {
        try (var proxy = new TcpProxy(port);
                Client cutOff = connect(proxy.port(), Duration.ofSeconds(3))) {
            QuorateLock held = new QuorateLockRegistry(cutOff).obtain(name);
            held.lock();
            proxy.requests().block();

            if (afterLoss) {
                Wait.until(() -> !held.fence().isHeld());
                assertUnlockReportsLoss(held);
            } else {
                try {
                    held.unlock();
                } catch (ConcurrentModificationException e) {
                    // On a busy machine, the session can be lost before the call.
                }
                assertThrows(IllegalMonitorStateException.class, held::fence);
            }

            lock.lock();
            proxy.requests().heal();
            assertFalse(held.tryLock());
            assertTrue(lock.fence().txn().commit().getSucceeded());
        }
    }

    private static boolean isWaiting(Thread thread) {
        return thread.getState() == Thread.State.WAITING
                || thread.getState() == Thread.State.TIMED_WAITING;
    }

    @Test
    void closingTheFenceKeepsTheLock() {
        lock.lock();
        lock.fence().close();
        assertTrue(lock.fence().txn().put("key", "value").commit().getSucceeded());
        lock.unlock();
    }

    @Test
    void interruptEndsAnInterruptibleWait() throws Exception {
        for (Executable wait :
                List.<Executable>of(
                        lock::lockInterruptibly, () -> lock.tryLock(1, TimeUnit.DAYS))) {
            lock.lock();
            Thread.currentThread().interrupt();
            assertThrows(InterruptedException.class, wait);

            var waiter =
                    new FutureTask<>(() -> {
                        assertThrows(InterruptedException.class, wait);
                        return Thread.interrupted();
                    });
            Thread thread = Thread.ofPlatform().start(waiter);
            Wait.until(() -> isWaiting(thread));
            thread.interrupt();

            assertFalse(waiter.get());
            lock.unlock();
            Wait.until(() -> queueLength() == 0);
        }
    }

    @Test
    void lockTryLockAndUnlockIgnoreInterrupts() throws Exception {
        Thread.currentThread().interrupt();
        assertTrue(lock.tryLock());
        assertTrue(Thread.interrupted());
        var waiter =
                new FutureTask<>(() -> {
                    lock.lock();
                    lock.unlock();
                    return Thread.interrupted();
                });
        Thread thread = Thread.ofPlatform().start(waiter);
        Wait.until(() -> isWaiting(thread));

        thread.interrupt();
        Wait.until(() -> !thread.isInterrupted());
        lock.unlock();

        assertTrue(waiter.get());
        Wait.until(() -> queueLength() == 0);
    }

    @Test
    void namesAreForgottenAfterTheirUse() throws Exception {
        List<WeakReference<String>> names = new ArrayList<>();
        for (int i = 0; i < 20; i++) names.add(use(name + i));

        Wait.until(() -> {
            System.gc();
            return names.stream().allMatch(reference -> reference.refersTo(null));
        });
    }

    private WeakReference<String> use(String key) throws Exception {
        QuorateLock used = registry.obtain(key);
        used.lock();
        assertFalse(onOtherThread(() -> used.tryLock()));
        used.unlock();
        return new WeakReference<>(key);
    }

    @Test
    void leaderInitiatorLeadsAgainAfterALoss() {
        var initiator = new LockRegistryLeaderInitiator(registry, new DefaultCandidate("a", name));
        initiator.setApplicationEventPublisher(event -> {});
        initiator.start();
        try {
            Wait.until(initiator.getContext()::isLeader);

            deleteHolderKey();

            Wait.until(() -> queueLength() == 1 && initiator.getContext().isLeader());
        } finally {
            initiator.stop();
        }
    }

    @Test
    void closeWaitsForAHeldLockAndDoesNotReleaseIt() {
        lock.lock();
        long start = System.nanoTime();

        registry.close();

        assertTrue(System.nanoTime() - start >= TimeUnit.SECONDS.toNanos(2));
        assertTrue(lock.fence().txn().commit().getSucceeded());
    }

    @Test
    void keyMustBeANonEmptyString() {
        // The default toString of an object differs between processes.
        assertThrows(IllegalArgumentException.class, () -> registry.obtain(new Object()));
        assertThrows(IllegalArgumentException.class, () -> registry.obtain(""));
    }

    private static void assertUnlockReportsLoss(QuorateLock lost) {
        Throwable thrown = assertThrows(ConcurrentModificationException.class, lost::unlock);
        assertInstanceOf(LockLostException.class, thrown.getCause());
        assertThrows(IllegalMonitorStateException.class, lost::fence);
    }

    private static Client connect(int clientPort, Duration ttl) {
        return Client.connect(
                ClientConfig.builder()
                        .endpoints("127.0.0.1:" + clientPort)
                        .connectTimeout(Duration.ofMinutes(1))
                        .sessionTtl(ttl)
                        .build());
    }

    private int queueLength() {
        return client.kv().prefix(name + "/").size();
    }

    private void deleteHolderKey() {
        client.kv().delete(client.kv().prefix(name + "/").getFirst().getKey().toStringUtf8());
    }

    private <T> T onOtherThread(Callable<T> task) throws InterruptedException, ExecutionException {
        return otherThread.submit(task).get();
    }
}
