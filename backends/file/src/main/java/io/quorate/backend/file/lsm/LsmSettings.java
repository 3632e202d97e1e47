package io.quorate.backend.file.lsm;

import io.quorate.spi.plugin.Settings;

/**
 * The settings of the state store, which are documented in the module's README.
 *
 * @param minMemtableBytes the lower bound of {@link #memtableBytes}
 * @param maxMemtableBytes its upper bound
 * @param blockBytes the target size of an SSTable data block
 * @param cacheBytes the capacity of the block cache
 * @param maxTables the number of SSTables above which a compaction starts
 * @param indexStepBytes the growth of an SSTable's index after which its block size doubles
 */
public record LsmSettings(
        long minMemtableBytes,
        long maxMemtableBytes,
        int blockBytes,
        long cacheBytes,
        int maxTables,
        long indexStepBytes) {
    /**
     * Gives half of the memory budget to four memtables and a quarter to the block cache. The rest
     * is for the indexes of the SSTables and the buffers of their writers.
     */
    public static LsmSettings of(Settings settings, long budgetBytes) {
        long defaultMemtableBytes = Math.clamp(budgetBytes / 8, 256L << 10, 64L << 20);
        long defaultCacheBytes = Math.min(budgetBytes / 4, 64L << 20);
        LsmSettings lsmSettings =
                new LsmSettings(
                        configuredMemtableBytes(settings, Math.min(defaultMemtableBytes, 4L << 20)),
                        configuredMemtableBytes(settings, defaultMemtableBytes),
                        (int) settings.getByteSize("block-bytes", 16L << 10, 256, 4L << 20),
                        settings.getByteSize("cache-bytes", defaultCacheBytes, 0, 1L << 40),
                        (int) settings.getLong("tables-max", 12, 1, 64),
                        Math.max(budgetBytes / 32, 64L << 10));
        settings.rejectUnknown();
        return lsmSettings;
    }

    private static long configuredMemtableBytes(Settings settings, long defaultBytes) {
        return settings.getByteSize("memtable-bytes", defaultBytes, 4L << 10, 4L << 30);
    }

    /**
     * Returns the memory usage at which the memtable is flushed to an SSTable. The memory of a
     * small store follows its data. A growing store doubles with each flush, so it reaches the
     * largest memtable before it has enough SSTables for a compaction.
     *
     * @param liveBytes the size of the store's live entries, including those in the memtable
     */
    long memtableBytes(long liveBytes) {
        return Math.clamp(liveBytes / 2, minMemtableBytes, maxMemtableBytes);
    }
}
