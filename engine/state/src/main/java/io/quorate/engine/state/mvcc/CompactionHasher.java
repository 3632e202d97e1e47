package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Computes the hash that etcd 3.7 caches for a compaction. It covers all records up to the compact
 * revision, including those being deleted, but not those that the previous compaction made
 * unreadable. The apply thread passes in the records in revision order.
 */
final class CompactionHasher {
    private final KeyIndex index;
    private final long previous;
    private final long revision;
    private final CRC32C crc = new CRC32C();

    /** Whether the compaction keeps any record; computed lazily. */
    private @Nullable Boolean anyKept;

    /**
     * @param previous the previous compact revision, or -1 if there is none
     * @param revision the new compact revision
     */
    CompactionHasher(KeyIndex index, long previous, long revision) {
        this.index = index;
        this.previous = previous;
        this.revision = revision;
        crc.update(Keyspaces.KEY.name().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds a record.
     *
     * @param newest whether it is the key's newest version at the compact revision
     */
    void add(byte[] revisionKey, byte[] record, boolean newest) {
        if (!isHashed(revisionKey, newest)) return;
        crc.update(revisionKey);
        crc.update(record);
    }

    /** Returns the hash, after the last record has been added. */
    KvHash hash(long current) {
        return new KvHash((int) crc.getValue(), previous, revision, current);
    }

    private boolean isHashed(byte[] revisionKey, boolean newest) {
        long main = RevisionKey.mainRevision(revisionKey);
        if (main > previous) return true;
        boolean tombstone = RevisionKey.isTombstone(revisionKey);
        if (main == previous && tombstone) return false;
        return !anyKept() || (!tombstone && newest);
    }

    private boolean anyKept() {
        if (anyKept == null) {
            // The scan stops at the first key that keeps a version.
            anyKept =
                    !KeyIndex.ascend(index.root(), new byte[0], null, newest -> !keepsAny(newest));
        }
        return anyKept;
    }

    private boolean keepsAny(IndexEntry newest) {
        IndexEntry kept = newest.newestAt(revision);
        return kept != null && (!kept.tombstone() || kept.mainRevision == revision);
    }
}
