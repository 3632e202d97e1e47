package io.quorate.engine.service.console.keys;

import java.util.List;

/**
 * The branches of a prefix with their weights.
 *
 * @param total of keys or changes below the prefix, with those that are in no row
 */
record PrefixStats(List<Entry> rows, long total) {
    /**
     * @param count of keys or of changes
     * @param bytes of their names and values
     * @param estimated whether the bytes come from a sample
     */
    record Entry(byte[] key, boolean folder, long count, long bytes, boolean estimated) {}
}
