package io.quorate.engine.node.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class TickRetryTest {
    private int attempts;
    private boolean fails;
    private final TickRetry retry = new TickRetry(this::attempt);

    private void attempt() {
        attempts++;
        if (fails) {
            retry.schedule();
        }
    }

    @Test
    void retriesOncePerTickUntilSuccess() {
        retry.tick();
        assertEquals(0, attempts, "nobody asked");
        fails = true;
        retry.schedule();
        retry.schedule();
        assertEquals(0, attempts, "not at once");
        retry.tick();
        assertEquals(1, attempts, "one for two that asked");
        retry.tick();
        assertEquals(2, attempts, "an attempt that fails asks for the next");
        fails = false;
        retry.tick();
        retry.tick();
        assertEquals(3, attempts);
    }
}
