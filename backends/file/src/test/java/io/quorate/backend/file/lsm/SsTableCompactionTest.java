package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

final class SsTableCompactionTest {
    private static final int MAX_TABLES = 6;

    @Test
    void selectsNothingAtTableLimit() {
        assertEquals(
                0,
                SsTableCompaction.countTablesToCompact(new long[] {1, 1, 1, 1, 1, 1}, MAX_TABLES));
    }

    @Test
    void selectsAllTablesOfEqualSize() {
        assertEquals(
                6,
                SsTableCompaction.countTablesToCompact(
                        new long[] {1, 1, 1, 1, 1, 1, 900}, MAX_TABLES));
    }

    @Test
    void doesNotSelectMuchLargerNeighbor() {
        assertEquals(
                3,
                SsTableCompaction.countTablesToCompact(
                        new long[] {1, 2, 3, 40, 500, 600, 700}, MAX_TABLES));
    }

    /**
     * Each flush writes one byte. Compactions may rewrite it several times, but not hundreds of
     * times.
     */
    @Test
    void writeAmplificationIsLogarithmic() {
        int flushCount = 10_000;
        List<Long> tableSizes = new ArrayList<>();
        long compactedBytes = 0;
        for (int flush = 0; flush < flushCount; flush++) {
            tableSizes.addFirst(1L);
            int count =
                    SsTableCompaction.countTablesToCompact(
                            tableSizes.stream().mapToLong(Long::longValue).toArray(), MAX_TABLES);
            if (count == 0) continue;
            List<Long> inputs = tableSizes.subList(0, count);
            long bytes = inputs.stream().mapToLong(Long::longValue).sum();
            inputs.clear();
            tableSizes.addFirst(bytes);
            compactedBytes += bytes;
            assertTrue(tableSizes.size() <= MAX_TABLES, tableSizes::toString);
        }
        assertTrue(
                compactedBytes < 12L * flushCount,
                compactedBytes + " bytes compacted for " + flushCount + " bytes flushed");
    }
}
