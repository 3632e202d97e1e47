package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.RecordCache;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

/**
 * Rebuilds the key index from the stored records, which are in revision order. Records that an
 * unfinished compaction has yet to delete are indexed too, and the compaction removes them when it
 * resumes. A compacted tombstone that hides no version is not indexed; see {@link Compactor}.
 *
 * <p>Values are not read. The versions are added one by one, as they were when they were applied,
 * so loading needs no memory besides the index.
 */
public final class IndexLoader {
    private final KeyValueCodec codec = new KeyValueCodec();
    private final RecordMetadataReader metadata = new RecordMetadataReader(codec);

    private final KeyIndex index;
    private long lastRevision = 1;
    private long retainedTombstoneBytes;

    private IndexLoader(Cursor cursor, RecordCache cache, long compactRevision) {
        index = new KeyIndex(cache);
        while (cursor.next()) {
            IndexEntry entry = readEntry(cursor);
            lastRevision = entry.mainRevision;
            if (entry.tombstone() && entry.mainRevision <= compactRevision) {
                if (entry.mainRevision == compactRevision) {
                    retainedTombstoneBytes += cursor.key().length + entry.recordBytes();
                }
                if (KeyIndex.get(index.root(), entry.key) == null) continue;
            }
            index.put(entry.key, newest -> entry);
        }
    }

    /**
     * Loads the index.
     *
     * @param compactRevision the latest compact revision, or -1 if there is none
     */
    public static IndexLoader load(ReadView view, RecordCache cache, long compactRevision) {
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            return new IndexLoader(cursor, cache, compactRevision);
        }
    }

    public KeyIndex index() {
        return index;
    }

    /** Returns the highest main revision of any record, or 1 if there are none. */
    public long lastRevision() {
        return lastRevision;
    }

    /** Returns the size of the stored tombstones at the compact revision, in bytes. */
    public long retainedTombstoneBytes() {
        return retainedTombstoneBytes;
    }

    private IndexEntry readEntry(Cursor cursor) {
        byte[] revisionKey = cursor.key();
        int length = metadata.read(cursor);
        long mainRevision = RevisionKey.mainRevision(revisionKey);
        int subRevision = (int) RevisionKey.subRevision(revisionKey);
        if (RevisionKey.isTombstone(revisionKey)) {
            return IndexEntry.tombstone(codec.key(), mainRevision, subRevision, null);
        }
        return IndexEntry.put(
                codec.key(),
                mainRevision,
                subRevision,
                codec.createRevision(),
                codec.version(),
                codec.lease(),
                length,
                null);
    }
}
