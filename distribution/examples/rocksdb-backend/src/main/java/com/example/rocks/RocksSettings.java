package com.example.rocks;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.StorageEnv;

/** The sizes of a database's block cache and write buffer, which are outside the heap. */
record RocksSettings(long cacheBytes, long memtableBytes) {
    private static final long MIB = 1 << 20;

    static RocksSettings of(StorageEnv env) {
        return read(env.settings(), env.memoryBudgetBytes(), env.nativeMemoryBytes());
    }

    /** The memory must cover the cache, two write buffers, and RocksDB's indexes. */
    static RocksSettings read(Settings settings, long budgetBytes, long nativeBytes) {
        long bufferBytes = Math.clamp(budgetBytes / 4 + nativeBytes / 8, MIB, 64 * MIB);
        long cacheBytes = Math.clamp(budgetBytes / 4, MIB, 64 * MIB) + nativeBytes / 2;
        var result =
                new RocksSettings(
                        settings.getByteSize("cache-bytes", cacheBytes, MIB, 1L << 40),
                        settings.getByteSize("memtable-bytes", bufferBytes, 64L << 10, 4L << 30));
        settings.rejectUnknown();
        return result;
    }
}
