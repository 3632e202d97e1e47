package io.quorate.backend.file;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

class BlockCacheTest {
    private static final int ROOM = 4096;
    private static final byte[] BLOCK = new byte[16 << 10];

    private final BlockCache cache = new BlockCache((long) ROOM * BLOCK.length);

    private void read(long table, int blocks) {
        for (int i = 0; i < blocks; i++) {
            if (cache.get(table, i) == null) cache.put(table, i, BLOCK);
        }
    }

    private long held(long table, int blocks) {
        return IntStream.range(0, blocks).filter(i -> cache.get(table, i) != null).count();
    }

    @Test
    void aWalkOverEverythingLeavesLittleBehindAndPushesNothingOut() {
        read(1, 1000);
        read(2, 1000);
        read(1, 1000);
        read(3, 5 * ROOM);
        assertEquals(1000, held(1, 1000));
        assertTrue(held(3, 5 * ROOM) <= ROOM / 32);
    }

    @Test
    void whatIsReadAgainFillsTheCacheAndNoMore() {
        for (int table = 0; table < 10; table++) {
            read(table, 1000);
            read(table, 1000);
        }
        long all = IntStream.range(0, 10).mapToLong(table -> held(table, 1000)).sum();
        assertTrue(all > ROOM * 0.9 && all <= ROOM, all + " blocks");
        assertEquals(0, held(0, 1000));
    }
}
