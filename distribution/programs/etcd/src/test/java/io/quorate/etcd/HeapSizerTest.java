package io.quorate.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;

class HeapSizerTest {
    @ParameterizedTest
    @CsvSource({"0, 800, false", "10, 90, true", "50, 88, false", "50, 40, false", "60, 80, true"})
    void markingIsDueEachMinuteAndEarlierAfterGrowth(int seconds, long heapMiB, boolean due) {
        assertEquals(due, HeapSizer.isDue(Duration.ofSeconds(seconds), 80 << 20, heapMiB << 20));
    }
}
