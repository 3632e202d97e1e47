package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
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

    @Test
    void selectsTheSmallFirstTablesOfAGrowingStore() {
        long[] growing = {40, 40, 32, 16, 8, 4, 4};
        assertEquals(4, SsTableCompaction.countSmallOldestTables(growing, MAX_TABLES));
        assertEquals(0, SsTableCompaction.countSmallOldestTables(growing, growing.length));
        long[] merged = {40, 40, 40, 40, 40, 32, 32};
        assertEquals(0, SsTableCompaction.countSmallOldestTables(merged, MAX_TABLES));
    }

    /** Without checkpoints, which also flush, a growing store writes its first 500 MiB once. */
    @Test
    void growingStoreIsNotRewrittenWhileItIsSmall() {
        var defaults =
                LsmSettings.of(
                        TestStorageEnv.forDirectory(Path.of("/simulated")).settings(), 4L << 30);
        int tableCount = 0;
        long flushedBytes = 0;
        for (long liveBytes = 0; liveBytes < 500L << 20; liveBytes += 1 << 10) {
            if (liveBytes - flushedBytes >= defaults.memtableBytes(liveBytes)) {
                flushedBytes = liveBytes;
                tableCount++;
            }
        }
        assertTrue(tableCount <= defaults.maxTables(), tableCount + " tables");
    }

    @Test
    void spaceIsReclaimedAboveTheDocumentedLimit() {
        long liveBytes = 100L << 20;
        assertFalse(SsTableCompaction.hasExcessGarbage(160L << 20, liveBytes));
        assertTrue(SsTableCompaction.hasExcessGarbage((160L << 20) + 1, liveBytes));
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
