package io.quorate.backend.xodus;

import io.quorate.spi.plugin.Settings;

/**
 * The settings of a Raft log or state store, which are documented in the module's README.
 *
 * @param fileBytes the size of a Xodus log file, which is also the unit of garbage collection
 * @param pageBytes the unit of reading, checksumming and caching; a power of two
 * @param cacheBytes the capacity of the page cache
 */
record XodusSettings(long fileBytes, int pageBytes, long cacheBytes) {
    private static final long KIB = 1 << 10;
    private static final long MIB = 1 << 20;

    static XodusSettings forLog(Settings settings) {
        return parse(settings, Math.min(16 * MIB, Runtime.getRuntime().maxMemory() / 32));
    }

    static XodusSettings forState(Settings settings) {
        return parse(settings, Math.min(128 * MIB, Runtime.getRuntime().maxMemory() / 8));
    }

    private static XodusSettings parse(Settings settings, long defaultCacheBytes) {
        long fileBytes = settings.getByteSize("file-bytes", 16 * MIB, 64 * KIB, 1024 * MIB);
        int pageBytes = (int) settings.getByteSize("page-bytes", 4 * KIB, KIB, 64 * KIB);
        long configuredCacheBytes =
                settings.getByteSize("cache-bytes", defaultCacheBytes, 64 * KIB, 1L << 40);
        settings.rejectUnknown();
        if (!isValidGeometry(fileBytes, pageBytes)) {
            throw new IllegalArgumentException(
                    "plugin xodus: page-bytes must be a power of two and file-bytes a multiple of"
                            + " 64KiB; they are "
                            + pageBytes
                            + " and "
                            + fileBytes);
        }
        return new XodusSettings(fileBytes, pageBytes, configuredCacheBytes);
    }

    /** Returns whether the file and page sizes are valid. */
    static boolean isValidGeometry(long fileBytes, int pageBytes) {
        boolean validPageSize =
                Integer.bitCount(pageBytes) == 1 && pageBytes >= KIB && pageBytes <= 64 * KIB;
        return validPageSize
                && fileBytes > 0
                && fileBytes <= 1024 * MIB
                && fileBytes % (64 * KIB) == 0;
    }

    /**
     * Returns the size above which a value is split into chunks. Many chunks must fit into one
     * file.
     */
    int chunkBytes() {
        return (int) Math.min(1 << 20, fileBytes / 16);
    }
}
