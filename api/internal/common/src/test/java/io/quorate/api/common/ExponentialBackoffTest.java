package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.math.BigInteger;

class ExponentialBackoffTest {
    private static final long[] DELAYS = {0, 1, 3, 50, 1000, 1L << 40, Long.MAX_VALUE};

    @Test
    void doublesUpToTheMaximumWithoutOverflow() {
        for (long initial : DELAYS) {
            for (long max : DELAYS) {
                var backoff = new ExponentialBackoff(initial, max);
                assertEquals(0, backoff.delay(0));
                for (int failures = 1; failures <= 200; failures++) {
                    BigInteger exact = BigInteger.valueOf(initial).shiftLeft(failures - 1);
                    long expected = exact.min(BigInteger.valueOf(max)).longValueExact();
                    String name = backoff + " after " + failures;
                    assertEquals(expected, backoff.delay(failures), name);
                    long jittered = backoff.jitteredDelay(failures);
                    assertTrue(expected / 2 <= jittered && jittered <= expected, name);
                }
            }
        }
    }
}
