package io.quorate.engine.service.host.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.service.host.memory.ListenerMemory;

import org.junit.jupiter.api.Test;

class GuardedStreamTest {
    @Test
    void resetStreamStaysChargedWhileItsCallWaitsForThePlugin() {
        MemoryBudget budget = MemoryBudget.ofMaxHeap();
        GuardedStream stream =
                GuardedStream.open(null, new ListenerMemory(budget), false, 100, () -> {});
        assertTrue(stream.buffers().add(10_000));
        long charged = budget.connections().usedBytes();

        stream.run(() -> {
            stream.onCallStart();
            stream.onReset();
        });
        assertEquals(charged, budget.connections().usedBytes());
        stream.onCallEnd();
        assertEquals(0, budget.connections().usedBytes());
    }
}
