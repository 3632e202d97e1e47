package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

class WatchdogTest {
    private static final int LIMIT = 3;

    private final Watchdog watchdog = MemberScope.ofProcess().watchdog();

    /** The queue of a thread that runs its tasks only when the test says so. */
    private final Queue<Runnable> queue = new ArrayDeque<>();

    @Test
    void failureOfEssentialTaskIsPermanentAndOmitsTheMessage() {
        watchdog.essential("loop", WatchdogTest::fail).run();
        watchdog.essential("loop", () -> {}).run();

        assertEquals(
                Optional.of("the background task loop failed: java.lang.IllegalStateException"),
                watchdog.failure());
    }

    @Test
    void periodicTaskFailsHealthOnlyWhileItKeepsThrowing() {
        var broken = new AtomicBoolean(true);
        Runnable task =
                watchdog.periodic(
                        "tick",
                        () -> {
                            if (broken.get()) fail();
                        });

        task.run();
        assertEquals(Optional.empty(), watchdog.failure());
        task.run();
        watchdog.periodic("tick", () -> {}).run();
        assertTrue(watchdog.failure().isPresent());
        broken.set(false);
        task.run();
        assertEquals(Optional.empty(), watchdog.failure());
    }

    @Test
    void blockedThreadIsStalledAtTheLimitUntilItResumes() {
        watchdog.watchThread("worker", queue::add);
        queue.remove().run();

        check(LIMIT);
        assertEquals(Optional.empty(), watchdog.failure());
        check(1);
        assertEquals(Optional.of("the background thread worker is stalled"), watchdog.failure());
        assertEquals(1, queue.size());

        queue.remove().run();
        check(1);
        assertEquals(Optional.empty(), watchdog.failure());
    }

    @Test
    void longTaskThatGetsAnyCpuTimeIsNoStall() {
        watchdog.watchThread("worker", queue::add);
        queue.remove().run();

        var checks = new AtomicLong();
        for (int i = 0; i < 10 * LIMIT; i++) {
            watchdog.check(LIMIT, _ -> checks.incrementAndGet() / LIMIT);
            assertEquals(Optional.empty(), watchdog.failure());
        }
    }

    @Test
    void threadThatHasEndedOnPurposeIsNoStall() {
        Runnable unwatch = watchdog.watchThread("worker", queue::add);
        queue.remove().run();
        unwatch.run();
        try (var executor = Executors.newSingleThreadExecutor()) {
            watchdog.watch("executor", executor);
        }

        check(10 * LIMIT);

        assertEquals(Optional.empty(), watchdog.failure());
    }

    @Test
    void failureOutsideAnyMemberIsNotRecorded() {
        Watchdog.current().essential("loop", WatchdogTest::fail).run();

        assertEquals(Optional.empty(), Watchdog.current().failure());
    }

    private void check(int times) {
        for (int i = 0; i < times; i++) watchdog.check(LIMIT, _ -> 0);
    }

    private static void fail() {
        throw new IllegalStateException("thrown by the test");
    }
}
