package io.quorate.backend.xodus;

import io.quorate.spi.plugin.Settings;

/**
 * Settings of either half; README.md explains them.
 *
 * @param fileBytes size of one Xodus file, which is also the unit of its garbage collection
 * @param pageBytes unit of reading, checksums and caching; a power of two
 * @param cacheBytes pages kept in the heap
 */
record XodusSettings(long fileBytes, int pageBytes, long cacheBytes) {
    private static final long KIB = 1 << 10;
    private static final long MIB = 1 << 20;

    static XodusSettings ofLog(Settings settings) {
        return of(settings, Math.min(16 * MIB, Runtime.getRuntime().maxMemory() / 32));
    }

    static XodusSettings ofState(Settings settings) {
        return of(settings, Math.min(128 * MIB, Runtime.getRuntime().maxMemory() / 8));
    }

    private static XodusSettings of(Settings settings, long cacheBytes) {
        long fileBytes = settings.getByteSize("file-bytes", 16 * MIB, 64 * KIB, 1024 * MIB);
        int pageBytes = (int) settings.getByteSize("page-bytes", 4 * KIB, KIB, 64 * KIB);
        long cache = settings.getByteSize("cache-bytes", cacheBytes, 64 * KIB, 1L << 40);
        settings.rejectUnknown();
        if (!isValidGeometry(fileBytes, pageBytes)) {
            throw new IllegalArgumentException(
                    "plugin xodus: page-bytes must be a power of two and file-bytes a multiple of"
                            + " 64KiB; they are "
                            + pageBytes
                            + " and "
                            + fileBytes);
        }
        return new XodusSettings(fileBytes, pageBytes, cache);
    }

    /** Whether the settings accept these sizes. */
    static boolean isValidGeometry(long fileBytes, int pageBytes) {
        boolean page =
                Integer.bitCount(pageBytes) == 1 && pageBytes >= KIB && pageBytes <= 64 * KIB;
        return page && fileBytes > 0 && fileBytes <= 1024 * MIB && fileBytes % (64 * KIB) == 0;
    }

    /** The longest value that is kept in one piece: many must fit into a file. */
    int chunkBytes() {
        return (int) Math.min(1 << 20, fileBytes / 16);
    }
}
