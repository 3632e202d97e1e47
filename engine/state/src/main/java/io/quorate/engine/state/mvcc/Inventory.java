package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * What a state store held at one revision. A member compares it with the records when it loads
 * them, because a backend can lose records and still report the right position (ADR 44).
 *
 * <p>The inventory is a record of {@link Keyspaces#CHECKPOINT}, with its components as big-endian
 * longs. A store without one gets it at the next commit.
 *
 * @param consecutiveAfter every later revision has its records, unless it is compacted. Earlier
 *     revisions may have been imported, with gaps
 * @param revision the store has reached this revision
 * @param liveKeys the number of keys that existed at that revision
 */
public record Inventory(long consecutiveAfter, long revision, long liveKeys) {
    /** Precedes the other keys of the keyspace. */
    private static final byte[] KEY = {0};

    private static final int BYTES = 3 * Long.BYTES;

    /** Keeps the record out of most commits under a light load. */
    private static final long REVISIONS_PER_UPDATE = 64;

    /** Returns the inventory of a store, if it has one. */
    static Optional<Inventory> find(ReadView view) {
        return Optional.ofNullable(view.get(Keyspaces.CHECKPOINT, KEY))
                .filter(record -> record.length == BYTES)
                .map(ByteBuffer::wrap)
                .map(in -> new Inventory(in.getLong(), in.getLong(), in.getLong()));
    }

    /** Returns the inventory of a store that has none. It is due at once. */
    static Inventory startingAfter(long revision) {
        return new Inventory(revision, -REVISIONS_PER_UPDATE, 0);
    }

    /**
     * Adds a new inventory to a batch if one is due, and returns the current one.
     *
     * @param state the state that the store has once the batch is committed
     * @param isSync whether the commit is synced, which makes any change due
     */
    Inventory update(IndexSnapshot state, boolean isSync, WriteBatch batch) {
        boolean isDue =
                state.revision() - revision >= (isSync ? 1 : REVISIONS_PER_UPDATE)
                        || state.compactRevision() > revision;
        if (!isDue) return this;
        var next = new Inventory(consecutiveAfter, state.revision(), state.root().liveKeys);
        ByteBuffer out = ByteBuffer.allocate(BYTES).putLong(consecutiveAfter);
        batch.put(
                Keyspaces.CHECKPOINT,
                KEY,
                out.putLong(next.revision).putLong(next.liveKeys).array());
        return next;
    }

    /** Returns the revision after which no revision may be missing. */
    long completeAfter(long compactRevision) {
        return Math.max(consecutiveAfter, compactRevision);
    }

    /**
     * Checks the number of keys in a loaded index.
     *
     * @throws StorageException.CorruptionException if it differs
     */
    void verifyKeys(KeyIndex.Node root, long compactRevision) {
        // An earlier build may have compacted the store without updating the inventory.
        if (revision < compactRevision) return;
        long found = KeyIndex.countAt(root, null, null, revision);
        if (found != liveKeys) {
            throw RevisionSequence.lossException(
                    "records (revision %d has %d keys instead of %d)"
                            .formatted(revision, found, liveKeys));
        }
    }

    /**
     * Checks the records that an index checkpoint covers, which loading has not read. Reads all
     * their keys.
     *
     * @param state the state that the view has
     * @param lastRevision the revision of the checkpoint
     * @param isCanceled ends the check early
     * @throws StorageException.CorruptionException if a record is missing
     */
    void verifyRecords(
            ReadView view, IndexSnapshot state, long lastRevision, BooleanSupplier isCanceled) {
        long boundary = completeAfter(state.compactRevision());
        // Up to the boundary, the store may also have garbage that the index lacks.
        long missingValues = KeyIndex.countAt(state.root(), null, null, boundary);
        long missingChanges = countVersions(state.root(), boundary, lastRevision);
        byte[] end = RevisionKey.of(Math.max(boundary, lastRevision) + 1, 0, false);
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, end, false)) {
            while (cursor.next()) {
                if (isCanceled.getAsBoolean()) return;
                byte[] key = cursor.key();
                if (RevisionKey.mainRevision(key) > boundary) missingChanges--;
                else if (!RevisionKey.isTombstone(key)) missingValues--;
            }
        }
        long missing = Math.max(missingValues, 0) + missingChanges;
        if (missing > 0) throw RevisionSequence.lossException(missing + " records");
    }

    /** Returns the number of versions after one revision, up to and including another. */
    private static long countVersions(KeyIndex.Node root, long after, long last) {
        long[] count = {0};
        KeyIndex.ascend(
                root,
                null,
                null,
                newest -> {
                    IndexEntry entry = newest.newestAt(last);
                    for (; entry != null && entry.mainRevision > after; entry = entry.older()) {
                        count[0]++;
                    }
                    return true;
                });
        return count[0];
    }
}
