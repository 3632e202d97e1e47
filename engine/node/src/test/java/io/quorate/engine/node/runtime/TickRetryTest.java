package io.quorate.engine.node.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class TickRetryTest {
    private int attempts;
    private boolean shouldFail;
    private final TickRetry retry = new TickRetry(this::attempt);

    private void attempt() {
        attempts++;
        if (shouldFail) {
            retry.schedule();
        }
    }

    @Test
    void retriesOncePerTickUntilSuccess() {
        retry.tick();
        assertEquals(0, attempts, "no attempt was scheduled");
        shouldFail = true;
        retry.schedule();
        retry.schedule();
        assertEquals(0, attempts, "the attempt must wait for the tick");
        retry.tick();
        assertEquals(1, attempts, "two schedule() calls cause only one attempt");
        retry.tick();
        assertEquals(2, attempts, "a failed attempt schedules another attempt");
        shouldFail = false;
        retry.tick();
        retry.tick();
        assertEquals(3, attempts);
    }
}
