package io.quorate.backend.file.wal;

import io.quorate.spi.plugin.Settings;

/**
 * Settings of the raft log; README.md explains them.
 *
 * @param segmentBytes size of one segment file
 * @param cacheBytes payload of recent entries kept in the heap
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
