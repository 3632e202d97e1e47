package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.ChangeSearch;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Direct access to the key index at one revision, for queries that etcd's API does not offer. An
 * instance is valid only within the query that receives it, on the calling thread. It performs no
 * permission checks.
 */
public final class KeyScan {
    private final IndexSnapshot snapshot;
    private final RecordReader recordReader;

    public KeyScan(IndexSnapshot snapshot, RecordReader recordReader) {
        this.snapshot = snapshot;
        this.recordReader = recordReader;
    }

    /** Returns the compact revision, or -1 before the first compaction. */
    public long compactRevision() {
        return snapshot.compactRevision();
    }

    /** Returns the number of live keys in a span, in O(log n). */
    public int count(KeySpan span) {
        return KeyIndex.count(snapshot.root(), span.from(), span.to());
    }

    /**
     * Returns a live key by its position in a span, in O(log n).
     *
     * @param rank zero-based, and less than {@link #count}
     */
    public Version selectByRank(KeySpan span, int rank) {
        int keysBeforeSpan = KeyIndex.count(snapshot.root(), null, span.from());
        return new Version(KeyIndex.select(snapshot.root(), keysBeforeSpan + rank));
    }

    /** Returns the newest version of a key, which may be a deletion. */
    public Optional<Version> newest(byte[] key) {
        return Optional.ofNullable(KeyIndex.get(snapshot.root(), key)).map(Version::new);
    }

    /**
     * Visits the newest version of each key in a span in ascending key order, including deletions.
     *
     * @return false if the visitor stopped the scan by returning false
     */
    public boolean ascend(KeySpan span, Predicate<Version> visitor) {
        return KeyIndex.ascend(
                snapshot.root(), span.from(), span.to(), entry -> visitor.test(new Version(entry)));
    }

    /**
     * Returns the puts of all keys in a range of revisions, oldest first. The cost depends on the
     * number of changes, so the range should be short and recent.
     *
     * @param lastRevision inclusive
     */
    public List<Version> puts(long firstRevision, long lastRevision) {
        var all = new KeyRange(new byte[0], null, /* single= */ false);
        return new ChangeSearch(snapshot.root(), all, firstRevision, 0)
                        .oldest(
                                Integer.MAX_VALUE,
                                lastRevision,
                                /* puts= */ true,
                                /* deletions= */ false)
                        .stream()
                        .map(Version::new)
                        .toList();
    }

    /** A put or a deletion of a key. Only {@link #value()} may access the store. */
    public final class Version {
        private final IndexEntry entry;

        private Version(IndexEntry entry) {
            this.entry = entry;
        }

        /** Returns the key. The array must not be modified. */
        public byte[] key() {
            return entry.key;
        }

        /** Returns the revision of this change. */
        public long revision() {
            return entry.mainRevision;
        }

        /** Returns the revision that created the key, or 0 for a deletion. */
        public long createRevision() {
            return entry.createRevision();
        }

        /** Returns the ID of the attached lease, or 0 if there is none. */
        public long lease() {
            return entry.lease();
        }

        public boolean isDeletion() {
            return entry.tombstone();
        }

        /** Returns the length of the value of a put, without reading the value. */
        public int valueBytes() {
            return KeyValueCodec.valueBytes(entry);
        }

        /** Returns the value of a put. May read from disk. */
        public byte[] value() {
            long readRevision = Math.max(entry.mainRevision, snapshot.compactRevision());
            return KeyValueCodec.decode(entry, recordReader.read(entry, readRevision)).value();
        }

        /** Returns the previous version, or empty if there is none or it has been compacted. */
        public Optional<Version> older() {
            if (entry.mainRevision <= snapshot.compactRevision()) return Optional.empty();
            return Optional.ofNullable(entry.older()).map(Version::new);
        }
    }
}
