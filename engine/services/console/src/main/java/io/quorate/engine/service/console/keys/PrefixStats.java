package io.quorate.engine.service.console.keys;

import java.util.List;
import java.util.Optional;

/**
 * One page of a scan for the statistics of the children of a prefix. The browser adds up the pages.
 *
 * @param total the number of keys or changes of this page under the prefix, including those not
 *     covered by {@code rows}
 * @param scanned the progress of this page, in keys or changes
 * @param remaining at most how many keys or changes are left to scan
 * @param next where the next page starts
 */
record PrefixStats(
        List<Entry> rows, long total, long scanned, long remaining, Optional<byte[]> next) {
    /**
     * Statistics for one child.
     *
     * @param count the number of keys or changes
     * @param bytes the total size of their keys and values
     */
    record Entry(byte[] key, boolean directory, long count, long bytes) {
        /** Creates the entry for one key or change. */
        Entry(KeyTreeNode child, long bytes) {
            this(child.key(), child.directory(), 1, bytes);
        }

        Entry plus(Entry other) {
            return new Entry(key, directory, count + other.count, bytes + other.bytes);
        }
    }
}
