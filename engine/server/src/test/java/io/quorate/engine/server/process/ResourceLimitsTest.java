package io.quorate.engine.server.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceLimitsTest {
    @ParameterizedTest
    @CsvSource({"128,64", "512,128", "8192,256"})
    void defaultBudgetIsABoundedQuarterOfTheHeap(long heapMib, long budgetMib) {
        assertEquals(budgetMib << 20, ResourceLimits.budget(0, heapMib << 20));
    }
}
