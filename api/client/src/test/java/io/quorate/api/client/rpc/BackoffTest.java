package io.quorate.api.client.rpc;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.connection.ClientConfig;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

final class BackoffTest {
    private static final long MILLI = 1_000_000;

    private final Backoff backoff = new Backoff(ClientConfig.builder().build());

    @Test
    void delaysDoubleUpToTheMaximumAndStartAgainAfterAQuietPeriod() {
        long now = -5;
        for (int round = 0; round < 2; round++) {
            for (long ceiling : new long[] {0, 50, 100, 200, 400, 800, 1_600, 2_000, 2_000}) {
                long delay = backoff.nextDelayNanos(now);
                assertTrue(delay >= ceiling * MILLI / 2 && delay <= ceiling * MILLI, delay + " ns");
                now += delay;
            }
            now += 4_001 * MILLI;
        }
    }

    @Test
    void delaysHaveJitter() {
        assertTrue(
                LongStream.generate(() -> backoff.nextDelayNanos(0))
                                .skip(10)
                                .limit(10)
                                .distinct()
                                .count()
                        > 1);
    }
}
