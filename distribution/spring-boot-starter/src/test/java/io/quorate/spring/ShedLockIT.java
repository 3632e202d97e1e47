package io.quorate.spring;

import static io.quorate.spring.Applications.memberFlags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.LockInfo;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.server.QuorateServer;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import net.javacrumbs.shedlock.support.LockException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

class ShedLockIT {
    private static final Duration HOUR = Duration.ofHours(1);

    private int port;
    private QuorateServer member;
    private Client client;
    private LockProvider provider;

    @BeforeEach
    void start(@TempDir Path directory) {
        Map<String, String> flags = memberFlags(directory, "a");
        port = Applications.openClientPort(flags, "http");
        member = Members.start(flags);
        member.ready().join();
        client = member.client();
        provider = new QuorateLockProvider(client);
    }

    @AfterEach
    void stop() {
        client.close();
        member.close();
    }

    private Optional<SimpleLock> lock(String name, Duration atMost, Duration atLeast) {
        return provider.lock(new LockConfiguration(ClockProvider.now(), name, atMost, atLeast));
    }

    private Optional<SimpleLock> lock() {
        return lock("job", HOUR, Duration.ZERO);
    }

    private long grantedSeconds() {
        return client.leases()
                .timeToLive(client.locks().list("shedlock/").getFirst().holder().leaseId(), false)
                .getGrantedTTL();
    }

