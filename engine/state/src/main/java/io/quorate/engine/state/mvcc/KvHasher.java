package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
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
 * physical compaction. They are streamed from the store, so memory use does not depend on their
 * number.
 *
 * <p>The scan of the store may take minutes. An index root that is held for so long can double the
 * memory of the index, so the scan uses the current root, with the compact revision pinned.
 */
public final class KvHasher {
    private final long compactRevision;
    private final long currentRevision;
    private final long revision;
    private final KeyValueCodec codec = new KeyValueCodec();

    /** The included records that may not be in the store yet, by their key in the store. */
    private final NavigableMap<byte[], byte[]> cachedRecords =
            new TreeMap<>(Arrays::compareUnsigned);

    private final boolean anyKeyExists;

    /** The number of included records that have not been hashed yet. */
    private long remainingRecords;

    /**
     * Counts the records to hash. The snapshot is not retained.
     *
     * @param revision the hash revision, which must be neither compacted nor in the future
     */
    public KvHasher(IndexSnapshot snapshot, RecordReader recordReader, long revision) {
        this.compactRevision = snapshot.compactRevision();
        this.currentRevision = snapshot.revision();
        this.revision = revision;
        anyKeyExists =
                new ReadTxn(snapshot, recordReader)
                                .count(new KeyRange(new byte[0], null, false), revision)
                        > 0;
        KeyIndex.ascend(
                snapshot.root(),
                null,
                null,
                newest -> {
                    countIncludedVersions(newest);
                    return true;
                });
    }

    /** Returns the hash of no records, which is the result for a negative revision. */
    public static KvHash emptyHash(long revision, IndexSnapshot snapshot) {
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        return new KvHash(
                (int) crc.getValue(), snapshot.compactRevision(), revision, snapshot.revision());
    }

    /** Returns the revision that must be pinned for {@link #hash}. */
    public long compactRevision() {
        return compactRevision;
    }

    /**
     * Computes the hash. Call it once.
     *
     * @param reader pins {@link #compactRevision}; closed as soon as it is no longer needed
     * @throws EtcdException COMPACTED if the pin is revoked before that
     */
    public KvHash hash(StateStore store, PinnedReader reader) {
        // Records that were not cached are committed, so a view opened now has them.
        try (ReadView view = store.view()) {
            reader.check();
            return new KvHash(
                    computeChecksum(view, reader), compactRevision, revision, currentRevision);
        }
    }

    private void countIncludedVersions(IndexEntry newest) {
        IndexEntry entry = newest.newestAt(revision);
        while (entry != null && entry.mainRevision > compactRevision) {
            count(entry);
            entry = entry.older();
        }
        IndexEntry oldest = includedCompactedVersion(newest);
        if (oldest != null) count(oldest);
    }

    private void count(IndexEntry entry) {
        remainingRecords++;
        byte[] record = entry.record();
        if (record != null) cachedRecords.put(RevisionKey.of(entry), record);
    }

    /** Returns the version at or before the compact revision that is hashed, if there is one. */
    private @Nullable IndexEntry includedCompactedVersion(IndexEntry newest) {
        IndexEntry kept = newest.visibleAt(compactRevision);
        if (kept == null || !anyKeyExists) return kept;
        IndexEntry visible = newest.visibleAt(revision);
        return visible != null && visible.mainRevision == kept.mainRevision ? kept : null;
    }

    private int computeChecksum(ReadView view, PinnedReader reader) {
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        byte[] end = RevisionKey.of(revision + 1, 0, false);
        byte[] lastKey = {};
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, end, false)) {
            while (cursor.next()) {
                lastKey = cursor.key();
                byte[] record = cursor.value();
                boolean isAfterCompaction = RevisionKey.mainRevision(lastKey) > compactRevision;
                if (isAfterCompaction) reader.close();
                if (isAfterCompaction || isIncluded(lastKey, record, reader)) {
                    add(crc, lastKey, record);
                }
            }
        }
        cachedRecords.tailMap(lastKey, false).forEach((key, record) -> add(crc, key, record));
        if (remainingRecords != 0) {
            throw Keyspaces.corruption(
                    "keyspace key does not have the same records as the key index");
        }
        return (int) crc.getValue();
    }

    /** Returns whether a record at or before the compact revision is hashed. */
    private boolean isIncluded(byte[] revisionKey, byte[] record, PinnedReader reader) {
        byte[] key = codec.read(record).key();
        return reader.read((root, records) -> {
            IndexEntry newest = KeyIndex.get(root, key);
            IndexEntry included = newest == null ? null : includedCompactedVersion(newest);
            return included != null && Arrays.equals(RevisionKey.of(included), revisionKey);
        });
    }

    private void add(CRC32C crc, byte[] revisionKey, byte[] record) {
        crc.update(revisionKey);
        crc.update(record);
        remainingRecords--;
    }
}
