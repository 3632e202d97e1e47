package io.quorate.backend.file.wal;

import io.quorate.spi.plugin.Settings;

/**
 * The settings of the Raft log, which are documented in the module's README.
 *
 * @param segmentBytes the size of a segment file
 * @param cacheBytes the total size of the recent entries that are cached on the heap
 * @param groupBytes the size limit of a commit group, unless it consists of a single batch
 */
public record WalSettings(long segmentBytes, long cacheBytes, int groupBytes) {
    /** Leaves half of the memory budget to the index of the entries. */
    public static WalSettings of(Settings settings, long budgetBytes) {
        long defaultCacheBytes = Math.min(1L << 20, budgetBytes / 4);
        WalSettings parsed =
                new WalSettings(
                        settings.getByteSize("segment-bytes", 64L << 20, 64L << 10, 1L << 30),
                        settings.getByteSize("cache-bytes", defaultCacheBytes, 0, 1L << 40),
                        Math.clamp(budgetBytes / 8, 64 << 10, 8 << 20));
        settings.rejectUnknown();
        return parsed;
    }
}
