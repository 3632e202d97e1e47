package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

/**
 * The compacted tombstones that are newer than the index checkpoint. Without them, loading the
 * checkpoint would bring back the keys that they deleted. Compaction moves them to {@link
 * Keyspaces#CHECKPOINT}, and deletes them there once a newer checkpoint has taken over.
 *
 * <p>Confined to the apply thread, except where noted.
 */
public final class TombstoneLog {
    /** The revision to {@link #keepAfter} if there is no checkpoint. */
    public static final long KEEP_NONE = Long.MAX_VALUE - 1;

    private long keptAfterRevision = KEEP_NONE;

    /** No tombstone that precedes this key is left, apart from uncommitted deletions. */
    private byte[] firstKey = RevisionKey.of(1, 0, false);

    private volatile long bytes;

    /** Opens the log of a store. */
    public TombstoneLog(ReadView view) {
        try (Cursor cursor = cursor(view, firstKey)) {
            while (cursor.next()) bytes = bytes + recordBytes(cursor);
        }
    }

    /** Sets the revision of the oldest checkpoint that is in effect or being written. */
    public void keepAfter(long revision) {
        keptAfterRevision = revision;
    }

    /** Returns the size of the log in the store, in bytes. Thread-safe. */
    public long bytes() {
        return bytes;
    }

    /** Returns a cursor over tombstones, with the same keys and values as in the key keyspace. */
    static Cursor cursor(ReadView view, byte[] from) {
        return view.cursor(Keyspaces.CHECKPOINT, from, null, false);
    }

    /** Adds a tombstone that compaction deletes, if a checkpoint needs it. */
    void add(byte[] revisionKey, byte[] record, ReadView view, WriteBatch batch) {
        if (RevisionKey.mainRevision(revisionKey) <= keptAfterRevision) return;
        // A compaction may be repeated after a restart.
        if (view.get(Keyspaces.CHECKPOINT, revisionKey) != null) return;
        batch.put(Keyspaces.CHECKPOINT, revisionKey, record);
        bytes = bytes + revisionKey.length + record.length;
    }

    /** Deletes tombstones that no checkpoint needs, and returns false if some remain. */
    boolean trim(ReadView view, StepBudget budget, WriteBatch batch) {
        if (bytes == 0) return true;
        try (Cursor cursor = cursor(view, firstKey)) {
            while (cursor.next()) {
                byte[] key = cursor.key();
                long revision = RevisionKey.mainRevision(key);
                if (revision > keptAfterRevision) break;
                if (budget.isSpent()) return false;
                budget.charge(recordBytes(cursor));
                batch.delete(Keyspaces.CHECKPOINT, key.clone());
                bytes = bytes - recordBytes(cursor);
                firstKey = RevisionKey.of(revision, RevisionKey.subRevision(key) + 1, false);
            }
        }
        return true;
    }

    private static int recordBytes(Cursor cursor) {
        return cursor.key().length + cursor.value().length;
    }
}
