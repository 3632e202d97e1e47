package io.quorate.engine.service.console.query;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

class QueryBudgetTest {
    private final AtomicLong clock = new AtomicLong();
    private final AtomicBoolean cancelled = new AtomicBoolean();
    private final QueryThrottle throttle = new QueryThrottle(clock::get, clock::addAndGet);
    private final QueryBudget budget = new QueryBudget(throttle, cancelled::get, bytes -> {});

    @Test
    void queryRunsAtQuarterDutyCycleUntilBudgetIsExhausted() {
        long workNanos = 0;
        while (budget.tryStep()) {
            clock.addAndGet(1000);
            workNanos += 1000;
        }
        assertEquals(Duration.ofMillis(200).toNanos(), workNanos);
        assertEquals(4 * workNanos, clock.get());
    }

    @Test
    void shortQueriesShareTheSameDutyCycle() {
        for (int i = 0; i < 100; i++) {
            try (QueryBudget shortQuery = new QueryBudget(throttle, cancelled::get, bytes -> {})) {
                assertTrue(shortQuery.tryStep());
                assertEquals(i * 4000, clock.getAndAdd(1000));
            }
        }
    }

    @Test
    void cancelledQueryStops() {
        assertTrue(budget.tryStep());
        cancelled.set(true);
        assertFalse(budget.tryStep());
    }

    @Test
    void readLimitStopsQuery() {
        byte[] mebibyte = new byte[1 << 20];
        int steps = 0;
        for (; budget.tryStep(); steps++) budget.chargeRead(mebibyte);
        assertEquals(64, steps);
    }
}
