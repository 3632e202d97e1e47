package io.quorate.backend.file.wal;

import io.quorate.spi.plugin.Settings;

/**
 * The settings of the Raft log, which are documented in the module's README.
 *
 * @param segmentBytes the size of a segment file
 * @param cacheBytes the total payload size of the recent entries that are cached on the heap
 */
record WalSettings(long segmentBytes, long cacheBytes) {
    static WalSettings of(Settings settings) {
        WalSettings parsed =
                new WalSettings(
                        settings.getByteSize("segment-bytes", 64L << 20, 64L << 10, 1L << 30),
                        settings.getByteSize("cache-bytes", 1L << 20, 0, 1L << 40));
        settings.rejectUnknown();
        return parsed;
    }
}
