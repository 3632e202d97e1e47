package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.IndexEntrySorter;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import java.util.Arrays;

/**
 * Rebuilds the key index from the stored records, which are in revision order. Records that an
 * unfinished compaction has yet to delete are indexed too, and the compaction removes them when it
 * resumes.
 *
 * <p>Values are not read. The entries are sorted by key and bulk-loaded, because inserting them one
 * by one touches nodes all over the heap, which costs several times as much in cache misses and
 * garbage collection.
 */
public final class IndexLoader {
    /**
     * Number of bytes read from the start of a record: enough for the fields that precede the
     * value, if the key has up to about 100 bytes.
     */
    private static final int PREFIX_BYTES = 128;

    /**
     * Number of bytes read from the end of a record: enough for the lease field, which follows the
     * value.
     */
    private static final int SUFFIX_BYTES = 16;

    private final KeyValueCodec codec = new KeyValueCodec();
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final byte[] suffix = new byte[SUFFIX_BYTES];

    /**
     * Initially holds one entry per version. After {@link #chainVersions}, holds the newest version
     * of each key.
     */
    private IndexEntry[] entries = new IndexEntry[64];

    private int entryCount;
    private final long lastRevision;
    private final KeyIndex index;

    private IndexLoader(Cursor cursor) {
        while (cursor.next()) add(readEntry(cursor));
        lastRevision = entryCount == 0 ? 1 : entries[entryCount - 1].mainRevision;
        IndexEntrySorter.sort(entries, entryCount);
        chainVersions();
        index = KeyIndex.bulkLoad(entries, entryCount);
        entries = new IndexEntry[0]; // free the array
    }

    public static IndexLoader load(ReadView view) {
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            return new IndexLoader(cursor);
        }
    }

    public KeyIndex index() {
        return index;
    }

    /** Returns the highest main revision of any record, or 1 if there are none. */
    public long lastRevision() {
        return lastRevision;
    }

    private void add(IndexEntry entry) {
        if (entryCount == entries.length) entries = Arrays.copyOf(entries, 2 * entryCount);
        entries[entryCount++] = entry;
    }

    private IndexEntry readEntry(Cursor cursor) {
        byte[] revisionKey = cursor.key();
        int length = cursor.readValuePrefixAndSuffix(prefix, suffix);
        if (!codec.readPrefixAndSuffix(prefix, suffix, length)) codec.read(cursor.value());
        long mainRevision = RevisionKey.mainRevision(revisionKey);
        int subRevision = (int) RevisionKey.subRevision(revisionKey);
        if (RevisionKey.isTombstone(revisionKey)) {
            return IndexEntry.tombstone(codec.key(), mainRevision, subRevision, null, null)
                    .withRecordBytes(length);
        }
        return IndexEntry.put(
                        codec.key(),
                        mainRevision,
                        subRevision,
                        codec.createRevision(),
                        codec.version(),
                        codec.lease(),
                        null,
                        null)
                .withRecordBytes(length);
    }

    private void chainVersions() {
        int keyCount = 0;
        for (int i = 0; i < entryCount; i++) {
            IndexEntry entry = entries[i];
            entries[i] = null; // release the unlinked entry early, because heap usage peaks here
            IndexEntry older = keyCount == 0 ? null : entries[keyCount - 1];
            if (older == null || !Arrays.equals(older.key, entry.key)) entries[keyCount++] = entry;
            else {
                entries[keyCount - 1] = entry.withOlder(older).withRecordBytes(entry.recordBytes());
            }
        }
        entryCount = keyCount;
    }
}
