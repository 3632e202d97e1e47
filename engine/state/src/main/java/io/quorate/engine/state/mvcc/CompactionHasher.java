package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Computes the hash that etcd 3.7 caches for a compaction. It covers all records up to the compact
 * revision, including those being deleted, but not those that the previous compaction made
 * unreadable. The apply thread passes in the records in revision order.
 */
final class CompactionHasher {
    private final KeyIndex index;
    private final long previousCompactRevision;
    private final long compactRevision;
    private final KeyValueCodec codec = new KeyValueCodec();
    private final CRC32C crc = new CRC32C();

    /** Whether the compaction keeps any record; computed lazily. */
    private @Nullable Boolean keepsAnyRecord;

    /**
     * Creates a hasher for one compaction.
     *
     * @param previousCompactRevision the previous compact revision, or -1 if there is none
     * @param compactRevision the new compact revision
     */
    CompactionHasher(KeyIndex index, long previousCompactRevision, long compactRevision) {
        this.index = index;
        this.previousCompactRevision = previousCompactRevision;
        this.compactRevision = compactRevision;
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
    }

    /** Adds a record. The compaction must not have removed anything from the index yet. */
    void add(byte[] revisionKey, byte[] record) {
        if (!shouldHash(revisionKey, record)) return;
        crc.update(revisionKey);
        crc.update(record);
    }

    /** Returns the hash, after the last record has been added. */
    KvHash hash(long currentRevision) {
        return new KvHash(
                (int) crc.getValue(), previousCompactRevision, compactRevision, currentRevision);
    }

    private boolean shouldHash(byte[] revisionKey, byte[] record) {
        long mainRevision = RevisionKey.mainRevision(revisionKey);
        if (mainRevision > previousCompactRevision) return true;
        boolean tombstone = RevisionKey.isTombstone(revisionKey);
        if (mainRevision == previousCompactRevision && tombstone) return false;
        return !keepsAnyRecord() || (!tombstone && isNewest(revisionKey, record));
    }

    /** Returns whether a record is the newest version of its key at the compact revision. */
    private boolean isNewest(byte[] revisionKey, byte[] record) {
        IndexEntry newest = KeyIndex.get(index.root(), codec.read(record).key());
        IndexEntry kept = newest == null ? null : newest.newestAt(compactRevision);
        return kept != null && Arrays.equals(RevisionKey.of(kept), revisionKey);
    }

    private boolean keepsAnyRecord() {
        if (keepsAnyRecord == null) {
            // The scan stops at the first key that keeps a version.
            keepsAnyRecord =
                    !KeyIndex.ascend(
                            index.root(), new byte[0], null, newest -> !keepsAnyVersion(newest));
        }
        return keepsAnyRecord;
    }

    private boolean keepsAnyVersion(IndexEntry newest) {
        IndexEntry newestAtCompactRevision = newest.newestAt(compactRevision);
        return newestAtCompactRevision != null
                && (!newestAtCompactRevision.tombstone()
                        || newestAtCompactRevision.mainRevision == compactRevision);
    }
}
