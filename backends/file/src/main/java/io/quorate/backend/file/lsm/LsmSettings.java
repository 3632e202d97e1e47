package io.quorate.backend.file.lsm;

import io.quorate.spi.plugin.Settings;

/**
 * The settings of the state store, which are documented in the module's README.
 *
 * @param memtableBytes the memory usage at which the memtable is flushed to an SSTable
 * @param blockBytes the target size of an SSTable data block
 * @param cacheBytes the capacity of the block cache
 * @param maxTables the number of SSTables above which a compaction starts
 */
record LsmSettings(long memtableBytes, int blockBytes, long cacheBytes, int maxTables) {
    static LsmSettings of(Settings settings) {
        long defaultBytes = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);
        LsmSettings lsmSettings =
                new LsmSettings(
                        settings.getByteSize("memtable-bytes", defaultBytes, 4L << 10, 4L << 30),
                        (int) settings.getByteSize("block-bytes", 16L << 10, 256, 4L << 20),
                        settings.getByteSize("cache-bytes", defaultBytes, 0, 1L << 40),
                        (int) settings.getLong("tables-max", 12, 1, 64));
        settings.rejectUnknown();
        return lsmSettings;
    }
}
