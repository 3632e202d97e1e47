package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Computes the HashKV result as etcd 3.7 does: a CRC-32C of the keyspace name, followed by the key
 * and value of each record in revision order. The following records are excluded:
 *
 * <ul>
 *   <li>Records after the hash revision.
 *   <li>Records that the last compaction deletes or has deleted, and a tombstone exactly at the
 *       compact revision, which older releases delete.
 *   <li>Records at or before the compact revision that are not visible at the hash revision, unless
 *       no key exists at that revision.
 * </ul>
 *
 * <p>The records are selected from the index, so the hash does not depend on the progress of
 * physical compaction.
 */
public final class KvHasher {
    private final IndexSnapshot snapshot;
    private final RecordReader recordReader;
    private final long revision;
    private final List<IndexEntry> includedEntries = new ArrayList<>();

    /**
     * Creates a hasher.
     *
     * @param revision the hash revision, which must be neither compacted nor in the future
     */
    public KvHasher(IndexSnapshot snapshot, RecordReader recordReader, long revision) {
        this.snapshot = snapshot;
        this.recordReader = recordReader;
        this.revision = revision;
    }

    /** Returns the hash of no records, which is the result for a negative revision. */
    public static KvHash emptyHash(long revision, IndexSnapshot snapshot) {
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        return new KvHash(
                (int) crc.getValue(), snapshot.compactRevision(), revision, snapshot.revision());
    }

    public KvHash hash() {
        boolean anyKeyExists =
                new ReadTxn(snapshot, recordReader)
                                .count(new KeyRange(new byte[0], null, false), revision)
                        > 0;
        KeyIndex.ascend(
                snapshot.root(),
                null,
                null,
                newest -> {
                    collectIncludedVersions(newest, anyKeyExists);
                    return true;
                });
        includedEntries.sort(
                Comparator.<IndexEntry>comparingLong(entry -> entry.mainRevision)
                        .thenComparingInt(IndexEntry::subRevision));
        return new KvHash(
                computeChecksum(), snapshot.compactRevision(), revision, snapshot.revision());
    }

    private void collectIncludedVersions(IndexEntry newest, boolean anyKeyExists) {
        IndexEntry visibleVersion = newest.visibleAt(revision);
        long compactRevision = snapshot.compactRevision();
        for (IndexEntry entry = newest.newestAt(revision); entry != null; entry = entry.older()) {
            if (entry.mainRevision > compactRevision) includedEntries.add(entry);
            else {
                if (!entry.tombstone() && (entry == visibleVersion || !anyKeyExists)) {
                    includedEntries.add(entry);
                }
                return; // Compaction deletes all older versions.
            }
        }
    }

    private int computeChecksum() {
        byte[][] cachedRecords = new byte[includedEntries.size()][];
        for (int i = 0; i < cachedRecords.length; i++) {
            cachedRecords[i] = includedEntries.get(i).record();
        }
        // Records that are not cached now are committed, so a view opened after this point has
        // them.
        ReadView view = recordReader.view(revision);
        // A compaction that started after the snapshot was taken may have unlinked versions that
        // belong in the hash.
        recordReader.checkNotCompacted(snapshot.compactRevision());
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            for (int i = 0; i < cachedRecords.length; i++) {
                byte[] key = RevisionKey.of(includedEntries.get(i));
                crc.update(key);
                crc.update(cachedRecords[i] != null ? cachedRecords[i] : seek(cursor, key));
            }
        }
        return (int) crc.getValue();
    }

    /**
     * Advances the cursor to a key and returns its value. Keys must be requested in ascending
     * order.
     */
    private static byte[] seek(Cursor cursor, byte[] key) {
        while (cursor.next()) if (Arrays.equals(cursor.key(), key)) return cursor.value();
        throw RecordReader.missingRecordException(key);
    }
}