    @Test
    void oneOfManyCallersGetsTheLockAndNoLeaseIsLeft() {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var calls =
                    IntStream.range(0, 20)
                            .mapToObj(i -> CompletableFuture.supplyAsync(this::lock, threads))
                            .toList();
            List<SimpleLock> winners =
                    calls.stream().flatMap(call -> call.join().stream()).toList();
            assertEquals(1, winners.size());
            lock("job/nested", HOUR, Duration.ZERO).orElseThrow().unlock();
            winners.getFirst().unlock();
        }
        assertEquals(0, client.leases().list().getLeasesCount());
        lock("job/nested", HOUR, Duration.ZERO).orElseThrow();
        assertTrue(lock().isPresent());
    }

    @Test
    void extensionAndMinimumAreStoredInTheLease() {
        SimpleLock lock = lock("job", Duration.ofMinutes(5), Duration.ZERO).orElseThrow();

        lock = lock.extend(HOUR, Duration.ofMinutes(30)).orElseThrow();
        assertEquals(3600, grantedSeconds(), 60);
        lock.unlock();

        assertEquals(1800, grantedSeconds(), 60);
        assertEquals(1, client.leases().list().getLeasesCount());
        assertEquals(Optional.empty(), lock());
    }

    @Test
    void interruptedThreadShortensItsLeaseToTheMinimum() {
        SimpleLock lock = lock("job", HOUR, Duration.ofMinutes(30)).orElseThrow();

        Thread.currentThread().interrupt();
        lock.unlock();

        assertTrue(Thread.interrupted());
        assertEquals(1800, grantedSeconds(), 60);
    }

    @Test
    void interruptsDuringTheUnlockDoNotCancelIt() {
        SimpleLock lock = lock("job", HOUR, Duration.ofMinutes(30)).orElseThrow();

        Thread task = Thread.ofPlatform().start(lock::unlock);
        while (task.isAlive()) task.interrupt();

        assertEquals(1800, grantedSeconds(), 60);
    }

    @Test
    void requestThatIsDelayedBeyondItsMinimumIsSkipped() {
        Instant requested = ClockProvider.now().minus(Duration.ofMinutes(30));

        assertThrows(
                LockException.class,
                () ->
                        provider.lock(
                                new LockConfiguration(
                                        requested, "job", HOUR, Duration.ofMinutes(10))));

        provider.lock(new LockConfiguration(requested, "job", HOUR, Duration.ofMinutes(31)))
                .orElseThrow()
                .unlock();
        assertEquals(1800, grantedSeconds(), 60);
    }

    @Test
    void holderKeepsItsLockAfterAnExtensionWithAnUnknownOutcome() {
        try (var proxy = new TcpProxy(port);
                Client remote =
                        Client.connect(
                                ClientConfig.builder()
                                        .endpoints(proxy.endpoint())
                                        .connectTimeout(HOUR)
                                        .build())) {
            SimpleLock lock =
                    new QuorateLockProvider(remote)
                            .lock(new LockConfiguration(ClockProvider.now(), "job", HOUR, HOUR))
                            .orElseThrow();
            List<LockInfo> before = client.locks().list("shedlock/");
            proxy.responses().delay(Duration.ofSeconds(3));
            var extension = CompletableFuture.runAsync(() -> lock.extend(HOUR, HOUR));
            Wait.until(() -> !client.locks().list("shedlock/").equals(before));
            proxy.resetConnections();
            proxy.responses().delay(Duration.ZERO);
            assertInstanceOf(
                    LockException.class,
                    assertThrows(CompletionException.class, extension::join).getCause());

            lock.unlock();
        }
        assertEquals(Optional.empty(), lock());
    }

    @Test
    void lockEndsAfterItsMaximumOrItsMinimum() {
        Duration second = Duration.ofSeconds(1);
        Wait.retry(LockException.class, () -> lock("job", second, Duration.ZERO)).orElseThrow();
        Wait.retry(LockException.class, () -> Wait.value(() -> lock("job", HOUR, second), () -> ""))
                .unlock();
        Wait.value(this::lock, () -> "");
    }

    @Test
    void brokenLockCannotBeExtendedAndLeavesItsSuccessorAlone() {
        SimpleLock extended = lock().orElseThrow();
        LockInfo seen = client.locks().list("shedlock/").getFirst();
        assertEquals(client.config().owner(), seen.holder().owner());
        assertTrue(client.locks().breakLock(seen));
        SimpleLock unlocked = lock("job", HOUR, HOUR).orElseThrow();
        assertTrue(client.locks().breakLock(client.locks().list("shedlock/").getFirst()));
        lock().orElseThrow();
        List<LockInfo> successor = client.locks().list("shedlock/");

        assertEquals(Optional.empty(), extended.extend(HOUR, Duration.ZERO));
        unlocked.unlock();

        assertEquals(successor, client.locks().list("shedlock/"));
    }

    @EnableScheduling
    @EnableSchedulerLock(defaultLockAtMostFor = "2h")
    static class Scheduling {
        @Bean
        Report report() {
            return new Report();
        }
    }

    static class Report {
        static final AtomicInteger RUNS = new AtomicInteger();
        static final AtomicInteger TICKS = new AtomicInteger();

        @Scheduled(fixedDelay = 10)
        @SchedulerLock(name = "report")
        public void run() {
            LockAssert.assertLocked();
            LockExtender.extendActiveLock(HOUR, HOUR);
            RUNS.incrementAndGet();
        }

        @Scheduled(fixedDelay = 10)
        public void tick() {
            TICKS.incrementAndGet();
        }
    }

    @EnableScheduling
    @EnableSchedulerLock(defaultLockAtMostFor = "2h")
    static class EndlessTask {
        static final Semaphore STARTS = new Semaphore(0);

        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.HOURS)
        @SchedulerLock(name = "endless", lockAtLeastFor = "${minimum}")
        public void run() {
            STARTS.release();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                // Its clean-up outlasts the destruction of the other beans.
                new CompletableFuture<>()
                        .completeOnTimeout(null, 300, TimeUnit.MILLISECONDS)
                        .join();
                Thread.currentThread().interrupt();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1800})
    void taskThatAShutdownInterruptsKeepsItsLockOnlyForTheMinimum(int seconds) throws Exception {
        try (var context =
                Applications.application("quorate.endpoints=127.0.0.1:" + port)
                        .properties(
                                "minimum=" + seconds + "s",
                                "spring.lifecycle.timeout-per-shutdown-phase=100ms")
                        .sources(EndlessTask.class)
                        .run()) {
            EndlessTask.STARTS.acquire();
            assertEquals(1, context.getBean(Client.class).locks().list("shedlock/").size());
        }

        assertEquals(
                seconds, client.locks().list("shedlock/").isEmpty() ? 0 : grantedSeconds(), 60);
    }

    @Test
    void scheduledMethodRunsOnceAmongInstances() {
        for (int instance = 0; instance < 2; instance++) {
            try (var context =
                    Applications.application("quorate.endpoints=127.0.0.1:" + port)
                            .sources(Scheduling.class)
                            .run()) {
                assertInstanceOf(QuorateLockProvider.class, context.getBean(LockProvider.class));
                Report.TICKS.set(0);
                Wait.until(() -> Report.TICKS.get() > 10 && Report.RUNS.get() > 0);
            }
        }
        assertEquals(1, Report.RUNS.get());
    }
}
