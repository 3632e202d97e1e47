package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

/** Checks that records, in the order of their keys, have consecutive revisions. Not thread-safe. */
final class RevisionSequence {
    private final long startAfter;
    private long mainRevision;
    private long subRevision = -1;

    /** Creates a sequence that ignores the records up to a main revision. */
    RevisionSequence(long startAfter) {
        this.startAfter = startAfter;
        this.mainRevision = startAfter;
    }

    /**
     * Adds the next record.
     *
     * @throws StorageException.CorruptionException if a record before it is missing
     */
    void add(byte[] revisionKey) {
        long main = RevisionKey.mainRevision(revisionKey);
        if (main <= startAfter) return;
        long sub = RevisionKey.subRevision(revisionKey);
        requireReached(main - 1);
        if (sub != (main == mainRevision ? subRevision + 1 : 0)) {
            throw lossException("a part of revision " + main);
        }
        mainRevision = main;
        subRevision = sub;
    }

    /**
     * Checks that the version which a record replaces is present. It may precede the sequence.
     *
     * @throws StorageException.CorruptionException if it is missing
     */
    void requirePredecessor(IndexEntry entry, @Nullable IndexEntry previous) {
        boolean replaces = entry.tombstone() || entry.version() > 1;
        if (entry.mainRevision > startAfter
                && replaces
                && (previous == null || previous.tombstone())) {
            throw lossException("a value that revision " + entry.mainRevision + " replaces");
        }
    }

    /**
     * Checks that the records so far go up to a main revision.
     *
     * @throws StorageException.CorruptionException if they end earlier
     */
    void requireReached(long revision) {
        if (mainRevision < revision) {
            throw lossException("revisions %d to %d".formatted(mainRevision + 1, revision));
        }
    }

    static StorageException lossException(String what) {
        return new StorageException.CorruptionException(
                "the state store has lost %s; replace this member, or restore the cluster from a backup"
                        .formatted(what),
                null);
    }
}
