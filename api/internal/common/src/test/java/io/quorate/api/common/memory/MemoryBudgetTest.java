package io.quorate.api.common.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MemoryBudgetTest {
    private static final long IDLE_MEMBER_BYTES = 20 << 20;

    @ParameterizedTest
    @ValueSource(longs = {68, 98, 200, 328, 788, 31_744})
    void fullSharesAndAnIdleMemberLeaveHeadroom(long heapMib) {
        long heapBytes = heapMib << 20;
        MemoryBudget budget = MemoryBudget.ofMemberHeap(heapBytes);
        long usedBytes =
                IDLE_MEMBER_BYTES
                        + budget.stateBytes()
                        + budget.storageBytes()
                        + budget.pools().stream().mapToLong(MemoryPool::capacityBytes).sum();

        assertTrue(usedBytes <= heapBytes * 0.88, usedBytes + " of " + heapBytes + " bytes");
    }

    @Test
    void largeHeapKeepsItsFullShares() {
        long heapBytes = 328 << 20;
        assertEquals(
                MemoryBudget.ofHeap(heapBytes).stateBytes(),
                MemoryBudget.ofMemberHeap(heapBytes).stateBytes());
    }
}
