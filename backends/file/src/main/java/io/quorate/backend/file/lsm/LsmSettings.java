package io.quorate.backend.file.lsm;

import io.quorate.spi.plugin.Settings;

/**
 * Settings of the state store; README.md explains them.
 *
 * @param memtableBytes heap that the mem-table may take before it is flushed to a table
 * @param blockBytes size of a block in a table
 * @param cacheBytes blocks kept in the heap
 * @param maxTables tables that may stand beside each other before some are merged
 */
record LsmSettings(long memtableBytes, int blockBytes, long cacheBytes, int maxTables) {
    static LsmSettings of(Settings settings) {
        long defaultBytes = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);
        LsmSettings parsed =
                new LsmSettings(
                        settings.getByteSize("memtable-bytes", defaultBytes, 4L << 10, 4L << 30),
                        (int) settings.getByteSize("block-bytes", 16L << 10, 256, 4L << 20),
                        settings.getByteSize("cache-bytes", defaultBytes, 0, 1L << 40),
                        (int) settings.getLong("tables-max", 12, 1, 64));
        settings.rejectUnknown();
        return parsed;
    }
}
