package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * The size-tiered compaction policy for SSTables, and the merge that both compactions and flushes
 * use.
 */
final class SsTableCompaction {
    /** Minimum amount of garbage that justifies a full compaction to reclaim space. */
    private static final long MIN_GARBAGE_BYTES = 8L << 20;

    /** Number of bytes that a merge processes between checks for cancellation. */
    private static final int CANCEL_CHECK_INTERVAL_BYTES = 1 << 20;

    /** A merge copies the values up to this size through one buffer, instead of allocating them. */
    private static final int VALUE_BUFFER_BYTES = 16 << 10;

    private SsTableCompaction() {}

    /** An input of a merge: an SSTable or a memtable. */
    interface Layer {
        EntryIterator iterator(int keyspace);

        boolean hasKeyspaceTombstone(int keyspace);

        static Layer of(SsTable table) {
            return new Layer() {
                @Override
                public EntryIterator iterator(int keyspace) {
                    return table.iterator(keyspace, null, null, false, false);
                }

                @Override
                public boolean hasKeyspaceTombstone(int keyspace) {
                    return table.hasKeyspaceTombstone(keyspace);
                }
            };
        }

        static Layer of(MemTable memtable) {
            return new Layer() {
                @Override
                public EntryIterator iterator(int keyspace) {
                    return memtable.tree(keyspace).size() == 0
                            ? EntryIterator.EMPTY
                            : EntryIterator.of(memtable.tree(keyspace).iterator(null, null, false));
                }

                @Override
                public boolean hasKeyspaceTombstone(int keyspace) {
                    return memtable.hasKeyspaceTombstone(keyspace);
                }
            };
        }
    }

    /**
     * Selects adjacent SSTables to compact, newest first, or none if no compaction is needed.
     * Selects all of them if they are more than 1.6 times as large as their live entries.
     *
     * @param hasSpaceFor tests whether there is disk space for an output of the given size, so that
     *     no compaction starts that cannot finish
     */
    static List<SsTable> pickInputs(
            VersionResources resources, int maxTables, LongPredicate hasSpaceFor) {
        List<SsTable> tables = resources.tables();
        long liveBytes = resources.totalTableLiveBytes();
        if (hasExcessGarbage(resources.tableBytes(), liveBytes)
                && tables.size() > 1
                && hasSpaceFor.test(liveBytes)) {
            return tables;
        }
        long[] tableSizes = tables.stream().mapToLong(SsTable::bytes).toArray();
        int first = tables.size() - countSmallOldestTables(tableSizes, maxTables);
        if (first < tables.size()
                && hasSpaceFor.test(Arrays.stream(tableSizes, first, tables.size()).sum())) {
            return tables.subList(first, tables.size());
        }
        return pickNewest(tables, maxTables, hasSpaceFor);
    }

    /**
     * Returns how many of the oldest SSTables to compact, or 0 if their number is within the limit.
     * Selects at least two, which together are no larger than the largest table.
     *
     * <p>Memtables grow with the store, so its first tables are its smallest. Merging them is much
     * cheaper than the size-tiered policy, which would select all tables.
     */
    static int countSmallOldestTables(long[] bytesNewestFirst, int maxTables) {
        if (bytesNewestFirst.length <= maxTables) return 0;
        long remainingBytes = Arrays.stream(bytesNewestFirst).max().orElseThrow();
        int count = 0;
        for (int i = bytesNewestFirst.length - 1; i >= 0; i--, count++) {
            remainingBytes -= bytesNewestFirst[i];
            if (remainingBytes < 0) break;
        }
        return count >= 2 ? count : 0;
    }

    /** Returns whether SSTables have enough garbage to justify rewriting their live entries. */
    static boolean hasExcessGarbage(long tableBytes, long liveBytes) {
        return tableBytes - liveBytes > Math.max(MIN_GARBAGE_BYTES, liveBytes * 3 / 5);
    }

