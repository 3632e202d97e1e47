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
    /** Covers the fields that precede the value, for a key of about 100 bytes. */
    private static final int PREFIX_BYTES = 128;

    /** Covers the lease field, which follows the value. */
    private static final int SUFFIX_BYTES = 16;

    private final KeyValueCodec codec = new KeyValueCodec();
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final byte[] suffix = new byte[SUFFIX_BYTES];

    /**
     * First one entry per version; after {@link #chainVersions}, the newest version of each key.
     */
    private IndexEntry[] entries = new IndexEntry[64];

    private int count;
    private final long lastRevision;
    private final KeyIndex index;

    private IndexLoader(Cursor cursor) {
        while (cursor.next()) add(readEntry(cursor));
        lastRevision = count == 0 ? 1 : entries[count - 1].mainRevision;
        IndexEntrySorter.sort(entries, count);
        chainVersions();
        index = KeyIndex.of(entries, count);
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
        if (count == entries.length) entries = Arrays.copyOf(entries, 2 * count);
        entries[count++] = entry;
    }

    private IndexEntry readEntry(Cursor cursor) {
        byte[] revisionKey = cursor.key();
        int length = cursor.readPrefixAndSuffix(prefix, suffix);
        if (!codec.readPrefixAndSuffix(prefix, suffix, length)) codec.read(cursor.value());
        long main = RevisionKey.mainRevision(revisionKey);
        int sub = (int) RevisionKey.subRevision(revisionKey);
        if (RevisionKey.isTombstone(revisionKey)) {
            return IndexEntry.tombstone(codec.key(), main, sub, null, null);
        }
        return IndexEntry.put(
                codec.key(),
                main,
                sub,
                codec.createRevision(),
                codec.version(),
                codec.lease(),
                null,
                null);
    }

    private void chainVersions() {
        int keys = 0;
        for (int i = 0; i < count; i++) {
            IndexEntry entry = entries[i];
            entries[i] = null; // release the unlinked entry early, because heap usage peaks here
            IndexEntry older = keys == 0 ? null : entries[keys - 1];
            if (older == null || !Arrays.equals(older.key, entry.key)) entries[keys++] = entry;
            else entries[keys - 1] = entry.withOlder(older);
        }
        count = keys;
    }
}
