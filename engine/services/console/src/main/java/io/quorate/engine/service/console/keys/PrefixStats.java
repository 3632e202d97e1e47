package io.quorate.engine.service.console.keys;

import java.util.List;

/**
 * Statistics for the children of a prefix.
 *
 * @param total the number of keys or changes under the prefix, including those not covered by
 *     {@code rows}
 */
record PrefixStats(List<Entry> rows, long total) {
    /**
     * Statistics for one child.
     *
     * @param count the number of keys or changes
     * @param bytes the total size of their keys and values
     * @param estimated whether {@code bytes} is extrapolated from a sample
     */
    record Entry(byte[] key, boolean directory, long count, long bytes, boolean estimated) {}
}