    /** Selects the newest SSTables to compact, or none if their number is within the limit. */
    static List<SsTable> pickNewest(
            List<SsTable> tables, int maxTables, LongPredicate hasSpaceFor) {
        long[] tableSizes = tables.stream().mapToLong(SsTable::bytes).toArray();
        int count = countTablesToCompact(tableSizes, maxTables);
        return hasSpaceFor.test(Arrays.stream(tableSizes, 0, count).sum())
                ? tables.subList(0, count)
                : List.of();
    }

    /**
     * Returns how many of the newest SSTables to compact, or 0 if their number is within the limit.
     *
     * <p>The policy is size-tiered. Starting with the newest, tables are selected while the next
     * one is no larger than all selected ones together. If that selects only one table, the allowed
     * size ratio is doubled until it selects at least two. Each rewrite thus moves data into a
     * substantially larger table, so write amplification is logarithmic in the data size. Merging
     * the two smallest tables would look cheaper, but the smallest is always the newest, so every
     * flush would rewrite its neighbor.
     */
    static int countTablesToCompact(long[] bytesNewestFirst, int maxTables) {
        if (bytesNewestFirst.length <= maxTables) return 0;
        for (int sizeRatio = 1; ; sizeRatio *= 2) {
            long selectedBytes = Math.max(1, bytesNewestFirst[0]);
            int count = 1;
            while (count < bytesNewestFirst.length
                    && bytesNewestFirst[count] / sizeRatio <= selectedBytes) {
                selectedBytes += bytesNewestFirst[count];
                count++;
            }
            if (count >= 2) return count;
        }
    }

    /**
     * Returns whether the oldest SSTable has tombstones or cleared keyspaces, which a rewrite would
     * drop.
     */
    static boolean hasTombstones(SsTable oldest) {
        if (oldest.tombstoneCount() > 0) return true;
        for (int keyspace = 0; keyspace < Manifest.KEYSPACE_COUNT; keyspace++) {
            if (oldest.hasKeyspaceTombstone(keyspace)) return true;
        }
        return false;
    }

    /**
     * Merges layers into one SSTable.
     *
     * @param layersNewestFirst layers that are adjacent in age
     * @param bottommost whether no older layer exists, so that tombstones can be dropped
     * @param cancelled polled after each MiB; if true, the merge throws {@link
     *     StorageException.ClosedException}
     */
    static void merge(
            List<Layer> layersNewestFirst,
            boolean bottommost,
            SsTableWriter writer,
            BooleanSupplier cancelled)
            throws IOException {
        byte[] valueBuffer = new byte[VALUE_BUFFER_BYTES];
        int bytesSinceCheck = 0;
        for (int keyspace = 0; keyspace < Manifest.KEYSPACE_COUNT; keyspace++) {
            List<EntryIterator> iterators = new ArrayList<>();
            boolean cleared = false;
            for (int i = 0; !cleared && i < layersNewestFirst.size(); i++) {
                EntryIterator iterator = layersNewestFirst.get(i).iterator(keyspace);
                if (iterator != EntryIterator.EMPTY) iterators.add(iterator);
                cleared = layersNewestFirst.get(i).hasKeyspaceTombstone(keyspace);
            }
            boolean dropTombstones = bottommost || cleared;
            if (cleared && !bottommost) writer.markCleared(keyspace);
            if (iterators.isEmpty()) continue;
            EntryIterator mergedIterator = EntryIterator.merge(iterators, false);
            while (mergedIterator.next()) {
                byte[] value = mergedIterator.value(valueBuffer);
                int valueBytes = Math.max(0, mergedIterator.valueLength());
                bytesSinceCheck += mergedIterator.key().length + valueBytes;
                if (bytesSinceCheck >= CANCEL_CHECK_INTERVAL_BYTES) {
                    bytesSinceCheck = 0;
                    if (cancelled.getAsBoolean()) {
                        throw new StorageException.ClosedException("state store");
                    }
                }
                if (value == MemTable.TOMBSTONE && dropTombstones) continue;
                writer.add(keyspace, mergedIterator.key(), value, valueBytes);
            }
        }
    }
}
