package io.quorate.engine.state.mvcc;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Optional;

/**
 * Adds stored records to a key index, in revision order: all of them to an empty index, or the
 * later ones to a checkpoint. Records that an unfinished compaction has yet to delete are indexed
 * too, and the compaction removes them when it resumes. A tombstone that the {@link Compactor}
 * finds without the index is not indexed, unless it hides a version.
 *
 * <p>Values are not read. The versions are added one by one, as they were when they were applied,
 * so loading needs no memory besides the index. Loading fails with a {@link
 * io.quorate.spi.storage.StorageException.CorruptionException} if the records do not match the
 * {@link Inventory}.
 */
public final class IndexLoader {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.state");

    /** Progress is logged every few seconds. */
    private static final int RECORDS_PER_MESSAGE = 500_000;

    private static final int RECORDS_PER_CHECK = 16;

    private final KeyValueCodec codec = new KeyValueCodec();
    private final RecordMetadataReader metadata = new RecordMetadataReader(codec);
    private final KeyIndex index;
    private final long finishedCompactRevision;
    private final long compactRevision;
    private final Optional<Inventory> inventory;
    private final RevisionSequence sequence;
    private final long checkpointRevision;
    private long lastRevision;
    private long records;

    /**
     * A complete index.
     *
     * @param lastRevision the highest main revision of any record or of the checkpoint; at least 1
     * @param records the number of records that were read
     * @param checkpointRevision the records up to this revision were not read; 0 if all were
     */
    public record Loaded(
            KeyIndex index,
            long lastRevision,
            long records,
            long checkpointRevision,
            Inventory inventory) {}

    private IndexLoader(KeyIndex index, ReadView view, MetaStore meta, long checkpointRevision) {
        this.index = index;
        this.finishedCompactRevision = Compactor.finishedRevision(meta);
        this.compactRevision = Compactor.lastCompactRevision(meta);
        this.checkpointRevision = checkpointRevision;
        this.lastRevision = Math.max(1, checkpointRevision);
        this.inventory = Inventory.find(view);
        long completeAfter =
                inventory.map(found -> found.completeAfter(compactRevision)).orElse(Long.MAX_VALUE);
        this.sequence = new RevisionSequence(Math.max(completeAfter, checkpointRevision));
    }

    /** Adds all records to an empty index. */
    public static Loaded rebuild(KeyIndex index, ReadView view, MetaStore meta) {
        var loader = new IndexLoader(index, view, meta, 0);
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            while (cursor.next()) loader.add(cursor);
        }
        return loader.result();
    }

    /**
     * Adds the records after a revision, and the {@link TombstoneLog}, to a checkpoint.
     *
     * @param index has all versions up to the revision, and may have some later ones
     */
    public static Loaded replay(KeyIndex index, long revision, ReadView view, MetaStore meta) {
        var loader = new IndexLoader(index, view, meta, revision);
        byte[] from = RevisionKey.of(revision + 1, 0, false);
        try (Cursor stored = view.cursor(Keyspaces.KEY, from, null, false);
                Cursor compacted = TombstoneLog.cursor(view, from)) {
            boolean hasCompacted = compacted.next();
            while (stored.next()) {
                while (hasCompacted && Arrays.compareUnsigned(compacted.key(), stored.key()) < 0) {
                    loader.add(compacted);
                    hasCompacted = compacted.next();
                }
                loader.add(stored);
            }
            for (; hasCompacted; hasCompacted = compacted.next()) loader.add(compacted);
        }
        return loader.result();
    }

    private Loaded result() {
        inventory.ifPresent(expected -> {
            sequence.requireReached(expected.revision());
            expected.verifyKeys(index.root(), compactRevision);
        });
        return new Loaded(
                index,
                lastRevision,
                records,
                checkpointRevision,
                inventory.orElseGet(() -> Inventory.startingAfter(lastRevision)));
    }

    private void add(Cursor cursor) {
        sequence.add(cursor.key());
        IndexEntry entry = readEntry(cursor);
        lastRevision = entry.mainRevision;
        index.put(
                entry.key,
                newest -> {
                    if (!isNeeded(entry, newest)) return null;
                    sequence.requirePredecessor(entry, newest);
                    return entry;
                });
        if (records % RECORDS_PER_CHECK == 0) HeapGuard.checkBudget(index.root().heapBytes());
        if (++records % RECORDS_PER_MESSAGE == 0) {
            LOG.log(
                    INFO,
                    "loading the key index",
                    LogFields.of("records", records, "revision", lastRevision));
        }
    }

    private boolean isNeeded(IndexEntry entry, @Nullable IndexEntry newest) {
        if (newest == null) {
            return !entry.tombstone()
                    || entry.mainRevision < finishedCompactRevision
                    || entry.mainRevision > compactRevision;
        }
        return entry.mainRevision == newest.mainRevision
                ? entry.subRevision() > newest.subRevision()
                : entry.mainRevision > newest.mainRevision;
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
