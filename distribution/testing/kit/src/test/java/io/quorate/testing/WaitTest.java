package io.quorate.testing;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

final class WaitTest {
    @Test
    void conditionIsPolledOnTheCallingThread() {
        Thread caller = Thread.currentThread();
        var polls = new AtomicInteger();
        Wait.until(() -> {
            assertSame(caller, Thread.currentThread());
            return polls.incrementAndGet() == 3;
        });
    }

    @Test
    void failedAssertionEndsTheWait() {
        var failure = new AssertionError();
        assertSame(
                failure,
                assertThrows(
                        AssertionError.class,
                        () ->
                                Wait.until(() -> {
                                    throw failure;
                                })));
    }

    @Test
    void conditionDecidesEvenIfItsEvaluationOutlastsTheTimeout() {
        assertFalse(Wait.holdsWithin(Duration.ZERO, () -> false));
        assertTrue(
                Wait.holdsWithin(
                        Duration.ZERO,
                        () -> !Wait.holdsWithin(Duration.ofMillis(20), () -> false)));
    }
}
