package io.quorate.engine.node.witness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

class DiskProbeTest {
    @Test
    void hungTestIsReportedAndNotRepeated() {
        var hung = new CompletableFuture<Void>();
        var starts = new AtomicInteger();
        var probe =
                new DiskProbe(
                        () -> {
                            starts.incrementAndGet();
                            return hung;
                        },
                        10);
        for (int i = 0; i < 49; i++) probe.tick();
        assertEquals(Optional.empty(), probe.failure());
        probe.tick();
        assertEquals(Optional.of("the disk does not respond"), probe.failure());
        assertEquals(1, starts.get());

        hung.complete(null);
        probe.tick();
        assertEquals(Optional.empty(), probe.failure());
    }
}
