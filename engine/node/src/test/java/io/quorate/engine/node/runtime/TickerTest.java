package io.quorate.engine.node.runtime;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

class TickerTest {
    @Test
    @Timeout(60)
    void ticksContinueAfterOneThrows() throws InterruptedException {
        var ticks = new CountDownLatch(2);
        Runnable tick =
                () -> {
                    ticks.countDown();
                    if (ticks.getCount() == 1) {
                        throw new IllegalStateException("thrown by the test");
                    }
                };
        try (var _ = Ticker.system().start(Duration.ofMillis(1), tick)) {
            assertTrue(ticks.await(30, TimeUnit.SECONDS));
        }
    }

    /** Asserts only a lower bound on the intervals, which holds on a machine of any speed. */
    @Test
    void missedTicksAreNotDeliveredInBurst() throws InterruptedException {
        Duration period = Duration.ofMillis(5);
        long pauseEnd = System.nanoTime() + 20 * period.toNanos();
        BlockingQueue<Long> ticks = new LinkedBlockingQueue<>();
        Runnable tick =
                () -> {
                    while (System.nanoTime() - pauseEnd < 0) Thread.onSpinWait();
                    ticks.add(System.nanoTime());
                };
        try (var _ = Ticker.system().start(period, tick)) {
            long previous = ticks.take();
            for (int i = 0; i < 5; i++) {
                long next = ticks.take();
                assertTrue(next - previous >= period.toNanos(), next - previous + " ns");
                previous = next;
            }
        }
    }
}
