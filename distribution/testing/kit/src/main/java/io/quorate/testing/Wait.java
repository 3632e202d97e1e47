package io.quorate.testing;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Polls a condition on the calling thread. An exception of the condition ends the wait, and is
 * thrown unchanged. Thread-safe.
 */
public final class Wait {
    /** Only ends a test that has failed. A passing test needs far less, even on a busy machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Wait() {}

    /** Waits for a condition, and fails the test after two minutes. */
    public static void until(Callable<Boolean> condition) {
        until(condition, () -> "");
    }

    /**
     * Waits for a condition, and fails the test after two minutes.
     *
     * @param details appended to the message of the failure, and evaluated only then
     */
    public static void until(Callable<Boolean> condition, Supplier<String> details) {
        if (holdsWithin(TIMEOUT, condition)) return;
        throw new AssertionError("timed out waiting for a condition" + details.get());
    }

    /** Waits until a query has a result, and returns it. Fails the test after two minutes. */
    public static <T> T value(Callable<Optional<T>> query, Supplier<String> details) {
        var result = new AtomicReference<Optional<T>>();
        until(
                () -> {
                    result.set(query.call());
                    return result.get().isPresent();
                },
                details);
        return result.get().orElseThrow();
    }

    /**
     * Repeats a call while it throws this type of exception, and returns its result. Fails the test
     * after two minutes, with the last exception.
     */
    public static <T> T retry(Class<? extends Exception> retryable, Callable<T> call) {
        var failure = new AtomicReference<Exception>();
        return value(
                () -> {
                    try {
                        return Optional.of(call.call());
                    } catch (Exception e) {
                        if (!retryable.isInstance(e)) throw e;
                        failure.set(e);
                        return Optional.empty();
                    }
                },
                () -> ": " + failure.get());
    }

    /** Returns whether a server listens on a loopback port before it exits or two minutes pass. */
    public static boolean listensInTime(Process server, int port) {
        return holdsWithin(TIMEOUT, () -> !server.isAlive() || accepts(port)) && server.isAlive();
    }

    private static boolean accepts(int port) {
        try {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns whether a condition becomes true in time. It is evaluated at least once. */
    public static boolean holdsWithin(Duration timeout, Callable<Boolean> condition) {
        // Awaitility can discard the result of an evaluation that ends after the timeout.
        var held = new AtomicBoolean();
        var lastNanos = new AtomicLong();
        try {
            Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval((polls, previous) -> pause(polls, lastNanos.get()))
                    .atMost(Duration.ofMillis(Math.max(1, timeout.toMillis())))
                    .until(() -> {
                        long start = System.nanoTime();
                        held.set(condition.call());
                        lastNanos.set(System.nanoTime() - start);
                        return held.get();
                    });
            return true;
        } catch (ConditionTimeoutException e) {
            return held.get();
        }
    }

    /**
     * Keeps polling from taking the CPU time of the code under test. The pause grows from 1 to 20
     * ms during a long wait. A costly condition, such as one that starts a process, is followed by
     * a pause of three times its duration, up to 300 ms.
     */
    private static Duration pause(int polls, long conditionNanos) {
        long millis = Math.min(3 * Duration.ofNanos(conditionNanos).toMillis(), 300);
        return Duration.ofMillis(Math.max(millis, Math.clamp(polls / 20, 1, 20)));
    }
}
