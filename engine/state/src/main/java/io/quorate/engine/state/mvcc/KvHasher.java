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
 * The hash that etcd 3.7 computes: CRC-32C over the name of the keyspace, then key and value of
 * each row in order of revision, leaving out
 *
 * <ul>
 *   <li>rows after the hashed revision,
 *   <li>rows that the last compaction removes or has removed, and a tombstone exactly at the
 *       compact revision, which older releases remove,
 *   <li>rows at or before the compact revision that are not the version a reader at the hashed
 *       revision sees; unless no key exists at that revision, then they count.
 * </ul>
 *
 * <p>What is counted comes from the index, so a compaction half done gives the same hash as one
 * that is done.
 */
public final class KvHasher {
    private final IndexSnapshot snapshot;
    private final RecordReader records;
    private final long revision;
    private final List<IndexEntry> included = new ArrayList<>();

    /**
     * @param revision not compacted, not in the future
     */
    public KvHasher(IndexSnapshot snapshot, RecordReader records, long revision) {
        this.snapshot = snapshot;
        this.records = records;
        this.revision = revision;
    }

    /** No row has a negative revision. */
    public static KvHash emptyHash(long revision, IndexSnapshot snapshot) {
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        return new KvHash(
                (int) crc.getValue(), snapshot.compactRevision(), revision, snapshot.revision());
    }

    public KvHash hash() {
        boolean anyLive =
                new ReadTxn(snapshot, records).count(new KeyRange(null, null, false), revision) > 0;
        KeyIndex.ascend(
                snapshot.root(),
                null,
                null,
                newest -> {
                    collect(newest, anyLive);
                    return true;
                });
        included.sort(
                Comparator.<IndexEntry>comparingLong(entry -> entry.mainRevision)
                        .thenComparingInt(IndexEntry::subRevision));
        return new KvHash(crc(), snapshot.compactRevision(), revision, snapshot.revision());
    }

    private void collect(IndexEntry newest, boolean anyLive) {
        IndexEntry visible = newest.visibleAt(revision);
        long compacted = snapshot.compactRevision();
        for (IndexEntry entry = newest.newestAt(revision); entry != null; entry = entry.older()) {
            if (entry.mainRevision > compacted) included.add(entry);
            else {
                if (!entry.tombstone() && (entry == visible || !anyLive)) included.add(entry);
                return; // What is older, compaction removes.
            }
        }
    }

    private int crc() {
        byte[][] cached = new byte[included.size()][];
        for (int i = 0; i < cached.length; i++) cached[i] = included.get(i).record();
        // What is not cached now is committed, so a view opened from here on has it.
        ReadView view = records.view(revision);
        // A compaction that began after the state was taken may have cut versions that count.
        records.checkNotCompacted(snapshot.compactRevision());
        CRC32C crc = new CRC32C();
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
        try (Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            for (int i = 0; i < cached.length; i++) {
                byte[] key = RevisionKey.of(included.get(i));
                crc.update(key);
                crc.update(cached[i] != null ? cached[i] : seek(cursor, key));
            }
        }
        return (int) crc.getValue();
    }

    /** Rows are asked for in the order in which the cursor walks. */
    private static byte[] seek(Cursor cursor, byte[] key) {
        while (cursor.next()) if (Arrays.equals(cursor.key(), key)) return cursor.value();
        throw RecordReader.missing(key);
    }
}
