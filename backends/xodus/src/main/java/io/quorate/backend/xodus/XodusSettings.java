package io.quorate.backend.xodus;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.StorageEnv;

/**
 * The settings of a Raft log or state store, which are documented in the module's README.
 *
 * @param fileBytes the size of a Xodus log file, which is also the unit of garbage collection
 * @param pageBytes the unit of reading, checksumming and caching; a power of two
 * @param cacheBytes the capacity of the caches of pages and of their checksums
 */
record XodusSettings(long fileBytes, int pageBytes, long cacheBytes) {
    private static final long KIB = 1 << 10;
    private static final long MIB = 1 << 20;

    /** The log is read sequentially, so its pages are larger. */
    static XodusSettings forLog(StorageEnv env) {
        return parse(env.settings(), env.memoryBudgetBytes(), 16 * MIB, 16 * KIB);
    }

    static XodusSettings forState(StorageEnv env) {
        return parse(env.settings(), env.memoryBudgetBytes(), 128 * MIB, 4 * KIB);
    }

    /**
     * Gives a third of the memory budget to the cache, which exists twice during a snapshot install
     * or a defragmentation. The budget also limits the file size, because garbage collection holds
     * the live records of a whole file in memory.
     */
    private static XodusSettings parse(
            Settings settings, long budgetBytes, long maxDefaultCacheBytes, long defaultPageBytes) {
        long defaultCacheBytes = Math.clamp(budgetBytes / 3, 64 * KIB, maxDefaultCacheBytes);
        long defaultFileBytes = Math.clamp(Long.highestOneBit(budgetBytes / 4), 2 * MIB, 16 * MIB);
        long fileBytes = settings.getByteSize("file-bytes", defaultFileBytes, 64 * KIB, 1024 * MIB);
        int pageBytes = (int) settings.getByteSize("page-bytes", defaultPageBytes, KIB, 64 * KIB);
        long configuredCacheBytes =
                settings.getByteSize("cache-bytes", defaultCacheBytes, 64 * KIB, 1L << 40);
        settings.rejectUnknown();
        if (configuredCacheBytes >= Runtime.getRuntime().maxMemory()) {
            throw new IllegalArgumentException(
                    "plugin xodus: cache-bytes is %d, but must be less than the heap of %d bytes"
                            .formatted(configuredCacheBytes, Runtime.getRuntime().maxMemory()));
        }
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

    /** Returns the part of the cache that holds page checksums. */
    long checksumCacheBytes() {
        return cacheBytes / 32;
    }

    /**
     * Returns the size above which a value is split into chunks. Many chunks must fit into one
     * file.
     */
    int chunkBytes() {
        return (int) Math.min(1 << 20, fileBytes / 16);
    }
}
