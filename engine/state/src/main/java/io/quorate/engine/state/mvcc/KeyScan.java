package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.util.Optional;
import java.util.function.Predicate;

/**
 * The index of the keys at one revision, for questions that etcd's API does not have. It is valid
 * inside of {@link StateMachine#scan}, in that thread. It checks no rights.
 */
public final class KeyScan {
    private final IndexSnapshot snapshot;
    private final RecordReader records;

    public KeyScan(IndexSnapshot snapshot, RecordReader records) {
        this.snapshot = snapshot;
        this.records = records;
    }

    /** The last compacted revision; -1 before the first compaction. */
    public long compactRevision() {
        return snapshot.compactRevision();
    }

    /** The number of live keys in a span, in O(log n). */
    public int count(KeySpan span) {
        return KeyIndex.count(snapshot.root(), span.from(), span.to());
    }

    /**
     * A live key by its place in a span, in O(log n).
     *
     * @param rank from 0 on, below the {@link #count}
     */
    public Version at(KeySpan span, int rank) {
        int before = KeyIndex.count(snapshot.root(), null, span.from());
        return new Version(KeyIndex.select(snapshot.root(), before + rank));
    }

    /** The newest version of a key, which may be its deletion. */
    public Optional<Version> newest(byte[] key) {
        return Optional.ofNullable(KeyIndex.get(snapshot.root(), key)).map(Version::new);
    }

    /**
     * Visits the newest versions in the order of their keys, deletions too.
     *
     * @return false when the visitor has stopped it, by answering false
     */
    public boolean ascend(KeySpan span, Predicate<Version> visitor) {
        return KeyIndex.ascend(
                snapshot.root(), span.from(), span.to(), entry -> visitor.test(new Version(entry)));
    }

    /** A put or a deletion of a key. All but its value is known without the store. */
    public final class Version {
        private final IndexEntry entry;

        private Version(IndexEntry entry) {
            this.entry = entry;
        }

        /** The array is not to be changed. */
        public byte[] key() {
            return entry.key;
        }

        /** The revision of this change. */
        public long revision() {
            return entry.mainRevision;
        }

        /** The revision that created the key; 0 for a deletion. */
        public long createRevision() {
            return entry.createRevision();
        }

        /** The lease that is attached; 0 for none. */
        public long lease() {
            return entry.lease();
        }

        public boolean isDeletion() {
            return entry.tombstone();
        }

        /** The value of a put. It may have to be read from the disk. */
        public byte[] value() {
            long readRevision = Math.max(entry.mainRevision, snapshot.compactRevision());
            return KeyValueCodec.decode(entry, records.read(entry, readRevision)).value();
        }

        /** The version before it, unless that is compacted. */
        public Optional<Version> older() {
            if (entry.mainRevision <= snapshot.compactRevision()) return Optional.empty();
            return Optional.ofNullable(entry.older()).map(Version::new);
        }
    }
}
