package io.quorate.engine.service.v3.response;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.common.memory.MemoryPool;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

class PreemptiblePoolTest {
    private static final int CAPACITY = 1 << 20;

    private final MemoryPool memory = new MemoryPool("test", CAPACITY);
    private final AtomicLong clock = new AtomicLong();
    private final PreemptiblePool pool = new PreemptiblePool(memory, clock::get);
    private final List<String> events = new ArrayList<>();

    @Test
    void waiterPreemptsStalledHolderWhichCanResumeLater() {
        try (var first = reservation("first");
                var second = reservation("second")) {
            use(first, "first");
            use(second, "second");
            use(first, "first");
            assertEquals(
                    List.of(
                            "use first",
                            "discard first",
                            "use second",
                            "discard second",
                            "use first"),
                    events);
            assertEquals(CAPACITY, memory.usedBytes());
        }
        assertEquals(0, memory.usedBytes());
    }

    @Test
    void holderKeepsItsMemoryWhileNobodyWaits() {
        try (var only = reservation("only")) {
            use(only, "only");
            advanceClock();
            use(only, "only");
            assertEquals(List.of("use only", "use only"), events);
        }
    }

    @Test
    void canceledWaiterLeavesTheQueue() {
        try (var holder = reservation("holder");
                var waiter = reservation("waiter")) {
            use(holder, "holder");
            Runnable cancel =
                    () -> {
                        throw new CancellationException();
                    };
            assertThrows(CancellationException.class, () -> waiter.use(cancel, () -> {}));
            assertEquals(0, memory.waiterCount());
        }
        assertEquals(0, memory.usedBytes());
    }

    private PreemptiblePool.Reservation reservation(String name) {
        return pool.reservation(CAPACITY, () -> events.add("discard " + name));
    }

    private void use(PreemptiblePool.Reservation reservation, String name) {
        reservation.use(this::advanceClock, () -> events.add("use " + name));
    }

    private void advanceClock() {
        clock.addAndGet(TimeUnit.SECONDS.toNanos(1));
    }
}
