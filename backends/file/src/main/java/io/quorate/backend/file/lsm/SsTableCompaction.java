package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/** Which tables become one, and how. */
final class SsTableCompaction {
    /** Below this a full merge for the sake of space is not worth it. */
    private static final long MIN_GARBAGE_BYTES = 64L << 20;

    /** What a merge writes from one question whether to end to the next. */
    private static final int CANCEL_CHECK_INTERVAL_BYTES = 1 << 20;

    private SsTableCompaction() {}

    /** What a merge reads: a table, or a mem-table. */
    interface Layer {
        EntryIterator iterator(int keyspace);

        boolean isCleared(int keyspace);

        static Layer of(SsTable table) {
            return new Layer() {
                @Override
                public EntryIterator iterator(int keyspace) {
                    return table.iterator(keyspace, null, null, false, false);
                }

                @Override
                public boolean isCleared(int keyspace) {
                    return table.isCleared(keyspace);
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
                public boolean isCleared(int keyspace) {
                    return memtable.isCleared(keyspace);
                }
            };
        }
    }

    /**
     * Tables that should become one, next to each other, newest first; none when all is well.
     * Everything is taken when more than half of it is dead.
     *
     * @param fits whether there is room for a new table of so many bytes: a merge that cannot end
     *     must not begin
     */
    static List<SsTable> pickInputs(VersionResources resources, int maxTables, LongPredicate fits) {
        List<SsTable> tables = resources.tables();
        long liveBytes = resources.totalTableLiveBytes();
        long garbageBytes = resources.tableBytes() - liveBytes;
        boolean mostlyGarbage =
                garbageBytes > MIN_GARBAGE_BYTES
                        && garbageBytes > resources.tableBytes() / 2
                        && tables.size() > 1;
        if (mostlyGarbage && fits.test(liveBytes)) return tables;
        long[] bytes = tables.stream().mapToLong(SsTable::bytes).toArray();
        int count = countTablesToCompact(bytes, maxTables);
        return fits.test(Arrays.stream(bytes, 0, count).sum())
                ? tables.subList(0, count)
                : List.of();
    }

    /**
     * How many of the newest become one; 0 when there are no more tables than there may be.
     *
     * <p>Size-tiered: from the newest on, tables are taken while the next is no larger than all
     * taken so far together; where not even the second is, no larger than twice as much, and so on.
     * A table that is rewritten so becomes part of one that is larger by a good share, which is why
     * the bytes written grow with the logarithm of the data. (To merge the two smallest instead
     * looks cheaper each time and is not: the smallest is always the newest, and its neighbour
     * would be rewritten by every flush.)
     */
    static int countTablesToCompact(long[] bytesNewestFirst, int maxTables) {
        if (bytesNewestFirst.length <= maxTables) return 0;
        for (int factor = 1; ; factor *= 2) {
            long selectedBytes = Math.max(1, bytesNewestFirst[0]);
            int count = 1;
            while (count < bytesNewestFirst.length
                    && bytesNewestFirst[count] / factor <= selectedBytes) {
                selectedBytes += bytesNewestFirst[count];
                count++;
            }
            if (count >= 2) return count;
        }
    }

    /** Whether a rewrite of the oldest table would drop something. */
    static boolean hasTombstones(SsTable oldest) {
        if (oldest.tombstones() > 0) return true;
        for (int keyspace = 0; keyspace < Manifest.KEYSPACES; keyspace++) {
            if (oldest.isCleared(keyspace)) return true;
        }
        return false;
    }

    /**
     * Writes layers as one.
     *
     * @param newestFirst next to each other in age
     * @param bottommost whether nothing older exists, so that tombstones have done their work
     * @param cancelled asked after each MiB; true ends the merge with Closed
     */
    static void merge(
            List<Layer> newestFirst,
            boolean bottommost,
            SsTableWriter writer,
            BooleanSupplier cancelled)
            throws IOException {
        int bytesSinceCheck = 0;
        for (int keyspace = 0; keyspace < Manifest.KEYSPACES; keyspace++) {
            List<EntryIterator> iterators = new ArrayList<>();
            boolean cleared = false;
            for (int i = 0; !cleared && i < newestFirst.size(); i++) {
                EntryIterator iterator = newestFirst.get(i).iterator(keyspace);
                if (iterator != EntryIterator.EMPTY) iterators.add(iterator);
                cleared = newestFirst.get(i).isCleared(keyspace);
            }
            boolean dropTombstones = bottommost || cleared;
            if (cleared && !bottommost) writer.clear(keyspace);
            if (iterators.isEmpty()) continue;
            EntryIterator merged = EntryIterator.merge(iterators, false);
            while (merged.next()) {
                byte[] value = merged.value();
                bytesSinceCheck += merged.key().length + value.length;
                if (bytesSinceCheck >= CANCEL_CHECK_INTERVAL_BYTES) {
                    bytesSinceCheck = 0;
                    if (cancelled.getAsBoolean()) {
                        throw new StorageException.ClosedException("state store");
                    }
                }
                if (value == MemTable.TOMBSTONE && dropTombstones) continue;
                writer.add(keyspace, merged.key(), value);
            }
        }
    }
}
