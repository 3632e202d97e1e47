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
 * Builds the key index from the rows of a store, which come in order of revision. Rows that a
 * compaction was about to remove are indexed too; the compaction goes on and finds them.
 *
 * <p>Of a row only the fields beside the value are read. The index is made at once, from all rows
 * in order of their keys: to put one after another into a tree that grows touches nodes all over
 * the heap, which costs the processor's caches and the collector several times as much.
 */
public final class IndexLoader {
    /** What a row begins with: the fields before its value, with a key of a hundred bytes. */
    private static final int PREFIX_BYTES = 128;

    /** What a row ends with: its lease. */
    private static final int SUFFIX_BYTES = 16;

    private final KeyValueCodec codec = new KeyValueCodec();
    private final byte[] prefix = new byte[PREFIX_BYTES];
    private final byte[] suffix = new byte[SUFFIX_BYTES];

    /**
     * Each version for itself at first; then, for each key, the newest with the older behind it.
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
        entries = null;
    }

    public static IndexLoader load(ReadView view) {
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            return new IndexLoader(cursor);
        }
    }

    public KeyIndex index() {
        return index;
    }

    /** The largest main revision of any row, 1 without rows (SE-01). */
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
            entries[i] = null; // what is chained has another entry, and the heap is at its fullest
            IndexEntry older = keys == 0 ? null : entries[keys - 1];
            if (older == null || !Arrays.equals(older.key, entry.key)) entries[keys++] = entry;
            else entries[keys - 1] = entry.withOlder(older);
        }
        count = keys;
    }
}
