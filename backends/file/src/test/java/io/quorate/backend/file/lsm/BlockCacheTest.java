package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

class BlockCacheTest {
    private static final int CAPACITY_BLOCKS = 4096;
    private static final byte[] BLOCK = new byte[16 << 10];

    private final BlockCache cache = new BlockCache((long) CAPACITY_BLOCKS * BLOCK.length);

    private void readBlocks(long tableId, int blockCount) {
        for (int i = 0; i < blockCount; i++) {
            if (cache.get(tableId, i) == null) cache.put(tableId, i, BLOCK);
        }
    }

    private long countCached(long tableId, int blockCount) {
        return IntStream.range(0, blockCount).filter(i -> cache.get(tableId, i) != null).count();
    }

    @Test
    void fullScanDoesNotEvictWorkingSet() {
        readBlocks(1, 1000);
        readBlocks(2, 1000);
        readBlocks(1, 1000);
        readBlocks(3, 5 * CAPACITY_BLOCKS);
        assertEquals(1000, countCached(1, 1000));
        assertTrue(countCached(3, 5 * CAPACITY_BLOCKS) <= CAPACITY_BLOCKS / 32);
    }

    @Test
    void invalidationEmptiesBothQueues() {
        readBlocks(1, 1000);
        readBlocks(1, 1000);
        cache.invalidate(1);
        assertEquals(0, countCached(1, 1000));
        assertEquals(0, cache.usedBytes());
    }

    @Test
    void repeatedReadsFillCacheUpToCapacity() {
        for (int tableId = 0; tableId < 10; tableId++) {
            readBlocks(tableId, 1000);
            readBlocks(tableId, 1000);
        }
        long cachedBlocks =
                IntStream.range(0, 10).mapToLong(tableId -> countCached(tableId, 1000)).sum();
        assertTrue(
                cachedBlocks > CAPACITY_BLOCKS * 0.9 && cachedBlocks <= CAPACITY_BLOCKS,
                cachedBlocks + " blocks");
        assertEquals(0, countCached(0, 1000));
    }
}
