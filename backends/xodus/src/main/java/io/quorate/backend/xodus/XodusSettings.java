package io.quorate.backend.xodus;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider.Part;

/**
 * The settings of a Raft log or state store, which are documented in the module's README.
 *
 * @param part the store that the settings are for
 * @param fileBytes the size of a Xodus log file, which is also the unit of garbage collection
 * @param pageBytes the unit of reading, checksumming and caching; a power of two
 * @param cacheBytes the capacity of the caches of pages, of their checksums and of tree nodes
 * @param acceptsPrefix whether to fall back to an older checkpoint if the latest lacks its data
 */
record XodusSettings(
        Part part, long fileBytes, int pageBytes, long cacheBytes, boolean acceptsPrefix) {
    private static final long KIB = 1 << 10;
    private static final long MIB = 1 << 20;

    XodusSettings(Part part, long fileBytes, int pageBytes, long cacheBytes) {
        this(part, fileBytes, pageBytes, cacheBytes, false);
    }

    static XodusSettings forLog(StorageEnv env) {
        var parsed = parse(Part.LOG, env.settings(), env.memoryBudgetBytes());
        return new XodusSettings(
                Part.LOG,
                parsed.fileBytes,
                parsed.pageBytes,
                parsed.cacheBytes,
                env.acceptsLogPrefix());
    }

    static XodusSettings forState(StorageEnv env) {
        return parse(Part.STATE, env.settings(), env.memoryBudgetBytes());
    }

    /** Returns the capacity of the buffer for lazy commits. */
    static long bufferBytes(StorageEnv env) {
        return Math.clamp(env.memoryBudgetBytes() / 8, 64 * KIB, 4 * MIB);
    }

    /**
     * Gives a third of the memory budget to the cache, which exists twice during a snapshot install
     * or a defragmentation. The budget also limits the file size, because garbage collection holds
     * the live records of a whole file in memory. Files below 2 MiB are only for tests, because a
     * store of ordinary size would run out of file descriptors.
     */
    static XodusSettings parse(Part part, Settings settings, long budgetBytes) {
        long maxDefaultCacheBytes = part == Part.LOG ? 4 * MIB : 32 * MIB;
        // The log is read sequentially, so its pages are larger.
        long defaultPageBytes = part == Part.LOG ? 16 * KIB : 4 * KIB;
        long defaultCacheBytes = Math.clamp(budgetBytes / 3, 64 * KIB, maxDefaultCacheBytes);
        long defaultFileBytes = Math.clamp(Long.highestOneBit(budgetBytes / 4), 2 * MIB, 16 * MIB);
        long minFileBytes = settings.getBoolean("unsafe-small-files", false) ? 64 * KIB : 2 * MIB;
        long fileBytes =
                settings.getByteSize("file-bytes", defaultFileBytes, minFileBytes, 1024 * MIB);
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
        return new XodusSettings(part, fileBytes, pageBytes, configuredCacheBytes);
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

    /** Returns the part of the cache that holds the nodes of the {@link TreeIndex}. */
    long indexBytes() {
        return cacheBytes - pageCacheBytes() - checksumCacheBytes();
    }

    long pageCacheBytes() {
        return part == Part.LOG ? cacheBytes - checksumCacheBytes() : cacheBytes / 2;
    }

    /**
     * Returns the associativity of the page cache. Xodus can map all pages within 64 KiB to one
     * set, so its default of two ways would hold only two. A small cache gets fewer ways.
     */
    int pageCacheWays() {
        return Math.clamp(pageCacheBytes() / pageBytes / 16, 2, (int) (128 * KIB / pageBytes));
    }

    /** Returns the records per tree node. Each append rewrites a path, so the log's are small. */
    int nodeRecords() {
        return part == Part.LOG ? 32 : TreeIndex.NODE_RECORDS;
    }

    /**
     * Returns the live share of a file below which it is collected. Log entries soon die anyway.
     */
    int minUtilizationPercent() {
        return part == Part.LOG ? 25 : 50;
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
