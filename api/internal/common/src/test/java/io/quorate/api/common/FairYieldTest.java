package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.math.BigInteger;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

final class FairYieldTest {
    private static final int COMPUTATIONS = 8 * Runtime.getRuntime().availableProcessors();

    /** With {@link Thread#yield}, some of these threads never start. */
    @Test
    void newThreadsRunWhileComputationsOccupyAllCarriers() throws InterruptedException {
        var done = new AtomicBoolean();
        var computing = new CountDownLatch(COMPUTATIONS);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (int i = 0; i < COMPUTATIONS; i++) {
                    threads.execute(() -> {
                        computing.countDown();
                        var fairYield = new FairYield();
                        while (!done.get()) {
                            var _ = BigInteger.TEN.pow(5_000);
                            fairYield.yieldIfDue();
                        }
                    });
                }
                assertTrue(computing.await(1, TimeUnit.MINUTES), "a computation was starved");

                // Each platform thread submits to a separate queue, as the JDK's pollers do.
                for (int i = 0; i < 50; i++) {
                    var served = new CountDownLatch(1);
                    Thread.ofPlatform().start(() -> threads.execute(served::countDown)).join();
                    assertTrue(served.await(1, TimeUnit.MINUTES), "request " + i + " was starved");
                }
            } finally {
                done.set(true);
            }
        }
    }
}
