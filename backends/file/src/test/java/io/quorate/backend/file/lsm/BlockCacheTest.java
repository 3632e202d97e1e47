package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

class BlockCacheTest {
    private static final int CAPACITY_BLOCKS = 4096;
    private static final byte[] BLOCK = new byte[16 << 10];

    private final BlockCache cache = new BlockCache((long) CAPACITY_BLOCKS * BLOCK.length);

    private void read(long table, int blocks) {
        for (int i = 0; i < blocks; i++) {
            if (cache.get(table, i) == null) cache.put(table, i, BLOCK);
        }
    }

    private long countCached(long table, int blocks) {
        return IntStream.range(0, blocks).filter(i -> cache.get(table, i) != null).count();
    }

    @Test
    void fullScanDoesNotEvictWorkingSet() {
        read(1, 1000);
        read(2, 1000);
        read(1, 1000);
        read(3, 5 * CAPACITY_BLOCKS);
        assertEquals(1000, countCached(1, 1000));
        assertTrue(countCached(3, 5 * CAPACITY_BLOCKS) <= CAPACITY_BLOCKS / 32);
    }

    @Test
    void repeatedReadsFillCacheUpToCapacity() {
        for (int table = 0; table < 10; table++) {
            read(table, 1000);
            read(table, 1000);
        }
        long cached = IntStream.range(0, 10).mapToLong(table -> countCached(table, 1000)).sum();
        assertTrue(cached > CAPACITY_BLOCKS * 0.9 && cached <= CAPACITY_BLOCKS, cached + " blocks");
        assertEquals(0, countCached(0, 1000));
    }
}
