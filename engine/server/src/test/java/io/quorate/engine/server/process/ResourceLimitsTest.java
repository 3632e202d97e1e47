package io.quorate.engine.server.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.storage.StorageProvider.Capabilities;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceLimitsTest {
    @ParameterizedTest
    @CsvSource({"128,64", "512,128", "8192,256"})
    void defaultBudgetIsABoundedQuarterOfTheHeap(long heapMib, long budgetMib) {
        assertEquals(budgetMib << 20, ResourceLimits.budget(0, heapMib << 20));
    }

    @ParameterizedTest
    @CsvSource({
        // The flag, the largest entry, value and batch, and the result; all in MiB.
        "10, 1024, 512, 1024, 10",
        "2000, 64, 512, 1024, 64",
        "2000, 1024, 128, 1024, 64",
        "2000, 1024, 512, 128, 32",
        "10, 16, 7, 16, 4"
    })
    void requestLimitIsLoweredToWhatStorageCanHold(
            int flag, long entry, int value, long batch, double expected) {
        var log = new Capabilities(32 << 10, 8 << 20, entry << 20, true, false);
        var state = new Capabilities(32 << 10, value << 20, batch << 20, true, false);
        assertEquals(
                expected * (1 << 20),
                ResourceLimits.storableRequestBytes(flag << 20, log, state),
                512);
    }
}
